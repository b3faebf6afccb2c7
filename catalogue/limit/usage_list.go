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
}

// Empty reports whether the account has neither locks nor a limit at the RSE.
func (h *Holding) Empty() bool { return !h.Limited && h.Tally == rse.Tally{} }

// HoldingAt returns an account's usage and local limit at an RSE.
func HoldingAt(v kv.View, account, element uint32) (h Holding, err error) {
	if h.Usage, err = GetUsage(v, account, element); err != nil {
		return h, err
	}
	h.Limit, h.Limited, err = GetLocal(v, account, element)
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
	for l, err := range Locals(v, account) {
		if err != nil {
			return nil, err
		}
		at, found := slices.BinarySearchFunc(all, l.RSE, func(h Holding, element uint32) int { return cmp.Compare(h.RSE, element) })
		if !found {
			all = slices.Insert(all, at, Holding{Usage: Usage{Account: account, RSE: l.RSE}})
		}
		all[at].Limit, all[at].Limited = l.Bytes, true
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
