package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// lockedAt returns the RSEs where a rule locks a file.
func (s *store) lockedAt(name string, number uint64) (rses []string) {
	s.t.Helper()
	for _, replica := range s.file(name).Replicas {
		if replica.LockedBy(number) {
			element, err := rse.SharedByID(s.tx, replica.RSE)
			require.NoError(s.t, err)
			rses = append(rses, element.Name)
		}
	}
	return rses
}

func TestStuckCopiesMoveToAnotherRSE(t *testing.T) {
	for _, c := range []struct {
		name       string
		grouping   command.RuleGrouping
		expression string
		source     string
		moves      bool
	}{
		{"grouping NONE", command.GroupNone, "TWO|THREE", "", true},
		{"grouping DATASET", command.GroupDataset, "TWO|THREE", "", false},
		{"grouping ALL", command.GroupAll, "TWO|THREE", "", false},
		{"no other RSE", command.GroupNone, "TWO", "", false},
		{"no source", command.GroupNone, "TWO|THREE", "TWO", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStore(t)
			s.files("ONE", "a")
			s.dataset("d", "a")
			r := s.must("d", &command.RuleOptions{RseExpression: c.expression, Grouping: uint32(c.grouping), SourceExpression: c.source})
			before := s.lockedAt("a", r.Number)
			require.Len(t, before, 1)
			if c.source == "" {
				s.setState(before[0], "a", command.StateUnavailable)
			}
			require.Equal(t, command.RuleStuck, s.reload(r).State)

			s.carryOut(11 * time.Minute)

			after := s.lockedAt("a", r.Number)
			require.Len(t, after, 1)
			if !c.moves {
				require.Equal(t, before, after)
				return
			}
			require.NotEqual(t, before, after)
			require.NotNil(t, s.request("a", after[0]))
			require.Equal(t, command.RuleReplicating, s.reload(r).State)
			require.NotZero(t, s.replica("a", before[0]).Tombstone, "the reaper takes what is left")

			s.setState(after[0], "a", command.StateAvailable)
			require.Equal(t, command.RuleOK, s.reload(r).State)
		})
	}
}

func TestRSEsMayRefuseApproval(t *testing.T) {
	for value, refuses := range map[string]bool{"true": true, "1": true, "yes": true, "false": false, "False": false, "0": false} {
		s := newStore(t)
		s.files("ONE", "a")
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "TWO", Key: "block_manual_approval", Value: value})
		_, err := s.addWith("a", &command.RuleOptions{RseExpression: "TWO", Copies: 1, AskApproval: true})
		if refuses {
			require.Equal(t, command.CodeManualRuleApprovalBlocked, command.CodeOf(err), value)
		} else {
			require.NoError(t, err, value)
		}
	}
}
