package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func TestPathsDoNotChargeTheRuleOfTheTopContainer(t *testing.T) {
	s := pathStore(t)
	for _, name := range []string{"root", "ann"} {
		done(s, limit.Set, &command.SetAccountLimit{Account: name, Rse: "A_MOCK", Bytes: -1})
	}
	done(s, rule.Add, &command.AddRules{
		Dids: []*command.DIDName{{Scope: "vo", Name: "/vo"}}, Ids: txtest.UUID(77), Options: &command.RuleOptions{RseExpression: "A_MOCK", Copies: 1},
	})
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(try(s, as("ann", rule.AddFilesWithParents), pathFile("f"))))
}
