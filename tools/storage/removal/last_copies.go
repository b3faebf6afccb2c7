package removal

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// maxLastCopies is the number of files at which a warning stops counting.
const maxLastCopies = 1000

// ruleEnd describes the rules that will no longer apply to some files.
type ruleEnd struct {
	// rules are these rules, by id.
	rules map[string]client.Rule
	// siblings has the ids of other rules that cover all the files, and have all their copies.
	siblings map[string]bool
}

// WarnOfLeaving prints a warning if the rules of the collections, and of those above them, keep the last copies of
// files in dids. Call it before these DIDs leave the collections, or before the collections are deleted. It reports
// whether it has warned.
func (h Host) WarnOfLeaving(ctx context.Context, collections, dids []client.DIDName) bool {
	ancestry, end := locations.NewAncestry(h.API), &ruleEnd{rules: map[string]client.Rule{}}
	for _, collection := range collections {
		above, err := ancestry.SelfAndAbove(ctx, collection)
		if err != nil {
			return h.warnUnchecked(err)
		}
		for _, did := range above {
			for rule, err := range h.API.RulesOf(ctx, did) {
				if err != nil {
					return h.warnUnchecked(err)
				}
				end.rules[rule.ID] = rule
			}
		}
	}
	return len(end.rules) > 0 && h.warnOfUnkept(ctx, end, dids)
}

// WarnOfRuleEnd prints a warning if a rule keeps the last copies of files. Set purges if the rule is about to get the
// option purge_replicas.
func (h Host) WarnOfRuleEnd(ctx context.Context, id string, purges bool) {
	rule, err := h.API.GetRule(ctx, id)
	if err != nil {
		h.warnUnchecked(err)
		return
	}
	rule.PurgeReplicas = rule.PurgeReplicas || purges
	did, end := client.DIDName{Scope: rule.Scope, Name: rule.Name}, &ruleEnd{rules: map[string]client.Rule{rule.ID: rule}, siblings: map[string]bool{}}
	for other, err := range h.API.RulesOf(ctx, did) {
		if err != nil {
			h.warnUnchecked(err)
			return
		}
		end.siblings[other.ID] = other.State == "OK"
	}
	h.warnOfUnkept(ctx, end, []client.DIDName{did})
}

// warnUnchecked warns that the search for last copies has failed. It says nothing about a DID or rule that does not
// exist, because the request that follows fails with a better message.
func (h Host) warnUnchecked(cause error) bool {
	if errors.Is(cause, client.ErrNotFound) {
		return false
	}
	fmt.Fprintln(h.Err, "this may give up the last copies of files, because the search for them has failed:", filetree.PrintableLine(cause.Error()))
	return true
}

// warnOfUnkept warns of the files in dids that have no original, no permanent replica and no copy at an RSE that keeps last
// copies, and that no rule keeps apart from the ending ones.
func (h Host) warnOfUnkept(ctx context.Context, end *ruleEnd, dids []client.DIDName) bool {
	unkept, err := h.findUnkept(ctx, end, dids)
	if err != nil {
		return h.warnUnchecked(err)
	}
	if len(unkept) == 0 {
		return false
	}

	files := describeFiles(unkept[0], uint64(len(unkept)))
	if len(unkept) == maxLastCopies {
		files = fmt.Sprintf("%s and at least %d more files", describeFiles(unkept[0], 1), len(unkept)-1)
	}
	fmt.Fprintf(h.Err, "no original of %s remains, and no other rule applies, so movers may delete the last copies\n", files)
	return true
}

func (h Host) findUnkept(ctx context.Context, end *ruleEnd, dids []client.DIDName) (unkept []string, _ error) {
	named, err := locations.Named(h.API)
	if err != nil {
		return nil, err
	}
	folders, err := h.surveyCataloguedFolders(ctx)
	if err != nil {
		return nil, err
	}

	trashes := trashSurvey{Plan: h.newPlan(), asked: map[string]bool{}}
	var doubtful []client.Replicas
	for f, err := range h.listWithKeepers(ctx, dids) {
		switch {
		case err != nil:
			return nil, err
		case len(unkept) == maxLastCopies, len(unkept)+len(doubtful) == 0 && end.leavesSibling(&f):
			return unkept, nil
		}

		isProtected, err := trashes.protect(ctx, &f, folders)
		switch {
		case err != nil:
			return nil, err
		case isProtected, folders.hasOriginal(&f, named):
		case !end.leavesRule(&f) && !end.leavesOriginal(&f) && !end.leavesLastCopy(&f):
			doubtful = append(doubtful, f)
		}
		if len(doubtful) == Batch {
			if unkept, err = folders.appendImpermanent(ctx, unkept, doubtful); err != nil {
				return nil, err
			}
			doubtful = nil
		}
	}
	return folders.appendImpermanent(ctx, unkept, doubtful)
}

// trashSurvey asks once for each RSE how its trash treats last copies.
type trashSurvey struct {
	*Plan
	asked map[string]bool
}

// protect reports whether a file has a good copy at an RSE that keeps last copies, or no copy that movers may destroy. An
// original is left to hasOriginal, because its owner can remove it without a mover.
func (s trashSurvey) protect(ctx context.Context, f *client.Replicas, folders *Plan) (bool, error) {
	isExposed := false
	for rse := range f.States {
		if folders.IsInPlace(rse) {
			continue
		}

		if !s.asked[rse] {
			s.asked[rse] = true
			if err := s.surveyTrash(ctx, rse); err != nil {
				return false, err
			}
		}
		switch {
		case !s.keepsLastCopies[rse]:
			isExposed = true
		case f.Verdicts[rse] == client.VerdictGood:
			return true, nil
		}
	}
	return !isExposed, nil
}

func (h Host) listWithKeepers(ctx context.Context, dids []client.DIDName) iter.Seq2[client.Replicas, error] {
	return func(yield func(client.Replicas, error) bool) {
		for some := range slices.Chunk(dids, Batch) {
			query := client.ReplicaQuery{DIDs: some, Domain: "all", AllStates: true, IgnoreAvailability: true, Verdicts: true, OnlyOwn: true}
			for f, err := range locations.ListWithKeepers(ctx, h.API, query) {
				if !yield(f, err) {
					return
				}
			}
		}
	}
}

// appendImpermanent appends the names of the files that have no good replica which stays without a rule, up to
// maxLastCopies. It leaves originals to hasOriginal and leavesOriginal, which are stricter.
func (p *Plan) appendImpermanent(ctx context.Context, names []string, files []client.Replicas) ([]string, error) {
	if len(files) == 0 {
		return names, nil
	}
	dids := make([]client.DIDName, len(files))
	for i := range files {
		dids[i] = NameOf(&files[i])
	}
	held, err := locations.Replicas(ctx, p.API, dids)
	if err != nil {
		return nil, err
	}
	for i, f := range files {
		name, stays := f.Scope+":"+f.Name, false
		for rse, r := range held[dids[i]] {
			isOriginal := p.IsInPlace(rse) || f.Keepers.Originals[rse] != ""
			stays = stays || r.Stays() && f.Verdicts[rse] == client.VerdictGood && !isOriginal
		}
		if !stays && len(names) < maxLastCopies && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, nil
}

// surveyCataloguedFolders returns a Plan without files, which knows the RSEs that hold originals.
func (h Host) surveyCataloguedFolders(ctx context.Context) (*Plan, error) {
	p := h.newPlan()
	for rse, err := range h.API.ListRSEs(ctx, locations.InPlace) {
		if errors.Is(err, client.ErrInvalid) { // the expression matches no RSE
			return p, nil
		} else if err != nil {
			return nil, err
		}
		p.copies[rse.RSE] = []client.DIDName{}
	}
	return p, p.surveyRSEs(ctx)
}

// keepsOn reports whether a rule takes the place of the ending ones for a file: it lasts, and keeps a good copy. It must
// be trusted or belong to the account of an ending rule, because another account could end its rule unnoticed.
func (e *ruleEnd) keepsOn(f *client.Replicas, rule *client.KeepingRule) bool {
	if _, ends := e.rules[rule.ID]; ends || !rule.Lasts() {
		return false
	}
	trusted := rule.Trusted
	for _, ending := range e.rules {
		trusted = trusted || ending.Account == rule.Account
	}
	return trusted && slices.ContainsFunc(rule.RSEs, func(rse string) bool { return f.Verdicts[rse] == client.VerdictGood })
}

func (e *ruleEnd) leavesRule(f *client.Replicas) bool {
	return slices.ContainsFunc(f.Keepers.Rules, func(rule client.KeepingRule) bool { return e.keepsOn(f, &rule) })
}

// leavesSibling reports whether a rule that takes over one file takes over all of them, so that none need be examined.
func (e *ruleEnd) leavesSibling(f *client.Replicas) bool {
	return slices.ContainsFunc(f.Keepers.Rules, func(rule client.KeepingRule) bool { return e.siblings[rule.ID] && e.keepsOn(f, &rule) })
}

// leavesOriginal reports whether an application has a good original of a file that no ending rule purges.
func (e *ruleEnd) leavesOriginal(f *client.Replicas) bool {
	for rse := range f.Keepers.Originals {
		purges := func(rule client.KeepingRule) bool {
			return e.rules[rule.ID].PurgeReplicas && slices.Contains(rule.RSEs, rse)
		}
		if f.Verdicts[rse] == client.VerdictGood && !slices.ContainsFunc(f.Keepers.Rules, purges) {
			return true
		}
	}
	return false
}

// leavesLastCopy reports whether a file outlives its rules, and no ending rule purges it.
func (e *ruleEnd) leavesLastCopy(f *client.Replicas) bool {
	purges := func(rule client.KeepingRule) bool { return e.rules[rule.ID].PurgeReplicas }
	return f.Keepers.OutlivesRules && !slices.ContainsFunc(f.Keepers.Rules, purges)
}
