package catalogue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

func TestDefaultTombstone(t *testing.T) {
	addWithDelay := func(delay string) *did.Replica {
		s := newReplicaStore(t)
		if delay != "" {
			didDo(s, "root", rse.SetAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "tombstone_delay", Value: delay})
		}
		s.add("ONE", newFile("a"))
		return s.replica("ONE", "a")
	}

	for delay, want := range map[string]int64{"": 0, "0": 0, "none": 0, "-5": did.Obsolete} {
		require.Equal(t, want, addWithDelay(delay).Tombstone, "delay %q", delay)
	}

	replica := addWithDelay("60")
	require.Equal(t, replica.Created+60_000_000, replica.Tombstone)
}
