package conformance

import (
	"cmp"
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// recordedRuleSteps is how many steps testdata/rules has at least.
const recordedRuleSteps = 2280

// TestRulesOnOneNode plays the stories of rules against one node of a cluster of one.
func TestRulesOnOneNode(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	play(t, ruleStories(t), testcluster.Start(t, 1, looksOften).URLs())
}

// TestRulesOnThreeNodes sends each step to the next of three nodes.
func TestRulesOnThreeNodes(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	play(t, ruleStories(t), testcluster.Start(t, 3, looksOften).URLs())
}

// looksOften makes the leader look for what is due without much delay.
func looksOften(cfg *node.Config) { cfg.ExpiryInterval = 20 * time.Millisecond }

// ruleStories returns the stories of testdata/rules, with the differences that are meant.
func ruleStories(t *testing.T) []Story {
	t.Helper()
	all := load(t, "testdata/rules/*.json", recordedRuleSteps)
	applyDifferences(t, all)
	return all
}

// difference is a step in which Dapple answers otherwise than the recorded server, for a reason that
// stands with it. What it has takes the place of what was recorded.
type difference struct {
	Story   string   `json:"story"`
	Step    string   `json:"step"`
	Why     string   `json:"why"`
	Request *Request `json:"request"`
	Expect  *Expect  `json:"expect"`
	Compare string   `json:"compare"`
}

// applyDifferences changes stories as testdata/differences/rules.json says.
func applyDifferences(t *testing.T, all []Story) {
	t.Helper()
	b, err := os.ReadFile("testdata/differences/rules.json")
	require.NoError(t, err)
	var list []difference
	require.NoError(t, json.Unmarshal(b, &list))
	for _, d := range list {
		require.NotEmpty(t, d.Why)
		story := slices.IndexFunc(all, func(s Story) bool { return s.Scenario == d.Story })
		require.GreaterOrEqual(t, story, 0, d.Story)
		steps := all[story].Steps
		i := slices.IndexFunc(steps, func(s Step) bool { return s.Step == d.Step })
		require.GreaterOrEqual(t, i, 0, "%s step %s", d.Story, d.Step)
		if d.Request != nil {
			steps[i].Request = *d.Request
		}
		if d.Expect != nil {
			steps[i].Expect, steps[i].Also = *d.Expect, nil
		}
		steps[i].Compare = cmp.Or(d.Compare, steps[i].Compare)
	}
}
