package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"
)

// written returns a backup, and the state in it.
func written(t testing.TB, size int) (file, state []byte, h Header) {
	t.Helper()
	r := rand.New(rand.NewPCG(1, 2))
	state = make([]byte, size)
	for i := range state {
		state[i] = byte(r.IntN(20))
	}
	h = Header{
		Cluster: "0102", Index: 7, Term: 3, Schema: 4, Features: 2, Time: time.Unix(100, 0).UTC(), Written: time.Unix(99, 0).UTC(),
		Node: "n1", Version: "1.2.3", StateBytes: int64(size),
	}
	var b bytes.Buffer
	require.NoError(t, Write(t.Context(), &b, h, bytes.NewReader(state), func(context.Context) (string, error) { return "abc", nil }))
	return b.Bytes(), state, h
}

func TestRoundTrip(t *testing.T) {
	for _, size := range []int{0, 1, 300_000} {
		file, state, h := written(t, size)
		r, err := NewReader(t.Context(), iotest.HalfReader(bytes.NewReader(file)))
		require.NoError(t, err)
		got, err := io.ReadAll(r)
		require.NoError(t, err)
		r.Close()
		require.True(t, bytes.Equal(state, got))
		require.Equal(t, h, r.Header)
		require.Equal(t, Trailer{Digest: "abc"}, r.Trailer)
		require.EqualValues(t, len(file), r.Summary().Bytes)

		peeked, rest, err := Peek(bytes.NewReader(file))
		require.NoError(t, err)
		require.Equal(t, h, peeked)
		var copied bytes.Buffer
		summary, err := Copy(t.Context(), &copied, rest)
		require.NoError(t, err)
		require.Equal(t, r.Summary(), summary)
		require.True(t, bytes.Equal(file, copied.Bytes()))
	}
}

// Every shorter file is truncated, every changed one is damaged, and never anything else.
func TestDamageHasItsName(t *testing.T) {
	file, _, _ := written(t, 300)
	for n := range file {
		_, err := Verify(t.Context(), bytes.NewReader(file[:n]))
		require.ErrorIs(t, err, ErrTruncated, "the first %d of %d bytes", n, len(file))
	}
	for at := range file {
		flipped := slices.Clone(file)
		flipped[at] ^= 1 << (at % 8)
		_, err := Verify(t.Context(), bytes.NewReader(flipped))
		require.Error(t, err, "byte %d", at)
		inFront := at < 12 && (errors.Is(err, ErrNoBackup) || errors.Is(err, ErrNewerFormat))
		require.True(t, inFront || errors.Is(err, ErrDamaged) || errors.Is(err, ErrTruncated), "byte %d: %v", at, err)
	}
	_, err := Verify(t.Context(), bytes.NewReader(append(slices.Clone(file), 'x')))
	require.Error(t, err)
	_, err = Verify(t.Context(), bytes.NewReader(append(slices.Clone(file), file...)))
	require.ErrorIs(t, err, ErrDamaged)
	_, err = Verify(t.Context(), bytes.NewReader([]byte("something else")))
	require.ErrorIs(t, err, ErrNoBackup)
}

// An error of the disk or network is not taken for damage.
func TestErrorsOfReadingStay(t *testing.T) {
	file, _, _ := written(t, 3000)
	broken := errors.New("connection reset")
	for _, n := range []int{5, 50, len(file) - 20} {
		_, err := Verify(t.Context(), io.MultiReader(bytes.NewReader(file[:n]), iotest.ErrReader(broken)))
		require.ErrorIs(t, err, broken)
		require.NotErrorIs(t, err, ErrDamaged)
		require.NotErrorIs(t, err, ErrTruncated)
	}
}

// Reading and writing end with their context.
func TestContextEnds(t *testing.T) {
	file, state, h := written(t, 3000)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Verify(ctx, bytes.NewReader(file))
	require.ErrorIs(t, err, context.Canceled)
	none := func(context.Context) (string, error) { return "", nil }
	require.ErrorIs(t, Write(ctx, io.Discard, h, bytes.NewReader(state), none), context.Canceled)
}

// Any error during a backup aborts it, and the computation of the digest is not left running.
func TestWriteFails(t *testing.T) {
	broken := errors.New("broken")
	ended := make(chan struct{})
	digest := func(context.Context) (string, error) { defer close(ended); return "", broken }
	require.ErrorIs(t, Write(t.Context(), io.Discard, Header{}, bytes.NewReader(nil), digest), broken)
	<-ended
	stopped := func(ctx context.Context) (string, error) { <-ctx.Done(); return "", ctx.Err() }
	full := writerFunc(func([]byte) (int, error) { return 0, broken })
	require.ErrorIs(t, Write(t.Context(), full, Header{}, bytes.NewReader(nil), stopped), broken)
	none := func(context.Context) (string, error) { return "", nil }
	require.ErrorIs(t, Write(t.Context(), io.Discard, Header{StateBytes: 3}, iotest.ErrReader(broken), none), broken)
	require.ErrorContains(t, Write(t.Context(), io.Discard, Header{StateBytes: 3}, bytes.NewReader([]byte("ab")), none), "announced")
}

// While the digest is awaited, the backup grows by frames that are not part of the state.
func TestBackupStaysAlive(t *testing.T) {
	var file bytes.Buffer
	grows, once := make(chan struct{}), sync.Once{}
	w := writerFunc(func(b []byte) (int, error) {
		if bytes.Equal(b, appendFrame(nil, nil)) {
			once.Do(func() { close(grows) })
		}
		return file.Write(b)
	})
	digest := func(context.Context) (string, error) { <-grows; return "abc", nil }
	require.NoError(t, writeWithKeepAlive(t.Context(), w, Header{StateBytes: 2}, bytes.NewReader([]byte("ab")), digest, time.Millisecond))
	got, err := Verify(t.Context(), &file)
	require.NoError(t, err)
	require.Equal(t, "abc", got.Trailer.Digest)
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

func TestNames(t *testing.T) {
	h := Header{Cluster: "0123456789abcdef0123456789abcdef", Index: 1200, Time: time.Date(2026, 2, 3, 4, 5, 6, 0, time.UTC)}
	require.Equal(t, "dapple-01234567-20260203T040506Z-1200-scheduled.backup", Name(&h, Scheduled))
	later := h
	later.Index, later.Time = 1300, h.Time.Add(-time.Hour) // a clock that was put back
	other := h
	other.Cluster = "ff" + h.Cluster[2:]
	names := []string{Name(&later, Manual), Name(&other, Scheduled), "README", Name(&h, Scheduled) + ".tmp", "dapple-01234567-20269903T040506Z-1.backup", Name(&h, Scheduled)}
	require.Equal(t, []string{"01234567", "ff234567"}, Clusters(names))
	found := Of(h.Cluster, names)
	require.Equal(t, []Named{
		{Name: Name(&h, Scheduled), Cluster: "01234567", Time: h.Time, Index: 1200, Kind: Scheduled},
		{Name: Name(&later, Manual), Cluster: "01234567", Time: later.Time, Index: 1300, Kind: Manual},
	}, found)
}
