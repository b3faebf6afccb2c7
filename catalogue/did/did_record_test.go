package did

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func drawLocks(t *rapid.T) []uint64 {
	locks := rapid.SliceOfNDistinct(rapid.Uint64(), 0, 3, rapid.ID[uint64]).Draw(t, "locks")
	slices.Sort(locks)
	if len(locks) == 0 {
		return nil
	}
	return locks
}

// drawDID draws a record in which every field is in its stored range.
func drawDID(t *rapid.T) *DID {
	checksum := rapid.SampledFrom([]string{"", "0cc737eb", "0CC737EB", "x", strings.Repeat("0a", 16), strings.Repeat("0A", 16)})
	d := &DID{
		Type:     rapid.SampledFrom([]command.DIDType{command.TypeFile, command.TypeDataset, command.TypeContainer}).Draw(t, "type"),
		Revision: rapid.Uint64().Draw(t, "revision"), Account: rapid.Uint32().Draw(t, "account"),
		Created: rapid.Int64().Draw(t, "created"), Updated: rapid.Int64().Draw(t, "updated"),
		Archive: rapid.Bool().Draw(t, "archive"), Constituent: rapid.Bool().Draw(t, "constituent"),
		Open: rapid.Bool().Draw(t, "open"), Monotonic: rapid.Bool().Draw(t, "monotonic"), HasMetadata: rapid.Bool().Draw(t, "metadata"),
	}
	if rapid.Bool().Draw(t, "attached") {
		d.Home = kv.AppendRef(nil, kv.Ref{Scope: rapid.Uint32().Draw(t, "home's scope"), Name: rapid.StringN(1, -1, -1).Draw(t, "home")})
	}
	if d.Type != command.TypeFile {
		d.Accessed = rapid.Int64().Draw(t, "accessed")
		d.Length, d.Size = rapid.Uint64().Draw(t, "length"), rapid.Uint64().Draw(t, "size")
		if d.ClosedAt = rapid.Int64().Draw(t, "closed"); d.ClosedAt != 0 {
			d.ClosedLength, d.ClosedSize = rapid.Uint64().Draw(t, "closed length"), rapid.Uint64().Draw(t, "closed size")
		}
		return d
	}
	d.Bytes = rapid.Uint64().Draw(t, "bytes")
	d.Adler32, d.MD5 = checksum.Draw(t, "adler32"), checksum.Draw(t, "md5")
	d.SHA256 = rapid.SampledFrom([]string{"", strings.Repeat("0a", 32), strings.Repeat("0A", 32)}).Draw(t, "sha256")
	rseID := uint32(0)
	for range rapid.IntRange(0, 4).Draw(t, "replicas") {
		rseID += rapid.Uint32Range(1, math.MaxUint32/8).Draw(t, "step")
		d.Replicas = append(d.Replicas, Replica{
			RSE: rseID, State: command.ReplicaState(rapid.SampledFrom([]byte(rse.CounterStates)).Draw(t, "state")),
			Revision: rapid.Uint64().Draw(t, "replica revision"),
			Created:  rapid.Int64().Draw(t, "replica created"), Updated: rapid.Int64().Draw(t, "replica updated"),
			Tombstone: rapid.Int64().Draw(t, "tombstone"), Accessed: rapid.Int64().Draw(t, "replica accessed"), Locks: drawLocks(t),
			Path: rapid.SampledFrom([]string{"", "/a", "/a/b c"}).Draw(t, "path"),
		})
		if r := &d.Replicas[len(d.Replicas)-1]; r.State == command.StateCopying {
			r.Uploader = rapid.Uint32().Draw(t, "uploader")
		}
	}
	return d
}

// The sizing page states these figures.
func TestSizeOfASHA256(t *testing.T) {
	d := &DID{Type: command.TypeFile, Adler32: "0cc737eb"}
	added := func() int {
		with := *d
		with.SHA256 = strings.Repeat("0a", 32)
		return len(AppendRecord(nil, &with)) - len(AppendRecord(nil, d))
	}
	require.Equal(t, 34, added())
	d.Home = []byte("a dataset")
	require.Equal(t, 33, added())
}

func TestDIDRecordRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := drawDID(t)
		b := AppendRecord(nil, d)
		got, err := ParseRecord(b)
		require.NoError(t, err)
		require.Equal(t, b, AppendRecord(nil, got))
		if len(got.Replicas) == 0 {
			got.Replicas = nil
		}
		require.Equal(t, d, got)
		cut := rapid.IntRange(0, len(b)-1).Draw(t, "cut")
		_, err = ParseRecord(b[:cut])
		require.ErrorIs(t, err, kv.ErrRecord)
	})
}

// TestParseDIDIntoForgets checks that nothing of the previous record remains.
func TestParseDIDIntoForgets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		used := drawDID(t)
		next := AppendRecord(nil, drawDID(t))
		require.NoError(t, ParseRecordInto(used, next))
		require.Equal(t, next, AppendRecord(nil, used))
	})
}

func FuzzParseDID(f *testing.F) {
	f.Add(AppendRecord(nil, &DID{Type: command.TypeDataset, Open: true, Length: 3, ClosedAt: 5}))
	f.Add(AppendRecord(nil, &DID{Type: command.TypeFile, Bytes: 10, Adler32: "0cc737eb", MD5: "x", Replicas: []Replica{
		{RSE: 1, State: command.StateAvailable, Created: 3, Updated: 4, Tombstone: 5, Locks: []uint64{6, 300}, Path: "/p"}, {RSE: 9, State: command.StateBad},
	}}))
	f.Add(AppendRecord(nil, &DID{Type: command.TypeContainer, Home: kv.AppendRef(nil, kv.Ref{Scope: 1, Name: "up"})}))
	f.Add([]byte{didFormat, byte(command.TypeFile), 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte) {
		d, err := ParseRecord(b)
		if err != nil {
			require.ErrorIs(t, err, kv.ErrRecord)
			return
		}
		// A record that parses may have another encoding than ours, but never another meaning.
		again, err := ParseRecord(AppendRecord(nil, d))
		require.NoError(t, err)
		require.Equal(t, AppendRecord(nil, d), AppendRecord(nil, again))
	})
}
