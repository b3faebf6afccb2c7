package changes

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func drawDeletion(t *rapid.T) *Deletion {
	d := &Deletion{
		Cause:      Cause(rapid.IntRange(1, len(causeNames)).Draw(t, "cause")),
		Incomplete: rapid.Bool().Draw(t, "incomplete"), Doubted: rapid.Bool().Draw(t, "doubted"), Emptied: rapid.Bool().Draw(t, "emptied"),
		Content: rapid.SampledFrom([]Content{
			{}, {Bytes: 1}, {Bytes: 1, Adler32: "0cc737eb", MD5: "ODD"}, {Adler32: "0CC737EB", SHA256: string(bytes.Repeat([]byte("ab"), 32))},
		}).Draw(t, "content"),
		Path:      rapid.SampledFrom([]string{"", "/a/b", "/a/c"}).Draw(t, "path"),
		Tombstone: rapid.Int64Range(-1, 1).Draw(t, "tombstone"), OwnerID: rapid.Uint32Range(0, 1).Draw(t, "owner"),
		Created: rapid.SampledFrom([]int64{0, 1, 1_800_000_000_000_000}).Draw(t, "created"),
	}
	if size := rapid.SampledFrom([]int{0, 5, recordBytes}).Draw(t, "metadata"); size > 0 {
		d.Meta = bytes.Repeat([]byte{1}, size)
	}
	return d
}

func logOf(level uint64, events []Change) *Log {
	l := &Log{}
	l.Begin()
	l.UseLevel(level)
	for i := range events {
		l.Note(kv.Stamp{Revision: 1}, &events[i])
	}
	return l
}

// decodeAll returns the events of a log, and checks that their records are canonical.
func decodeAll(t require.TestingT, l *Log) (events []Change) {
	for key, value := range l.Records(kv.Stamp{Revision: 1}, 1, 0) {
		c, err := OpenRecord(key, value)
		require.NoError(t, err)
		require.NoError(t, c.eachEvent(func(_ uint64, e *Change) (bool, error) {
			events = append(events, *e)
			return true, nil
		}))

		c, err = OpenRecord(key, value)
		require.NoError(t, err)
		again, err := c.Encode()
		require.NoError(t, err)
		require.True(t, bytes.Equal(value, again))
	}
	return events
}

func TestDeletionsAreStoredFromLevel20AndNeverCharged(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var plain, described []Change
		for range rapid.IntRange(1, 8).Draw(t, "events") {
			c := Change{
				Kind: rapid.SampledFrom([]Kind{ReplicaAdded, ReplicaDeleted, DIDDeleted}).Draw(t, "kind"),
				Ref:  kv.Ref{Scope: 1, Name: rapid.SampledFrom([]string{"a", "ab"}).Draw(t, "name")},
			}
			if c.Kind == ReplicaAdded {
				c.Path = "/a/d"
			}
			plain = append(plain, c)

			if c.Kind != ReplicaAdded {
				c.Deletion = drawDeletion(t)
			}
			described = append(described, c)
		}

		require.Equal(t, described, decodeAll(t, logOf(kv.Level20, described)))
		require.Equal(t, logOf(kv.Level20, plain).Size(), logOf(kv.Level20, described).Size())
		require.Equal(t, logOf(kv.Level19, plain), logOf(kv.Level19, described))
	})
}

func TestDeletionsOfOneCommandAreBounded(t *testing.T) {
	const size = 64 << 10
	file := Change{Kind: DIDDeleted, Deletion: &Deletion{Cause: WithLastReplica, Content: Content{Bytes: 7}, Meta: make([]byte, size)}}
	events := make([]Change, 2*MaxDeletionBytes/size)
	for i := range events {
		events[i] = file
	}

	l := logOf(kv.Level20, events)
	require.InDelta(t, MaxDeletionBytes, l.DeletionBytes(), size)

	stored := decodeAll(t, l)
	require.Equal(t, file, stored[0])
	require.Equal(t, &Deletion{Cause: WithLastReplica, Content: Content{Bytes: 7}, Incomplete: true}, stored[len(stored)-1].Deletion)
}
