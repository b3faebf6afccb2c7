package rule_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/command"
)

// An RSE without files can be deleted, also if a rule has chosen it for files that come later.
func TestRuleChoosesAgainWhenItsRSEIsGone(t *testing.T) {
	for _, grouping := range []command.RuleGrouping{command.GroupAll, command.GroupDataset, command.GroupNone} {
		for gone, other := range map[string]string{"TWO": "THREE", "THREE": "TWO"} {
			t.Run(fmt.Sprint(grouping, " without ", gone), func(t *testing.T) {
				s := newStore(t)
				s.files("ONE", "a", "b")
				s.dataset("d")
				s.container("c", "d")
				r := s.must("c", &command.RuleOptions{RseExpression: "TWO|THREE", Grouping: uint32(grouping)})
				done(s, limit.DeleteRSE, &command.DeleteRSE{Name: gone})
				s.attach("d", "a", "b")
				require.Len(t, s.replica("a", other).Locks, 1)
				require.Len(t, s.replica("b", other).Locks, 1)
				require.Equal(t, command.RuleReplicating, s.reload(r).State)
				s.endNow(r)
				s.gone(r)
			})
		}
	}
}
