package rules

import (
	"cmp"
	"encoding/hex"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// Advice that is appended to a quota refusal if the actual quotas cannot be shown.
var (
	raiseQuota = "dapple usage ACCOUNT shows the quotas. An admin can raise them: dapple account quota ACCOUNT RSE=BYTES"
	raiseSpace = "dapple rse limit RSE shows the limit. An admin can raise it: " + shell.Command("dapple rse limit RSE %s=BYTES", rse.LimitTotal)
)

// ExplainQuota is an edge.QuotaExplainer: it returns details to append to a quota refusal of a command
// that creates or changes rules. It names the quotas only if the issuer may read them.
func ExplainQuota(v kv.View, issuer string, refused proto.Message, code command.Code) (string, error) {
	wanted, err := requestedRules(v, refused)
	if err != nil || len(wanted) == 0 {
		return "", err
	}
	holder, expression := cmp.Or(wanted[0].Account, issuer), wanted[0].RseExpression
	if slices.ContainsFunc(wanted, func(o *command.RuleOptions) bool {
		return cmp.Or(o.Account, issuer) != holder || o.RseExpression != expression
	}) {
		// The requested rules differ in account or RSE expression, and the quota error does not say which rule
		// caused it. So give general advice instead of one account's quotas.
		if code == command.CodeRSEOverQuota {
			return raiseSpace, nil
		}
		return raiseQuota, nil
	}
	at, err := resolveOrEmpty(v, expression)
	if err != nil {
		return "", err
	}
	if code == command.CodeRSEOverQuota {
		return limit.DescribeSpace(v, at)
	}
	if account.Authorize(v, issuer, account.ActionReadAccountUsage, holder) != nil {
		return raiseQuota, nil
	}
	a, err := account.GetActive(v, holder)
	if err != nil {
		return "", err
	}
	allowance, err := new(limit.UsageChanges).Allowance(v, a.ID)
	if err != nil {
		return "", err
	}
	return allowance.DescribeQuotas(holder, at)
}

// requestedRules returns the account and the RSE expression of each rule that a command asks for. An empty account is the issuer.
func requestedRules(v kv.View, c proto.Message) (wanted []*command.RuleOptions, err error) {
	switch c := c.(type) {
	case *command.AddRules:
		wanted = append(wanted, c.Options)
	case *command.AddDIDsWithRules:
		for _, rules := range c.Rules {
			wanted = append(wanted, rules.Options)
		}
	case *command.AddFilesWithParents:
		for _, replicas := range c.Replicas {
			wanted = append(wanted, &command.RuleOptions{RseExpression: replicas.Rse})
		}
	case *command.MoveRule:
		return requestedByExisting(v, c.Id, c.Override.GetAccount(), cmp.Or(c.Override.GetRseExpression(), c.RseExpression))
	case *command.ReduceRule:
		return requestedByExisting(v, c.Id, "", "")
	case *command.UpdateRule:
		return requestedByExisting(v, c.Id, c.GetAccount(), "")
	case *command.JudgeRule:
		return requestedByExisting(v, c.Id, "", "")
	}
	return wanted, nil
}

// requestedByExisting returns the account and RSE expression whose quota a change to the existing rule id needs.
// holder and expression are the new account and RSE expression. If one is empty, the rule's current value is used.
func requestedByExisting(v kv.View, id []byte, holder, expression string) ([]*command.RuleOptions, error) {
	r, err := rule.Get(v, hex.EncodeToString(id))
	if err != nil {
		return nil, err
	}
	owner, err := kv.AccountName(v, r.Account)
	return []*command.RuleOptions{{Account: cmp.Or(holder, owner), RseExpression: cmp.Or(expression, r.Expression)}}, err
}
