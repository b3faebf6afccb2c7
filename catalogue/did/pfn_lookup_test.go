package did

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
)

// The message is part of the replicated state, so only kv.Level10 names the limit.
func TestRefusalOfCostlyPFNs(t *testing.T) {
	const released = "the paths of so many PFNs take too long to be taken apart: name fewer at once, or files by scope and name"
	for level, want := range map[uint64]string{kv.Level8: released, kv.Level9: released, kv.Level10: released + " (the limit is 1048576 steps)"} {
		tx := txtest.New()
		kv.PutFeatureLevel(tx, level)
		f, err := NewPFNFinder(tx)
		require.NoError(t, err)
		f.steps = rse.MaxMatchSteps + 1
		require.EqualError(t, f.resolvePath(&PFNMatch{RSE: &rse.RSE{Deterministic: true}, path: "x"}), want)
	}
}
