package rules

import (
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// refuseRuleHistory responds to GET /rules/<id>/history with an error. Rucio refuses this request too: it matches
// the path to /rules/<scope>/<name>/history, takes the rule id for the scope, and finds no name.
func refuseRuleHistory(req *edge.Request) {
	req.Fail(command.Errorf(command.CodeInvalidValue, "Cannot parse scope and name: ask for /rules/<scope>/<name>/history"))
}

// listHistory serves GET /rules/<scope>/<name>/history with the past snapshots of a DID's rules. The rules and
// the DID may have been deleted.
func listHistory(req *edge.Request) {
	scope, name := req.DID()
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		names := rule.NewNames(v)
		for past, err := range rule.HistoryOf(v, scope, name) {
			if err != nil {
				return err
			}
			account, err := names.Account(past.Account)
			if err != nil {
				return err
			}
			if err := st.Line(appendPast(st.Open(), past, account)); err != nil {
				return err
			}
		}
		return nil
	})
}

func appendPast(b []byte, past rule.Past, account string) []byte {
	b = rucio.AppendJSONString(append(b, `{"rule_id": `...), past.IDString())
	b = rucio.AppendJSONTime(append(b, `, "created_at": `...), past.Created)
	b = rucio.AppendJSONTime(append(b, `, "updated_at": `...), past.At)
	b = rucio.AppendJSONString(append(b, `, "rse_expression": `...), past.Expression)
	b = rucio.AppendJSONString(append(b, `, "state": `...), past.State.String())
	b = rucio.AppendJSONString(append(b, `, "account": `...), account)
	b = rucio.AppendUint(append(b, `, "locks_ok_cnt": `...), past.OK)
	b = rucio.AppendUint(append(b, `, "locks_stuck_cnt": `...), past.Stuck)
	b = rucio.AppendUint(append(b, `, "locks_replicating_cnt": `...), past.Replicating)
	return append(b, '}')
}
