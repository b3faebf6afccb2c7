package watch

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/health"
)

// The clock that differs from the majority is wrong, even if it is the leader's. If two clocks
// differ, either may be wrong.
func TestWrongClocks(t *testing.T) {
	members := []string{"a", "b", "c"}
	for name, c := range map[string]struct {
		ahead map[string]time.Duration // of a, which asks
		wrong map[string]string
	}{
		"all agree":         {map[string]time.Duration{"b": time.Second, "c": -time.Second}, map[string]string{}},
		"a member is ahead": {map[string]time.Duration{"b": time.Hour, "c": 0}, map[string]string{"b": "1h0m0s ahead of"}},
		"the leader is":     {map[string]time.Duration{"b": -time.Hour, "c": -time.Hour}, map[string]string{"a": "1h0m0s ahead of"}},
		"two are left":      {map[string]time.Duration{"b": time.Hour}, map[string]string{"a": "1h0m0s behind", "b": "1h0m0s ahead of"}},
		"only one":          {nil, map[string]string{}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReach()
			for id, ahead := range c.ahead {
				now := time.Now()
				r.Note(id, true, 1, health.Report{}, now)
				r.ReadClock(id, now.Add(ahead).UnixMicro(), now)
			}
			wrong := r.wrongClocks("a", members)
			require.Len(t, wrong, len(c.wrong))
			for id, text := range c.wrong {
				require.Contains(t, wrong[id], text)
			}
		})
	}
}

// Members that tell no time do not count, and those that are away may have set their clocks.
func TestUnknownClocks(t *testing.T) {
	r, now := newReach(), time.Now()
	r.Note("b", true, 1, health.Report{}, now)
	r.ReadClock("b", 0, now)
	require.Empty(t, r.wrongClocks("a", []string{"a", "b"}))
	r.ReadClock("b", now.Add(time.Hour).UnixMicro(), now)
	require.Len(t, r.wrongClocks("a", []string{"a", "b"}), 2)
	r.Note("b", false, 0, health.Report{}, now)
	require.Empty(t, r.wrongClocks("a", []string{"a", "b"}))
}

// Learners with wrong clocks do not outvote a voter.
func TestClocksOfLearnersDoNotCount(t *testing.T) {
	r, now := newReach(), time.Now()
	servers := []raft.Server{{ID: "a"}, {ID: "b", Suffrage: raft.Nonvoter}, {ID: "c", Suffrage: raft.Nonvoter}}
	for _, id := range []string{"b", "c"} {
		r.Note(id, true, 1, health.Report{}, now)
		r.ReadClock(id, now.Add(time.Hour).UnixMicro(), now)
	}
	wrong := r.findWrongClocks("a", servers)
	require.Len(t, wrong, 2)
	require.NotContains(t, wrong, "a")
}
