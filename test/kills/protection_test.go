//go:build !windows

package kills

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
)

// endRulesAndEvict ends all rules, lets greedy movers evict what they may, and lets the trash expire.
func (s *site) endRulesAndEvict() {
	s.t.Helper()
	for _, rule := range s.listRules() {
		require.NoError(s.t, s.api.UpdateRule(s.t.Context(), rule.ID, client.RuleUpdate{Lifetime: new(time.Second)}))
	}

	s.pass(day)
	s.await(func() error {
		if rules := s.listRules(); len(rules) > 0 {
			return fmt.Errorf("%d rules have not ended", len(rules))
		}
		return nil
	})

	// A copy on which the deletion of another has relied can go only in the second run.
	s.runMover()
	s.runMover()
	s.expireTrash()
}

func (s *site) listRules() []client.Rule {
	s.t.Helper()
	rules, err := client.Collect(s.api.ListRules(s.t.Context(), nil))
	require.NoError(s.t, err)
	return rules
}

// outlivesRulesInScene reports whether the row's file outlives its rules if the command never runs.
func (r *row) outlivesRulesInScene(s *site) bool {
	r.scene(s)
	s.endRulesAndEvict()
	return s.isStored(r.survivors...)
}

// checkProtection fails if the file would have outlived its rules before the command, and no longer does.
func (r *row) checkProtection(s *site, want usable) {
	s.t.Helper()
	if !r.isProtected {
		return
	}

	s.endRulesAndEvict()
	want.at = nil
	require.NoError(s.t, s.checkUsable(want), "the file has not outlived its rules; the disks have %v", s.readDisks())
}

func TestSpaceOfARolledBackFileCanBeFreed(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()

	s := newSite(t, setting{})
	overwritten(s)
	s.must("trash restore --replace lab:f")
	require.Contains(t, s.run(*programFlag, "rule list --keeps lab:f", nil).output, "the file outlives its rules")
	s.endRulesAndEvict()
	require.NoError(t, s.checkUsable(annotated(onlyOld)))

	s.must("did delete lab:f --yes")
	s.runMover()
	s.expireTrash()
	require.False(t, s.isStored(oldContent, sameSizeContent), "the disks have %v", s.readDisks())
}
