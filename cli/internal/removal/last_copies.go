package removal

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
)

// maxLastCopies is the number of files at which a warning stops counting. Each of these files costs a request.
const maxLastCopies = 1000

// WarnOfLeaving prints a warning if the rules of the collections, and of those above them, keep the last copies of
// files in dids. Call it before these DIDs leave the collections, or before the collections are deleted. It reports
// whether it has warned.
func (h Host) WarnOfLeaving(ctx context.Context, collections, dids []client.DIDName) bool {
	ancestry, ending := locations.NewAncestry(h.API), map[string]string{}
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
				ending[rule.ID] = rule.Account
			}
		}
	}
	return len(ending) > 0 && h.warnOfUnkept(ctx, ending, dids)
}

// WarnOfRuleEnd prints a warning if a rule keeps the last copies of files.
func (h Host) WarnOfRuleEnd(ctx context.Context, id string) {
	if rule, err := h.API.GetRule(ctx, id); err != nil {
		h.warnUnchecked(err)
	} else {
		h.warnOfUnkept(ctx, map[string]string{rule.ID: rule.Account}, []client.DIDName{{Scope: rule.Scope, Name: rule.Name}})
	}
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

// warnOfUnkept warns of the files in dids that have no original, and that no rule keeps apart from the ending ones.
func (h Host) warnOfUnkept(ctx context.Context, ending map[string]string, dids []client.DIDName) bool {
	k := keepers{api: h.API, ending: ending, collections: map[string]bool{}}
	unkept, err := h.findUnkept(ctx, &k, dids)
	if err != nil {
		return h.warnUnchecked(err)
	}
	if len(unkept) == 0 {
		return false
	}
	files := filetree.Printable(locations.Quote(unkept[0]))
	if len(unkept) == maxLastCopies {
		files = fmt.Sprintf("%s and at least %d more files", files, len(unkept)-1)
	} else if len(unkept) > 1 {
		files = fmt.Sprintf("%s and %d more", files, len(unkept)-1)
	}
	fmt.Fprintf(h.Err, "no original of %s remains, and no other rule applies, so movers may delete the last copies\n", files)
	return true
}

func (h Host) findUnkept(ctx context.Context, k *keepers, dids []client.DIDName) (unkept []string, _ error) {
	named, err := locations.Named(h.API)
	if err != nil {
		return nil, err
	}
	folders, err := h.surveyCataloguedFolders(ctx)
	if err != nil {
		return nil, err
	}
	for some := range slices.Chunk(dids, Batch) {
		query := client.ReplicaQuery{DIDs: some, Domain: "all", AllStates: true, IgnoreAvailability: true, Verdicts: true, Parents: true, OnlyOwn: true}
		for f, err := range h.API.ListReplicas(ctx, query) {
			if err != nil {
				return nil, err
			}
			if len(f.States) == 0 || folders.hasOriginal(&f, named) {
				continue
			}
			kept, err := k.keepFile(ctx, &f)
			if err != nil {
				return nil, err
			}
			if name := f.Scope + ":" + f.Name; !kept && !slices.Contains(unkept, name) {
				if unkept = append(unkept, name); len(unkept) == maxLastCopies {
					return unkept, nil
				}
			}
		}
	}
	return unkept, nil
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

// keepers finds out whether a rule still keeps a file once some rules no longer apply to it.
type keepers struct {
	api *client.Client
	// ending has the accounts of the rules that will no longer apply, by the rules' ids.
	ending map[string]string
	// collections caches the result of hasLastingRule, by SCOPE:NAME.
	collections map[string]bool
}

func (k *keepers) keepFile(ctx context.Context, f *client.Replicas) (_ bool, err error) {
	for _, parent := range f.Parents {
		keeps, known := k.collections[parent]
		if !known {
			scope, name, _ := strings.Cut(parent, ":")
			if keeps, err = k.hasLastingRule(ctx, client.DIDName{Scope: scope, Name: name}); err != nil {
				return false, err
			}
			k.collections[parent] = keeps
		}
		if keeps {
			return true, nil
		}
	}
	return k.hasLastingRule(ctx, NameOf(f))
}

// hasLastingRule reports whether a DID has a rule that stays and has all its copies. Neither may have an expiry time.
func (k *keepers) hasLastingRule(ctx context.Context, did client.DIDName) (bool, error) {
	rules, err := client.Collect(k.api.RulesOf(ctx, did))
	if err != nil || !slices.ContainsFunc(rules, k.isLasting) {
		return false, err
	}
	meta, err := k.api.Metadata(ctx, did)
	return meta["expired_at"] == nil, err
}

// isLasting reports whether a rule can take the place of the ending ones. Another account could end its rule unnoticed.
func (k *keepers) isLasting(r client.Rule) bool {
	trusted := r.Account == "root" || slices.Contains(slices.Collect(maps.Values(k.ending)), r.Account)
	return trusted && k.ending[r.ID] == "" && r.State == "OK" && r.ExpiresAt == nil
}
