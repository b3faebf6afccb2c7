package changes

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func TestSplittingDoesNotChangeTheCountedSize(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	name := func() string { return []string{"", "", "", "first", "final"}[r.IntN(5)] }
	var whole, split Log
	whole.Begin()
	split.Begin()
	split.UseLevel(kv.Level16)
	for range 10_000 {
		c := Change{Kind: DIDChanged, Ref: kv.Ref{Name: name()}, RSE: name(), Path: name(), child: kv.Ref{Name: name()}, Value: strings.Repeat("v", r.IntN(2000))}
		whole.Note(kv.Stamp{}, &c)
		split.Note(kv.Stamp{}, &c)
		require.Equal(t, len(whole.events), split.Size())
	}
	require.Greater(t, len(split.closed), 100)
}
