package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/members"
)

// The alert for frequent leader changes must not count planned ones.
func TestHandoverIsNoTakeover(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	require.Positive(t, f.nodes[f.leader()].core.Takeovers.Load(), "the first election")
	// On a busy machine, the successor may win only a later election, which does count.
	for attempt := 1; ; attempt++ {
		name := f.followers()[0]
		successor := f.nodes[name].core
		before := successor.Takeovers.Load()
		f.mustChange(name, members.Lead, name)
		eventually(t, func() bool { return successor.Leadership.Get().Ready }, "%s does not lead", name)
		if successor.Takeovers.Load() == before {
			return
		}
		require.Less(t, attempt, 10, "every handover counts as a takeover")
	}
}
