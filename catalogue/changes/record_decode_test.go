package changes

import (
	"strings"
	"testing"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// drawChange draws any event that can be encoded.
func drawChange(t *rapid.T) Change {
	text := rapid.StringMatching(`([a-z/]{1,4}é?)?`)
	ref := func() kv.Ref {
		return kv.Ref{Scope: rapid.Uint32Range(0, 2).Draw(t, "scope"), Name: rapid.SampledFrom([]string{"", "data/a", "data/ab", "other"}).Draw(t, "name")}
	}
	if rapid.Bool().Draw(t, "is about metadata") {
		key := rapid.SampledFrom([]string{"", "a", "b", "c"}).Draw(t, "key")
		return Change{Kind: DIDChanged, Ref: kv.Ref{Name: rapid.SampledFrom([]string{"", "f", "f"}).Draw(t, "name")}, Key: key, Value: text.Draw(t, "value")}
	}

	kinds := make([]Kind, 0, len(changeKinds))
	for k := range 256 {
		if Kind(k).String() != "" {
			kinds = append(kinds, Kind(k))
		}
	}
	return Change{
		Kind: rapid.SampledFrom(kinds).Draw(t, "kind"), RSE: rapid.SampledFrom([]string{"", "ONE", "TWO"}).Draw(t, "rse"),
		Old: text.Draw(t, "old"), New: text.Draw(t, "new"), DID: command.DIDType(rapid.IntRange(0, 3).Draw(t, "type")),
		Bytes:     rapid.Uint64().Draw(t, "bytes"),
		Adler32:   rapid.SampledFrom([]string{"", "0cc737eb", "0CC737EB", "odd"}).Draw(t, "adler32"),
		MD5:       rapid.SampledFrom([]string{"", "d41d8cd98f00b204e9800998ecf8427e", "odd"}).Draw(t, "md5"),
		SHA256:    rapid.SampledFrom([]string{"", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855", "odd"}).Draw(t, "sha256"),
		Monotonic: rapid.Bool().Draw(t, "monotonic"), Type: text.Draw(t, "what"), Key: text.Draw(t, "key"), Value: text.Draw(t, "value"),
		Path: text.Draw(t, "path"), Tombstone: rapid.Int64().Draw(t, "tombstone"),
		Ref: ref(), child: ref(), OwnerID: rapid.Uint32().Draw(t, "owner"),
	}
}

// Encoded events are decoded to the same events, and encode to the same bytes again.
func TestChangeRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		changes := rapid.SliceOfN(rapid.Custom(drawChange), 1, 8).Draw(t, "changes")
		log := Log{}
		log.Begin()
		level := rapid.Uint64Range(kv.Level19, kv.Level20).Draw(t, "level")
		log.UseLevel(level)
		format := map[uint64]byte{kv.Level19: formatPlainKeys, kv.Level20: formatIndexedKeys}[level]
		at := kv.Stamp{Revision: 7, Time: -5, Issuer: "alice"}
		for i := range changes {
			require.EqualValues(t, 7+i, log.Note(at, &changes[i]))
		}
		key, value := log.Record(at, 99, 1234)
		c, err := OpenRecord(key, value)
		require.NoError(t, err)
		require.Equal(t, recordHeader{format: format, index: 99, time: -5, Total: 1234, issuer: "alice", count: uint64(len(changes))}, c.recordHeader)
		var got []Change
		require.NoError(t, c.eachEvent(func(revision uint64, e *Change) (bool, error) {
			require.EqualValues(t, 7+len(got), revision)
			got = append(got, *e)
			return true, nil
		}))
		require.Equal(t, changes, got)
		if c, err = OpenRecord(key, value); err == nil {
			var again []byte
			again, err = c.Encode()
			require.Equal(t, value, again)
		}
		require.NoError(t, err)
	})
}

func TestNoteKeyEqualsNote(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var plain, fast Log
		level := rapid.SampledFrom([]uint64{kv.Level10, kv.Level19, kv.Level20}).Draw(t, "level")
		for _, l := range []*Log{&plain, &fast} {
			l.Begin()
			l.UseLevel(level)
		}

		at := kv.Stamp{Revision: 7}
		for _, c := range rapid.SliceOfN(rapid.Custom(drawChange), 1, 30).Draw(t, "changes") {
			if rapid.IntRange(0, 4).Draw(t, "size") == 4 {
				c.Value = strings.Repeat("v", recordBytes/2)
			}

			want := plain.Note(at, &c)
			if c == KeyChange(c.Ref, c.Key, c.Value) {
				require.Equal(t, want, fast.NoteKey(at, c.Ref, c.Key, c.Value))
			} else {
				fast.Note(at, &c)
			}
			require.Equal(t, plain.Size(), fast.Size())
		}

		records := func(l *Log) (all []string) {
			for key, value := range l.Records(at, 1, 0) {
				all = append(all, string(key), string(value))
			}
			return all
		}
		require.Equal(t, records(&plain), records(&fast))
	})
}

// FuzzChangeRecord decodes arbitrary bytes without a panic, and malformed records are refused.
func FuzzChangeRecord(f *testing.F) {
	var log Log
	log.Begin()
	c := Change{Kind: ReplicaAdded, RSE: "ONE", New: "A", Ref: kv.Ref{Scope: 1, Name: "a"}, child: kv.Ref{Scope: 2, Name: "b"}, MD5: "x", Path: "/p", Tombstone: 3}
	log.Note(kv.Stamp{Revision: 1}, &c)
	_, value := log.Record(kv.Stamp{Revision: 1}, 1, 0)
	f.Add(value)
	f.Add([]byte{1})
	f.Add([]byte{formatIndexedKeys, 1, 0, 0, 0, 1, shortChange, 0, 1, 'k', 1, '7'})
	f.Fuzz(func(t *testing.T, value []byte) {
		c, err := OpenRecord(changeKey(1), value)
		if err == nil {
			err = c.eachEvent(func(uint64, *Change) (bool, error) { return true, nil })
		}
		if err != nil {
			require.ErrorIs(t, err, kv.ErrRecord)
		}
	})
}
