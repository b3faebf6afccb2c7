package raftlog

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEntriesToKeepFollowsBursts(t *testing.T) {
	var s Store
	for _, step := range []struct{ entries, bytes, kept int }{
		{100_000, 1 << 10, 32 << 10},
		{40, 1 << 20, 32},
		{2048, 1 << 10, 2048 + 30},
		{20, 4 << 20, 16},
		{1_100_000, 1 << 10, 32 << 10},
	} {
		for range step.entries {
			s.sizes.add(max(s.sizes.end.index, 1), step.bytes)
		}
		require.InEpsilon(t, step.kept, s.EntriesToKeep(64<<20), 0.001, "%+v", step)
		require.LessOrEqual(t, len(s.sizes.marks), 2*heldBytes/sizeStep+1)
	}
}
