package rule

import (
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/idset"
	"github.com/dapple-catalogue/dapple/command"
)

// Listed is a rule for a listing, with the names of its scope and account.
type Listed struct {
	*Rule
	Scope, Account string
	// ChildID is the id of the rule that must be satisfied before this one may be removed, or "".
	ChildID string
}

// Names resolves the scope and account numbers of rules and locks, and caches them for one query. It is not
// safe for concurrent use.
type Names struct {
	v        kv.View
	scopes   kv.ScopeNames
	accounts map[uint32]string
}

// NewNames returns Names for a view.
func NewNames(v kv.View) *Names {
	return &Names{v: v, scopes: kv.ScopeNames{}, accounts: map[uint32]string{}}
}

// Scope returns the name of the scope with a number.
func (n *Names) Scope(id uint32) (string, error) { return n.scopes.Name(n.v, id) }

// Account returns the name of the account with a number.
func (n *Names) Account(id uint32) (string, error) {
	if name, known := n.accounts[id]; known {
		return name, nil
	}
	name, err := kv.AccountName(n.v, id)
	if err == nil {
		n.accounts[id] = name
	}
	return name, err
}

// List prepares a rule for a listing: it looks up the names of its scope and account, and the id of its child
// rule.
func (n *Names) List(r *Rule) (*Listed, error) {
	listed := &Listed{Rule: r}
	var err error
	if listed.Scope, err = n.Scope(r.DID.Scope); err != nil {
		return nil, err
	}
	if listed.Account, err = n.Account(r.Account); err != nil || r.Child == 0 {
		return listed, err
	}
	child, err := MustLoad(n.v, r.Child)
	if err == nil {
		listed.ChildID = child.IDString()
	}
	return listed, err
}

// Size returns the size in bytes of the file that the rule is on, or of its collection when that was last closed.
// known is false if the DID does not exist or has no recorded size.
func (r *Rule) Size(v kv.View) (bytes uint64, known bool, err error) {
	d, found, err := did.Load(v, r.DID)
	if err != nil || !found {
		return 0, false, err
	}
	bytes, known = d.KnownSize()
	return bytes, known, nil
}

// Where filters a list of rules. An empty field matches every rule. Name is ignored without Scope.
type Where struct {
	// These fields are looked up in an index. ID may be a prefix followed by an asterisk.
	ID, Scope, Name string
	// RSE selects the rules that have locks at this RSE, or have chosen it for the future files of a dataset.
	RSE string
	// MayUse is an RSE expression. It selects the rules whose own expression shares an RSE with it.
	MayUse string
	// Account selects rules by the name of their owner, and Subscription by the id of the subscription that made them.
	Account, Subscription string
	State                 command.RuleState
}

// Select returns the rules that match w, except those that are being removed. The rules of one DID come oldest
// first.
func Select(v kv.View, w Where) iter.Seq2[*Rule, error] {
	return kv.Rows(func(yield func(*Rule) bool) error {
		s, err := newSelection(v, w)
		if err != nil {
			return err
		}
		rules, err := s.candidateRules(v)
		if err != nil || rules == nil {
			return err
		}
		names := NewNames(v)
		for r, err := range rules {
			if err != nil {
				return err
			}
			if fit, err := s.matchesRule(names, r); err != nil {
				return err
			} else if fit && !yield(r) {
				return nil
			}
		}
		return nil
	})
}

// selection is a Where whose RSEs have been looked up.
type selection struct {
	Where
	element uint32          // the number of the RSE Where.RSE, or 0
	usable  map[uint32]bool // the numbers of the RSEs of Where.MayUse
	checked map[string]bool // the results of overlaps
}

func newSelection(v kv.View, w Where) (*selection, error) {
	s := &selection{Where: w, usable: map[uint32]bool{}, checked: map[string]bool{}}
	if w.RSE != "" {
		found, err := rse.GetShared(v, w.RSE)
		if err != nil {
			return nil, err
		}
		s.element = found.ID
	}
	if w.MayUse == "" {
		return s, nil
	}
	elements, err := rse.ResolveExpression(v, w.MayUse)
	for _, element := range elements {
		s.usable[element.ID] = true
	}
	return s, err
}

// overlaps reports whether a rule's RSE expression shares an RSE with w.MayUse.
func (w *selection) overlaps(v kv.View, expression string) (bool, error) {
	if overlaps, known := w.checked[expression]; known {
		return overlaps, nil
	}
	elements, err := rse.ResolveExpression(v, expression)
	if err != nil && command.CodeOf(err) != command.CodeInvalidRSEExpression { // the expression may no longer select any RSE
		return false, err
	}
	w.checked[expression] = slices.ContainsFunc(elements, func(element *rse.RSE) bool { return w.usable[element.ID] })
	return w.checked[expression], nil
}

// matchesRule reports whether a rule has the state, subscription, account and RSEs that w asks for, and is not
// being removed.
func (w *selection) matchesRule(names *Names, r *Rule) (bool, error) {
	if r.Ending || w.State != 0 && r.State != w.State || w.Subscription != "" && r.Subscription != w.Subscription {
		return false, nil
	}
	if w.Account != "" {
		if owner, err := names.Account(r.Account); err != nil || owner != w.Account {
			return false, err
		}
	}
	if w.MayUse != "" {
		if overlaps, err := w.overlaps(names.v, r.Expression); err != nil || !overlaps {
			return false, err
		}
	}
	if w.element == 0 {
		return true, nil
	}
	return r.usesRSE(names.v, w.element)
}

// usesRSE reports whether the rule locks files at an RSE, or has chosen the RSE for the future files of a dataset.
func (r *Rule) usesRSE(v kv.View, element uint32) (bool, error) {
	if slices.ContainsFunc(r.Held, func(h Held) bool { return h.RSE == element }) || slices.Contains(r.Targets, element) {
		return true, nil
	}
	if r.DatasetLocks == 0 {
		return false, nil
	}
	for dataset, err := range did.Datasets(v, r.DID, r.Type) {
		if err != nil {
			return false, err
		}
		l, _, err := loadDatasetLock(v, dataset, r.Number)
		if err != nil || slices.Contains(l.RSEs, element) {
			return err == nil, err
		}
	}
	return false, nil
}

// candidateRules returns the rules that may match the filter w, read from the most selective index for the fields
// that w sets. It returns nil if no rule can match.
func (w *selection) candidateRules(v kv.View) (iter.Seq2[*Rule, error], error) {
	if digits, begins := strings.CutSuffix(w.ID, "*"); begins {
		return rulesWithIDPrefix(v, digits), nil
	}
	if w.ID != "" {
		id, _ := ParseID(w.ID)
		r, found, err := FindID(v, id)
		if err != nil || !found {
			return nil, err
		}
		return func(yield func(*Rule, error) bool) { yield(r, nil) }, nil
	}
	if w.Scope == "" {
		sets, err := w.indexedSets(v)
		return idset.Records(v, []byte{kv.TableRule}, sets, parseStored), err
	}
	scope, found, err := account.FindScopeID(v, w.Scope)
	if err != nil || !found {
		return nil, err
	}
	if w.Name != "" {
		return OfDID(v, kv.Ref{Scope: scope, Name: w.Name}), nil
	}
	low := kv.IDKey(kv.TableDIDRule, scope)
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, _ []byte) (*Rule, error) {
		_, rest, err := kv.ParseRef0(key[1:])
		if err != nil {
			return nil, err
		}
		number, _, err := kv.ParseNumber(rest)
		if err != nil {
			return nil, err
		}
		return MustLoad(v, number)
	}), nil
}

// Locking returns the rules that lock replicas of a file, the oldest first. A collection has none.
func Locking(v kv.View, d *did.DID) iter.Seq2[*Rule, error] {
	var numbers []uint64
	for i := range d.Replicas {
		numbers = append(numbers, d.Replicas[i].Locks...)
	}
	slices.Sort(numbers)
	return kv.Rows(func(yield func(*Rule) bool) error {
		for _, number := range slices.Compact(numbers) {
			r, err := MustLoad(v, number)
			if errors.Is(err, kv.ErrConfined) {
				continue
			}
			if err != nil {
				return err
			}
			if !r.Ending && !yield(r) {
				return nil
			}
		}
		return nil
	})
}

// HistoryOf returns the recorded past states of the rules on the DID scope:name, the oldest first. The DID may
// have been deleted.
func HistoryOf(v kv.View, scope, name string) iter.Seq2[Past, error] {
	id, found, err := account.FindScopeID(v, scope)
	if err != nil || !found {
		return kv.Rows(func(func(Past) bool) error { return err })
	}
	return History(v, kv.Ref{Scope: id, Name: name})
}
