package cli

import (
	"io"
	"iter"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

type item struct{ N int }

func numbers(n int, made *int, last error) iter.Seq2[item, error] {
	return func(yield func(item, error) bool) {
		for *made = 0; *made < n; *made++ {
			if !yield(item{*made % 3}, nil) {
				return
			}
		}
		if last != nil {
			yield(item{}, last)
		}
	}
}

func TestListIsReadFirst(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	for _, stop := range []int{1, maxInMemory + 1, maxInMemory + 5} {
		made, got := 0, 0
		for one, err := range Spool(numbers(maxInMemory+5, &made, nil)) {
			require.True(t, err == nil && one.N == got%3 && made == maxInMemory+5)
			if got++; got == stop {
				break
			}
		}
		require.Equal(t, stop, got)
	}
	left, err := os.ReadDir(os.TempDir())
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestErrors(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()+"/none")
	for n, want := range map[int]string{3: "unexpected EOF", maxInMemory + 1: "TMPDIR names another folder"} {
		var got []error
		for _, err := range Spool(numbers(n, new(int), io.ErrUnexpectedEOF)) {
			got = append(got, err)
		}
		require.Len(t, got, 1)
		require.ErrorContains(t, got[0], want)
	}
}

// Commands rely on the keepers that locations.ListWithKeepers has checked.
func TestSpoolKeepsEmptyKeepers(t *testing.T) {
	files := slices.Repeat([]client.Replicas{{Keepers: &client.Keepers{}}}, 2*maxInMemory)
	for file, err := range Spool(Each(files)) {
		require.NoError(t, err)
		require.NotNil(t, file.Keepers)
	}
}
