package trashcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// A rollback that is killed leaves its files withdrawn, with some or all copies in the trash. An administrator's plain
// restore undoes that. A file may not have a trash entry yet, so the command also looks in the catalogue.

// findWithdrawn returns the withdrawn files that the names and patterns of a plain restore select, if the account may
// make them available. --rse, --by and --rule describe entries, so with them it returns none.
func (c *restoreCmd) findWithdrawn(ctx context.Context, api *client.Client) (files []client.DIDName, _ error) {
	s := &c.Selection
	if c.Replace || len(s.Files) == 0 || s.RSE != "" || s.By != "" || s.Rule != "" {
		return nil, nil
	}

	me, err := api.LogIn(ctx)
	if err != nil {
		return nil, err
	}
	isAdmin, err := api.IsAdmin(ctx, me.Account)
	if err != nil {
		return nil, err
	}
	if !isAdmin {
		return nil, nil
	}

	seen := map[client.DIDName]bool{}
	for _, text := range s.Files {
		t, err := parseTarget(text)
		if err != nil {
			return nil, err
		}
		matching, err := t.listWithdrawn(ctx, api)
		if err != nil {
			return nil, err
		}
		for _, file := range matching {
			if !seen[file] {
				seen[file] = true
				files = append(files, file)
			}
		}
	}
	return files, nil
}

// listWithdrawn returns the withdrawn files that have the target's name or prefix.
func (t *target) listWithdrawn(ctx context.Context, api *client.Client) (files []client.DIDName, _ error) {
	if t.id != 0 {
		return nil, nil
	}
	if !t.isPrefix {
		file := client.DIDName{Scope: t.scope, Name: t.name}
		withdrawn, err := locations.HasAvailability(ctx, api, file, "WITHDRAWN")
		if withdrawn {
			files = append(files, file)
		}
		return files, err
	}

	search := client.DIDSearch{Scope: t.scope, Name: t.name + "*", Type: "file", Conditions: map[string]string{"availability": "WITHDRAWN"}}
	for d, err := range api.SearchDIDs(ctx, search) {
		if errors.Is(err, client.ErrNotFound) { // the list of entries reports an unknown scope
			break
		}
		if err != nil {
			return nil, err
		}
		if t.matches(&client.TrashEntry{Scope: t.scope, Name: d.Name}) {
			files = append(files, client.DIDName{Scope: t.scope, Name: d.Name})
		}
	}
	return files, nil
}

// undoWithdrawals requests the restores that withdrawn files need, and makes the files available. It returns the entries
// of all other files. A file of which the user has chosen an entry by its id counts as another file.
func (c *restoreCmd) undoWithdrawals(
	ctx context.Context, r *localcopies.Restore, found []client.TrashEntry, withdrawn []client.DIDName,
) (others []client.TrashEntry, _ error) {
	chosen := map[client.DIDName]bool{}
	for _, e := range found {
		chosen[nameOf(&e)] = chosen[nameOf(&e)] || c.Selection.namesID(&e)
	}
	withdrawn = slices.DeleteFunc(slices.Clone(withdrawn), func(file client.DIDName) bool { return chosen[file] })
	if len(withdrawn) == 0 {
		return found, nil
	}

	host, err := c.newHost(r)
	if err != nil {
		return nil, err
	}
	located, err := host.Locate(ctx, withdrawn)
	if err != nil {
		return nil, err
	}
	if err := host.CancelUnbegunDeletions(ctx, located.Files); err != nil {
		return nil, err
	}

	// The restores come first, because rules ask for the missing copies as soon as a file is available.
	missing, others := findMissingCopies(found, located.Files)
	if missing, err = dropSpareEntries(ctx, host.API, r.Err, missing, located.Files); err != nil {
		return nil, err
	}
	if err := r.Request(ctx, localcopies.LatestEntries(missing, c.Selection.namesID)); err != nil {
		return nil, err
	}
	refused, err := host.MakeAvailable(ctx, located.Files)
	if err != nil {
		return nil, err
	}

	reportAvailability(r, located.Files, missing, refused)
	return others, nil
}

// findMissingCopies returns the entries that have the content of one of the withdrawn files, for an RSE that lacks it.
// others are the entries of all other files.
func findMissingCopies(found []client.TrashEntry, withdrawn []client.Replicas) (missing, others []client.TrashEntry) {
	files := map[client.DIDName]*client.Replicas{}
	for i := range withdrawn {
		files[removal.NameOf(&withdrawn[i])] = &withdrawn[i]
	}

	for _, e := range found {
		switch f := files[nameOf(&e)]; {
		case f == nil:
			others = append(others, e)
		case removal.HasPresentContent(&e, f) && f.States[e.RSE] != "AVAILABLE":
			missing = append(missing, e)
		}
	}
	return missing, others
}

// dropSpareEntries drops the entries that the trash does not hold, if their file has a held entry or a good copy. Somebody
// may have deleted such a copy on purpose, and its RSE may have no mover any more.
func dropSpareEntries(
	ctx context.Context, api *client.Client, notes io.Writer, missing []client.TrashEntry, files []client.Replicas,
) ([]client.TrashEntry, error) {
	if !slices.ContainsFunc(missing, func(e client.TrashEntry) bool { return !e.Withdrawn }) {
		return missing, nil
	}
	isSafe, err := findFilesWithGoodCopy(ctx, api, files)
	if err != nil {
		return nil, err
	}
	for _, e := range missing {
		isSafe[nameOf(&e)] = isSafe[nameOf(&e)] || e.Withdrawn
	}

	var needed []client.TrashEntry
	for _, e := range missing {
		if e.Withdrawn || !isSafe[nameOf(&e)] {
			needed = append(needed, e)
			continue
		}
		fmt.Fprintf(notes, "entry %d stays in the trash, because %s has another copy: give its id to restore it too\n", e.ID, shell.Quote(e.Scope+":"+e.Name))
	}
	return needed, nil
}

// findFilesWithGoodCopy does not count a copy in a catalogued folder, which may be the edit that the withdrawal was for.
func findFilesWithGoodCopy(ctx context.Context, api *client.Client, files []client.Replicas) (map[client.DIDName]bool, error) {
	isFolder := map[string]bool{}
	for rse, err := range api.ListRSEs(ctx, locations.InPlace) {
		if errors.Is(err, client.ErrInvalid) { // the expression matches no RSE
			break
		}
		if err != nil {
			return nil, err
		}
		isFolder[rse.RSE] = true
	}

	found := map[client.DIDName]bool{}
	for _, f := range files {
		for rse, verdict := range f.Verdicts {
			if verdict == client.VerdictGood && !isFolder[rse] {
				found[removal.NameOf(&f)] = true
			}
		}
	}
	return found, nil
}

// reportAvailability says which files are available again. The catalogue's refusal of a file is no failure if one of
// its missing copies is held, because the restore of that copy makes the file available.
func reportAvailability(r *localcopies.Restore, files []client.Replicas, missing []client.TrashEntry, refused map[client.DIDName]error) {
	isHeld := map[client.DIDName]bool{}
	for _, e := range missing {
		isHeld[nameOf(&e)] = isHeld[nameOf(&e)] || e.Withdrawn
	}

	for _, f := range files {
		name, text := removal.NameOf(&f), shell.Quote(f.Scope+":"+f.Name)
		switch {
		case refused[name] == nil:
			fmt.Fprintf(r.Err, "%s was withdrawn by a command that has not finished, and is available again\n", text)
		case !isHeld[name]:
			r.ReportFileFailure(text, refused[name])
		}
	}
}

// preferPending leaves a rollback to finish if its file has left the catalogue, and its restore was already accepted. The
// two contents would otherwise race for the name. It adds the ids of those restores to the selection, and drops the
// file's other entries.
func (c *restoreCmd) preferPending(found []client.TrashEntry) []client.TrashEntry {
	isHeld, isPending := map[client.DIDName]bool{}, map[client.DIDName]bool{}
	for _, e := range found {
		isHeld[nameOf(&e)] = isHeld[nameOf(&e)] || e.Withdrawn
	}
	for _, e := range found {
		if isHeld[nameOf(&e)] && e.Replica && !e.Withdrawn && e.State == client.TrashRestoring {
			isPending[nameOf(&e)] = true
			c.Selection.Files = append(c.Selection.Files, fmt.Sprint(e.ID))
		}
	}
	return slices.DeleteFunc(found, func(e client.TrashEntry) bool { return isPending[nameOf(&e)] && !c.Selection.namesID(&e) })
}
