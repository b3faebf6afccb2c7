package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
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

// Every account can put the id of a subscription into its own rule.
func TestRuleOfAStrangerIsNoCopyOfASubscription(t *testing.T) {
	s := pathStore(t)
	done(s, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: "A_MOCK", Bytes: -1})
	options := func(holder string) *command.RuleOptions {
		return &command.RuleOptions{Account: holder, RseExpression: "A_MOCK", Copies: 1, Subscription: "00112233445566778899aabbccddeeff"}
	}
	done(s, as("ann", rule.Add), &command.AddRules{Dids: []*command.DIDName{{Scope: "vo", Name: "/vo"}}, Ids: txtest.UUID(77), Options: options("ann")})
	ref, _, err := did.Find(s.tx, "vo", "/vo")
	require.NoError(t, err)
	done(s, func(tx changes.Tx, at kv.Stamp, o *command.RuleOptions) ([]byte, error) {
		return nil, rule.AddForCopies(tx, at, ref, [16]byte{78}, o, 10)
	}, options("root"))
	rules, err := kv.Collect(rule.OfDID(s.tx, ref))
	require.NoError(t, err)
	require.Len(t, rules, 2)
}
