package invariants

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

func (c *invariants) checkLocalLimit(key, value []byte) {
	c.checkAccountLimit(c.accountOfKey(key), value)
}

func (c *invariants) checkUsageHistory(key, value []byte) {
	mustGet(kv.AccountName(c.v, c.accountOfKey(key)))
	checkSamples(value)
}

func checkSamples(value []byte) {
	samples := mustParse(value, rse.ParseSamples, rse.AppendSamples)
	sorted := slices.IsSortedFunc(samples, func(a, b rse.Sample) int { return cmp.Compare(a.Time, b.Time) })
	require(sorted, "the samples %+v are not in the order of time", samples)
}

// accountOfKey returns the account number from a key that consists of an account number and an RSE number. It
// reports a violation if that RSE is deleted.
func (c *invariants) accountOfKey(key []byte) (account uint32) {
	account, rest := mustGet2(kv.ParseID(key))
	id, _ := mustGet2(kv.ParseID(rest))
	r := mustGet(rse.ByID(c.v, id))
	require(r.Deleted == 0, "account %d has something at the deleted RSE %s", account, r.Name)
	return account
}

func (c *invariants) checkGlobalLimit(key, value []byte) {
	account, expression := mustGet2(kv.ParseID(key))
	plain := len(expression) > 0 && names.IsPlainText(string(expression))
	require(plain, "the expression %.64q is no text without control characters", expression)
	c.checkAccountLimit(account, value)
}

func (c *invariants) checkAccountLimit(account uint32, value []byte) {
	mustGet(kv.AccountName(c.v, account))
	r := kv.NewRecordReader(value, 1)
	limit := r.Varint()
	must(r.Done())
	require(limit >= -1, "the limit is %d bytes", limit)
	requireCanonical(value, binary.AppendVarint([]byte{1}, limit))
}
