package segment

import (
	"bytes"
	"io"
	"slices"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"
)

func written(t *testing.T) (file []byte, h Header, entries []Entry) {
	t.Helper()
	entries = []Entry{{Term: 3, Data: bytes.Repeat([]byte("abc"), 100)}, {Term: 3, Type: 1, Data: []byte{}}, {Term: 400, Type: 2, Data: []byte{0}}}
	h = Header{
		Cluster: "0123456789abcdef", First: 7, Last: 9, Before: 2, Began: time.Unix(100, 0).UTC(), Ended: time.Unix(101, 0).UTC(),
		Node: "n1", Version: "1.2.3",
	}
	var b bytes.Buffer
	require.NoError(t, Write(&b, h, entries))
	return b.Bytes(), h, entries
}

func TestRoundTrip(t *testing.T) {
	file, h, entries := written(t)
	gotHeader, gotEntries, err := Read(bytes.NewReader(file))
	require.NoError(t, err)
	require.Equal(t, h, gotHeader)
	require.Equal(t, entries, gotEntries)
	require.Error(t, Write(io.Discard, h, entries[1:]), "one is missing")
}

// The format does not change: archives outlive programs.
func TestFormatStays(t *testing.T) {
	file, _, _ := written(t)
	head := `{"cluster":"0123456789abcdef","first":7,"last":9,"before":2,"began":"1970-01-01T00:01:40Z","ended":"1970-01-01T00:01:41Z","node":"n1","version":"1.2.3"}`
	require.Equal(t, "DAPPLELG\x00\x00\x00\x01\x00\x00\x00\x98"+head, string(file[:headBytes+len(head)]))
}

// No file that was cut or changed is taken for a segment.
func TestDamage(t *testing.T) {
	file, _, _ := written(t)
	for n := range file {
		_, _, err := Read(bytes.NewReader(file[:n]))
		require.ErrorIs(t, err, ErrDamaged, "the first %d bytes", n)
		flipped := slices.Clone(file)
		flipped[n] ^= 1
		_, _, err = Read(bytes.NewReader(flipped))
		require.Error(t, err, "byte %d", n)
	}
	newer := slices.Clone(file)
	newer[len(magic)+3] = 2
	_, _, err := Read(bytes.NewReader(newer))
	require.ErrorIs(t, err, ErrNewerFormat)
	_, _, err = Read(iotest.ErrReader(io.ErrClosedPipe))
	require.ErrorIs(t, err, io.ErrClosedPipe)
	require.NotErrorIs(t, err, ErrDamaged)
}

// Empty entries compress to almost nothing, and each takes memory when it is read.
func TestTooManyEntries(t *testing.T) {
	var file bytes.Buffer
	require.NoError(t, Write(&file, Header{First: 1, Last: maxEntries + 1}, make([]Entry, maxEntries+1)))
	_, _, err := Read(&file)
	require.ErrorIs(t, err, ErrDamaged)
}

func TestNames(t *testing.T) {
	name := func(first, last uint64) string {
		return Name(&Header{Cluster: "0123456789abcdef", First: first, Last: last})
	}
	require.Equal(t, "dapple-01234567-000000000007-000000000009.log", name(7, 9))
	names := []string{
		name(10, 12), name(7, 9), name(20, 30), name(31, 31), name(25, 40), "dapple-01234567-20260203T040506Z-1200.backup",
		"dapple-ffffffff-000000000013-000000000019.log", "dapple-01234567-000000000019-000000000013.log",
	}
	all := Of("0123456789abcdef", names)
	require.Equal(t, []Named{
		{name(7, 9), 7, 9}, {name(10, 12), 10, 12}, {name(20, 30), 20, 30}, {name(31, 31), 31, 31}, {name(25, 40), 25, 40},
	}, all)
	first, last := Chain(all)
	require.Equal(t, []uint64{20, 40}, []uint64{first, last})
	first, last = Chain(all[:2])
	require.Equal(t, []uint64{7, 12}, []uint64{first, last})
	first, last = Chain(nil)
	require.Zero(t, first+last)
}
