package rule_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// A file under many rules takes as long as many files, so a command settles fewer of them.
func TestManyRulesOnADataset(t *testing.T) {
	s := newStore(t)
	names := make([]string, 250)
	for i := range names {
		names[i] = fmt.Sprintf("f%03d", i)
	}
	s.files("ONE", names...)
	s.dataset("d")
	const rules = 40
	add := func(i int) error {
		return try(s, rule.Add, &command.AddRules{
			Dids: []*command.DIDName{{Scope: "s", Name: "d"}}, Ids: []byte(fmt.Sprintf("%016d", i)),
			Options: &command.RuleOptions{RseExpression: "ONE" + strings.Repeat("|ONE", i), Copies: 1},
		})
	}
	for i := range rules {
		require.NoError(t, add(i))
	}
	s.attach("d", names...)
	locked := func() (n int) {
		for _, name := range names {
			if locks := s.replica(name, "ONE").Locks; len(locks) > 0 {
				require.Len(t, locks, rules)
				n++
			}
		}
		return n
	}
	require.Less(t, locked(), 200)
	require.Equal(t, command.RuleReplicating, s.find([]byte(fmt.Sprintf("%016d", 7))).State)
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 3000})
	require.Equal(t, len(names), locked())
	require.Equal(t, command.RuleOK, s.find([]byte(fmt.Sprintf("%016d", 7))).State)

	c := &command.DetachDIDs{Scope: "s", Name: "d"}
	for _, name := range names {
		c.Children = append(c.Children, &command.DIDName{Scope: "s", Name: name})
	}
	done(s, catalogue.DetachDIDs, c)
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 3000})
	require.Zero(t, locked())
}
