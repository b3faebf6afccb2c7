package undocmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
)

// deletionUndo undoes the deletion of datasets and containers: it restores the collections, cancels the deletion of
// their replicas, and selects their files in the trash.
type deletionUndo struct {
	// missingRules are the rules that were deleted with the collections, and have not been added again.
	missingRules []client.Rule

	api         *client.Client
	collections []client.DIDName
	// rules are all rules that were deleted with the collections.
	rules []client.Rule
	// absent holds the files that the datasets had when they were deleted, and that neither have a
	// replica nor are being restored.
	absent map[client.DIDName]bool
	// unfinished is the reason why the deletion of some replicas could not be undone, or nil.
	unfinished error
}

// prepareUndo reads which files the deleted collections had. It changes nothing.
func prepareUndo(ctx context.Context, api *client.Client, collections []client.DIDName) (*deletionUndo, error) {
	d := &deletionUndo{api: api, collections: collections, absent: map[client.DIDName]bool{}}
	for _, c := range collections {
		for child, err := range client.Lines[client.Child](ctx, api, []string{"dids", c.Scope, c.Name, "dids", "history"}, nil, nil) {
			if err != nil {
				return nil, err
			}
			if child.Type == "FILE" {
				d.absent[client.DIDName{Scope: child.Scope, Name: child.Name}] = true
			}
		}
	}
	return d, nil
}

// restoreCollections restores the collections atomically. If resume is set, and an earlier attempt has restored the
// collections but not their rules, it continues that attempt instead of failing.
func (d *deletionUndo) restoreCollections(ctx context.Context, resume bool) error {
	refusal := d.api.Resurrect(ctx, d.collections)
	if refusal != nil && (!resume || !errors.Is(refusal, client.ErrNotFound)) {
		return refusal
	}
	for _, c := range d.collections {
		before := len(d.rules)
		if err := d.readRules(ctx, c); err != nil || refusal != nil && len(d.rules) == before {
			return cmp.Or(refusal, err)
		}
	}
	return nil
}

// readRules records the rules that were deleted with a collection. It waits until they have released all their
// replicas, because a replica gets its tombstone only then.
func (d *deletionUndo) readRules(ctx context.Context, c client.DIDName) error {
	for {
		ended, err := client.Collect(client.Lines[client.Rule](ctx, d.api, []string{"dids", c.Scope, c.Name, "rules"}, url.Values{"ended": {"true"}}, nil))
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(ended, func(r client.Rule) bool { return r.LocksOK+r.LocksReplicating+r.LocksStuck > 0 }) {
			return d.addRules(ctx, c, ended)
		}
		if err := timing.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// addRules records the ended rules of a collection, and which of them no current rule replaces.
func (d *deletionUndo) addRules(ctx context.Context, c client.DIDName, ended []client.Rule) error {
	current, err := client.Collect(d.api.RulesOf(ctx, c))
	if err != nil {
		return err
	}

	d.rules = append(d.rules, ended...)
	for _, r := range ended {
		if !slices.ContainsFunc(current, func(other client.Rule) bool {
			return other.Account == r.Account && other.Copies == r.Copies && other.RSEExpression == r.RSEExpression
		}) {
			d.missingRules = append(d.missingRules, r)
		}
	}
	return nil
}

// shortfall returns an error if the deletion of the collections was only partly undone, for example because some
// files are not in the trash or could not be restored from it.
func (d *deletionUndo) shortfall(restore *localcopies.Restore) error {
	switch {
	case restore.Failed > 0:
		return restore.Failure()
	case d.unfinished != nil || len(d.absent) == 0:
		return d.unfinished
	}
	return errLacking(d.absent)
}

// errLacking returns the error for files that a restore cannot bring back.
func errLacking(files map[client.DIDName]bool) error {
	var names []string
	for file := range files {
		names = append(names, file.Scope+":"+file.Name)
	}
	return fmt.Errorf("the restore lacks %d of the files, which are not in the trash; the first is %s",
		len(names), filetree.Printable(slices.Min(names)))
}
