package trashcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// replaceFiles restores files from the trash even if they have other content now, or if other files have their names.
// It replaces a file only if a checksum shows that its content differs from that of the trash entry.
func (c *restoreCmd) replaceFiles(ctx context.Context, r *localcopies.Restore, found []client.TrashEntry) error {
	host, err := c.newHost(r)
	if err != nil {
		return err
	}
	r.Web, r.Hosts, r.AtServers = host.Web, host.Hosts, true

	present, err := readPresentFiles(ctx, r.Client, found)
	if err != nil {
		return err
	}
	found = withoutRepeatedContent(found, c.Selection.namesID)
	entries := localcopies.LatestEntries(c.preferOtherContent(r, found, present), c.Selection.namesID)

	var successors []client.DIDName
	rses := map[string]bool{}
	for _, e := range entries {
		content, now := removal.TrashedContentOf(&e), present[nameOf(&e)]
		if content == (removal.Content{}) {
			continue
		}
		rses[e.RSE] = true
		if now.exists && content.DiffersFrom(now.Content) && !slices.Contains(successors, nameOf(&e)) {
			successors = append(successors, nameOf(&e))
		}
	}
	for rse := range rses {
		if err := locations.CheckNotAway(ctx, r.Client, rse, host.Servers); err != nil {
			return removal.Refusal("%v", err)
		}
	}

	plan, err := host.PrepareReplacement(ctx, successors)
	if err != nil {
		return err
	}
	if err := checkEarlierContentStays(ctx, plan, entries); err != nil {
		return err
	}
	return rollBack(ctx, plan, r, entries)
}

func nameOf(e *client.TrashEntry) client.DIDName { return client.DIDName{Scope: e.Scope, Name: e.Name} }

// presentFile is the content that a rollback is to displace. The file does not exist if an unfinished rollback has
// already moved all its copies to the trash.
type presentFile struct {
	removal.Content
	exists bool
}

// readPresentFiles returns the present content under the names of trashed replicas. It refuses a withdrawn file with
// advice, because it cannot tell how far the command that has withdrawn the file has got.
func readPresentFiles(ctx context.Context, api *client.Client, found []client.TrashEntry) (map[client.DIDName]presentFile, error) {
	present, asked := map[client.DIDName]presentFile{}, map[client.DIDName]bool{}
	for _, e := range slices.SortedFunc(slices.Values(found), func(a, b client.TrashEntry) int { return cmp.Compare(b.ID, a.ID) }) {
		name, trashed := nameOf(&e), removal.TrashedContentOf(&e)
		if trashed == (removal.Content{}) || asked[name] {
			continue
		}
		asked[name] = true

		withdrawn, err := locations.HasAvailability(ctx, api, name, "WITHDRAWN")
		if err != nil {
			return nil, err
		}
		if withdrawn {
			return nil, removal.Refusal("%s is withdrawn by a run that has not finished. %s", shell.Quote(localcopies.FileOf(&e)), recoveryAdvice)
		}

		switch now, err := api.GetDID(ctx, name); {
		case err == nil:
			present[name] = presentFile{removal.Content{Adler32: textOf(now.Adler32), MD5: textOf(now.MD5), SHA256: now.SHA256}, true}
		case !errors.Is(err, client.ErrNotFound):
			return nil, err
		case e.Withdrawn:
			present[name] = presentFile{trashed, false}
		}
	}
	return present, nil
}

func textOf(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// preferOtherContent keeps only the entries with other content than their file has, and those whose ids the user has
// given. If a file has no such entry, it keeps all of them, and warns.
func (c *restoreCmd) preferOtherContent(r *localcopies.Restore, found []client.TrashEntry, present map[client.DIDName]presentFile) []client.TrashEntry {
	isOther := func(e *client.TrashEntry) bool {
		return removal.TrashedContentOf(e).DiffersFrom(present[nameOf(e)].Content)
	}
	hasOther, unchanged := map[client.DIDName]bool{}, map[string]bool{}
	for i := range found {
		if isOther(&found[i]) {
			hasOther[nameOf(&found[i])] = true
		}
	}
	for name := range present {
		if !hasOther[name] {
			unchanged[name.Scope+":"+name.Name] = true
		}
	}
	for _, file := range slices.Sorted(maps.Keys(unchanged)) {
		fmt.Fprintf(r.Err, "warning: %s keeps its present content, because the selected entries have no other content\n", shell.Quote(file))
	}

	return slices.DeleteFunc(found, func(e client.TrashEntry) bool {
		return hasOther[nameOf(&e)] && !isOther(&e) && !c.Selection.namesID(&e)
	})
}

// recoveryAdvice is the advice for a file whose replacement has stopped halfway.
const recoveryAdvice = "To get a file back, run dapple trash restore --wait SCOPE:NAME. If the catalogue then has the old content and a folder the edit, " +
	"move the edited file away, put the old one there with dapple get, and run dapple add"

var errPending = errors.New("it stays in the trash, because a mover will still restore the earlier content")

// rollBack replaces the files of a plan by the content of entries. A file whose earlier content does not arrive gets its
// present content back, also after Ctrl-C, unless a restore is still pending: the two contents would then race for the name.
func rollBack(ctx context.Context, plan *removal.Plan, r *localcopies.Restore, entries []client.TrashEntry) error {
	reinstate := sync.OnceValue(func() error {
		if r.IsPending() {
			return errPending
		}
		lasting, cancel := plan.Outlast(ctx)
		defer cancel()
		return plan.Reinstate(lasting, func(present []client.TrashEntry) error {
			back := localcopies.Restore{Config: r.Config, AtServers: true}
			if err := restoreNow(lasting, &back, present); err != nil {
				return err
			}
			return back.First
		})
	})

	var failure error
	err := plan.RollBack(ctx, func(ctx context.Context) error {
		failure = restoreNow(ctx, r, entries)
		if r.IsPending() {
			return failure
		}
		_ = reinstate() // RollBack can finish the other files only if all files exist; the error is reported below
		return nil
	})

	unfinished := reinstate() // RollBack may have failed before the restore
	if unfinished != nil {
		fmt.Fprintln(r.Err, "the present content is not back:", unfinished)
	}
	failedMidway := err != nil && len(r.Accepted) > 0
	if unfinished != nil || failedMidway {
		fmt.Fprintln(r.Err, recoveryAdvice)
	}
	return cmp.Or(failure, err, unfinished)
}
