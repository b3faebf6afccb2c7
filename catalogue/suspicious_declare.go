package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// unknownRSE is the RSE name under which the response lists PFNs that belong to no RSE.
const unknownRSE = "unknown"

// DeclareSuspicious executes command.DeclareSuspicious: it stores that replicas look suspicious. Their
// states do not change, and every declaration counts. The result is a command.NotDeclared with the unknown
// replicas.
func DeclareSuspicious(tx changes.Tx, at kv.Stamp, c *command.DeclareSuspicious) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionDeclareSuspicious); err != nil {
		return nil, err
	}
	account, err := account.GetActive(tx, at.Issuer)
	if err != nil {
		return nil, err
	}
	edits := NewReplicaEdits(tx, at)
	targets, strange, err := findTargets(edits, c.Pfns, c.Replicas)
	if err != nil {
		return nil, err
	}
	var answer notDeclared
	for _, pfn := range strange {
		answer.add(unknownRSE, pfn)
	}
	for i := range targets {
		t := &targets[i]
		r, found, err := edits.Find(t.rse, t.scope, t.name)
		if err != nil {
			return nil, err
		}
		if !found {
			answer.add(t.rse.Name, t.unknownMessage())
			continue
		}
		if err := edits.reportSuspicious(r, did.BadReplica{State: command.BadStateSuspicious, Account: account.ID, Reason: c.Reason}); err != nil {
			return nil, err
		}
	}
	return writeDeclarations(tx, edits, &answer)
}

// RsesOf returns the RSEs that an expression selects in ascending order of name. "" selects all. The RSEs may come from
// a cache, so the caller must not modify them.
func RsesOf(v kv.View, expression string) ([]*rse.RSE, error) {
	if expression != "" {
		return rse.ResolveExpression(v, expression)
	}
	return kv.Collect(rse.AllShared(v))
}
