package limit

import (
	"cmp"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Holding combines the files and bytes that an account's rules lock at an RSE with the account's quota at that RSE
// (its local limit).
type Holding struct {
	Usage
	// Limit is the local limit in bytes. Limited is false, and Limit 0, if the account has none.
	Limit   int64
	Limited bool
	// Unlocked is the size of the replicas that the account has registered, and that no rule locks. It counts against
	// the limit in addition to Bytes.
	Unlocked uint64
}

// Empty reports whether the account has no locks, no unlocked bytes and no limit at the RSE.
func (h *Holding) Empty() bool { return !h.Limited && h.Tally == rse.Tally{} && h.Unlocked == 0 }

// HoldingAt returns an account's usage and local limit at an RSE.
func HoldingAt(v kv.View, account, element uint32) (h Holding, err error) {
	if h.Usage, err = GetUsage(v, account, element); err != nil {
		return h, err
	}
	if h.Limit, h.Limited, err = GetLocal(v, account, element); err != nil {
		return h, err
	}
	claims, err := rse.GetClaims(v, account, element)
	h.Unlocked = claims.Unlocked
	return h, err
}

// Holdings returns an account's usage and local limit at each RSE, in ascending order of RSE number. Empty
// ones are left out.
func Holdings(v kv.View, account uint32) ([]Holding, error) {
	var all []Holding
	for u, err := range UsageOf(v, account) {
		if err != nil {
			return nil, err
		}
		all = append(all, Holding{Usage: u})
	}
	holdingAt := func(element uint32) *Holding {
		at, found := slices.BinarySearchFunc(all, element, func(h Holding, wanted uint32) int { return cmp.Compare(h.RSE, wanted) })
		if !found {
			all = slices.Insert(all, at, Holding{Account: account, RSE: element})
		}
		return &all[at]
	}
	for l, err := range Locals(v, account) {
		if err != nil {
			return nil, err
		}
		h := holdingAt(l.RSE)
		h.Limit, h.Limited = l.Bytes, true
	}
	for c, err := range rse.ClaimsOfAccount(v, account) {
		if err != nil {
			return nil, err
		}
		holdingAt(c.RSE).Unlocked = c.Unlocked
	}
	return slices.DeleteFunc(all, func(h Holding) bool { return h.Empty() }), nil
}

// Holders returns each account's usage and local limit at an RSE, in ascending order of account name.
// Empty ones are left out.
func Holders(v kv.View, element uint32) iter.Seq2[NamedHolding, error] {
	return func(yield func(NamedHolding, error) bool) {
		for a, err := range account.All(v) {
			if err != nil {
				yield(NamedHolding{}, err)
				return
			}
			h, err := HoldingAt(v, a.ID, element)
			if (err != nil || !h.Empty()) && (!yield(NamedHolding{a.Name, h}, err) || err != nil) {
				return
			}
		}
	}
}

// InUse returns the holdings that have locks, and then those that have only unlocked bytes. Each part is in ascending
// order of account and RSE number. account selects one account, or all if it is 0.
func InUse(v kv.View, account uint32) iter.Seq2[Holding, error] {
	usages, claims := UsageOf(v, account), rse.ClaimsOfAccount(v, account)
	if account == 0 {
		low := kv.PrefixEnd(kv.IDKey(kv.TableClaims, 0)) // the records of account 0 are the sums over all accounts
		usages, claims = AllUsage(v), kv.Records(v, low, kv.PrefixEnd([]byte{kv.TableClaims}), rse.ParseClaims)
	}
	return func(yield func(Holding, error) bool) {
		// visit yields a holding if it belongs to this part of the list, and reports whether to continue.
		visit := func(holder, element uint32, hasLocks bool, err error) bool {
			var h Holding
			if err == nil {
				h, err = HoldingAt(v, holder, element)
			}
			if err != nil {
				yield(h, err)
				return false
			}
			return (h.Files > 0) != hasLocks || h.Files == 0 && h.Unlocked == 0 || yield(h, nil)
		}
		for u, err := range usages {
			if !visit(u.Account, u.RSE, true, err) {
				return
			}
		}
		for c, err := range claims {
			if !visit(c.Account, c.RSE, false, err) {
				return
			}
		}
	}
}

// NamedHolding is a Holding with the name of its account.
type NamedHolding struct {
	Name string
	Holding
}

// Sum returns the total files and bytes that an account locks at several RSEs.
func Sum(v kv.View, account uint32, elements []*rse.RSE) (sum rse.Tally, err error) {
	for _, r := range elements {
		u, err := GetUsage(v, account, r.ID)
		if err != nil {
			return sum, err
		}
		sum.Files += u.Files
		sum.Bytes += u.Bytes
	}
	return sum, nil
}
