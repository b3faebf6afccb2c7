package fsm

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

func TestSearchAmongManyExpressionsReadsLinearly(t *testing.T) {
	const rules = 300
	s := fillWorstStore(t, newMachine(t))
	names := numbered("d", 0, rules)
	s.collections(command.TypeDataset, names...)
	for i, name := range names {
		rse := []string{"ONE", "TWO"}[i%2]
		s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: rse, Bytes: -1})
		options := &command.RuleOptions{Copies: 1, RseExpression: fmt.Sprint(rse, "|k=", i)}
		s.do(command.TypeAddRules, &command.AddRules{Dids: didNames(name), Ids: fmt.Appendf(nil, "%016d", i), Options: options})
	}
	v := &countingView{View: s.m.overlay.base}
	found, err := kv.Collect(rule.Select(v, rule.Where{MayUse: "ONE"}))
	require.NoError(t, err)
	require.Len(t, found, rules/2)
	require.Less(t, v.reads, 10*rules)
}
