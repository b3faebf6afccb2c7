package movers

import (
	"cmp"
	"encoding/hex"
	"errors"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/idset"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// trashFilter selects the trash entries that a request asks for, and that its account may see.
type trashFilter struct {
	issuer *account.Account
	rses   map[uint32]*rse.RSE
	// whole holds the RSEs at which the account may see all entries, not only its own.
	whole map[uint32]bool
	// onlyInUse holds those of them at which it sees the entries of others only if their files lie outside the trash's folder.
	onlyInUse map[uint32]bool
	// The remaining fields are the parameters of the request. ids is sorted. since is a log time, or 0 for no limit.
	expression, scope, name, prefix, rule string
	ids                                   []uint64
	deleter                               *account.Account
	since                                 int64
	withdrawn                             bool
	// scopeID is the numeric id of the scope that the request filters by, or 0. listCandidates sets it.
	scopeID uint32
}

func newTrashFilter(v kv.View, req *edge.Request) (f trashFilter, err error) {
	f = trashFilter{rses: map[uint32]*rse.RSE{}, whole: map[uint32]bool{}, onlyInUse: map[uint32]bool{}}
	if f.issuer, err = account.GetActive(v, req.Issuer()); err != nil {
		return f, err
	}
	if err := f.readParameters(v, req); err != nil {
		return f, err
	}
	var selected []*rse.RSE
	if f.expression == "" {
		selected, err = kv.Collect(rse.AllShared(v))
	} else {
		selected, err = rse.ResolveExpression(v, f.expression)
	}
	if err != nil {
		return f, err
	}
	// A reader may check a storage, and would take the files of hidden entries for dark ones.
	reader, err := account.IsReader(v, req.Issuer())
	if err != nil {
		return f, err
	}
	for _, element := range selected {
		manages, err := trash.Manages(v, req.Issuer(), element)
		moves, other := account.MayMove(v, req.Issuer(), element)
		if err := cmp.Or(err, other); err != nil {
			return f, err
		}
		if f.rses[element.ID] = element; manages || moves || reader {
			f.whole[element.ID], f.onlyInUse[element.ID] = true, !manages && !moves
		}
	}
	return f, nil
}

func (f *trashFilter) readParameters(v kv.View, req *edge.Request) (err error) {
	f.expression, f.scope, f.name, f.prefix = req.Query("rse_expression"), req.Query("scope"), req.Query("name"), req.Query("prefix")
	switch {
	case f.name != "" && f.scope == "":
		return command.Errorf(command.CodeInvalidValue, "'name' needs 'scope'")
	case f.prefix != "" && (f.scope == "" || f.name != ""):
		return command.Errorf(command.CodeInvalidValue, "'prefix' needs 'scope', and does not go with 'name'")
	}
	if f.withdrawn, err = req.QueryBool("withdrawn"); err != nil {
		return err
	}
	if list, given := req.GetQuery("id"); given {
		for text := range strings.SplitSeq(list, ",") {
			id, err := strconv.ParseUint(text, 10, 64)
			if err != nil {
				return command.Errorf(command.CodeInvalidValue, "'id' is a list of numbers with commas between them; '%.64s' is not an id", text)
			}
			f.ids = append(f.ids, id)
		}
		slices.Sort(f.ids)
	}
	if text, given := req.GetQuery("since"); given {
		if f.since, err = rucio.ParseTime("since", text); err != nil {
			return err
		}
	}
	if text, given := req.GetQuery("rule_id"); given {
		if f.rule = strings.ToLower(strings.ReplaceAll(text, "-", "")); f.rule == "" || strings.Trim(f.rule, "0123456789abcdef") != "" {
			return command.Errorf(command.CodeInvalidValue, "'rule_id' is the id of a rule, or its first digits; '%.64s' is not hexadecimal", text)
		}
	}
	if name := req.Query("deleted_by"); name != "" {
		var found bool
		if f.deleter, found, err = account.Find(v, name); !found {
			f.ids = []uint64{} // an unknown account is not an error: it matches no trash entry
		}
	}
	return err
}

func (f *trashFilter) acceptsEntry(v kv.View, e *trash.Entry) (bool, error) {
	if _, named := slices.BinarySearch(f.ids, e.ID); f.ids != nil && !named || f.deleter != nil && e.Release.Account != f.deleter.ID {
		return false, nil
	}
	if e.Deleted < f.since {
		return false, nil
	}
	if f.scopeID != 0 && (e.File.Scope != f.scopeID || !strings.HasPrefix(e.File.Name, f.prefix)) {
		return false, nil
	}
	if f.rule != "" && !strings.HasPrefix(e.RuleID(), f.rule) {
		return false, nil
	}
	if f.rses[e.RSE] == nil || (f.withdrawn && !e.IsWithdrawn()) {
		return false, nil
	}
	if f.whole[e.RSE] && (!f.onlyInUse[e.RSE] || e.MayLieAtPath()) {
		return true, nil
	}
	return e.IsOwnedBy(v, f.issuer)
}

// listCandidates reads trash entries through the indexes that fit the filter. It returns every entry that the filter
// accepts and possibly others, so the caller must still check each with acceptsEntry.
func (f *trashFilter) listCandidates(v kv.View) (iter.Seq2[*trash.Entry, error], error) {
	if f.scope != "" {
		s, err := account.GetScope(v, f.scope)
		if err != nil {
			return nil, err
		}
		f.scopeID = s.ID
		switch {
		case f.name != "":
			return trash.Named(v, kv.Ref{Scope: s.ID, Name: f.name}, 0), nil
		case f.since == 0:
			return trash.WithPrefix(v, kv.Ref{Scope: s.ID, Name: f.prefix}), nil
		}
	}
	sets, err := f.narrowIDs(v)
	for id := range f.rses {
		if len(f.rses) == 1 {
			return trash.At(v, id, sets...), err
		}
	}
	return trash.All(v, sets...), err
}

// narrowIDs returns sets of entry ids to intersect. Each set contains every entry that the filter accepts.
func (f *trashFilter) narrowIDs(v kv.View) (sets []idset.Set, err error) {
	if f.ids != nil {
		return []idset.Set{idset.Of(f.ids)}, nil
	}
	if f.withdrawn {
		switch ids, err := trash.WithdrawnIDs(v); {
		case err == nil:
			sets = append(sets, idset.Of(ids))
		case !errors.Is(err, kv.ErrConfined): // the index has the files of all scopes
			return nil, err
		}
	}
	if f.since != 0 {
		sets = append(sets, trash.DeletedSince(f.since))
	}
	indexed, err := kv.Indexed(v)
	if indexed && f.deleter != nil {
		sets = append(sets, trash.DeletedBy(f.deleter.ID))
	}
	if id, _ := hex.DecodeString(f.rule); indexed && len(id) > 0 { // an odd last digit is left to acceptsEntry
		sets = append(sets, trash.ReleasedBy(id))
	}
	if indexed && len(f.whole) < len(f.rses) {
		var own idset.Set
		own, err = trash.OwnedBy(v, f.issuer)
		sets = append(sets, idset.Union(own, trash.AtAny(maps.Keys(f.whole))))
	}
	if f.expression != "" && (len(f.rses) > 1 || sets != nil) {
		sets = append(sets, trash.AtAny(maps.Keys(f.rses)))
	}
	return sets, err
}
