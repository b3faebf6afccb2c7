package undocmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
)

const (
	// filesAtOnce is the maximum number of files that one API request names while a deletion is undone.
	filesAtOnce = 1000
	// filesByName is the maximum number of files that are looked up in the trash with one request each.
	filesByName = 200
	// deletionTimeout is the time for which restoreFiles waits for movers that are deleting replicas.
	deletionTimeout = 30 * time.Second
	// pollInterval is the pause before the catalogue is asked again.
	pollInterval = time.Second / 2
)

// restoreFiles undoes the deletion of files. It cancels the pending deletion of replicas that movers have not
// deleted yet, and requests that the others are restored from the trash.
func (d *deletionUndo) restoreFiles(ctx context.Context, restore *localcopies.Restore) error {
	for i := range d.missingRules {
		if err := d.keepReplicas(ctx, &d.missingRules[i]); err != nil {
			return err
		}
	}
	if len(d.rules) == 0 && len(d.absent) == 0 {
		return nil
	}
	for files := range slices.Chunk(slices.Collect(maps.Keys(d.absent)), filesAtOnce) {
		for file, err := range d.api.Exists(ctx, files, "") {
			if err != nil {
				return err
			}
			if len(file.RSEs) > 0 {
				delete(d.absent, client.DIDName{Scope: file.Scope, Name: file.Name})
			}
		}
	}
	entries, err := d.selectEntries(ctx)
	if err != nil {
		return err
	}
	return restore.Request(ctx, entries)
}

// keepReplicas helps to undo the deletion of a rule: it removes the tombstones (marks that let movers delete a
// replica) that the deletion has set. If a mover has begun to delete a replica, that cannot be cancelled, so
// keepReplicas waits until the file is in the trash.
func (d *deletionUndo) keepReplicas(ctx context.Context, r *client.Rule) error {
	var end time.Time
	for {
		doomed, deleting, err := d.findTombstoned(ctx, r)
		if errors.Is(err, client.ErrNoRSE) || err == nil && len(doomed)+deleting == 0 {
			return nil
		}
		for some := range slices.Chunk(doomed, filesAtOnce) {
			if err == nil {
				err = d.api.Call(ctx, http.MethodPut, []string{"replicas", "tombstone"}, map[string]any{"replicas": some}, nil)
			}
		}
		if end.IsZero() { // start the timeout only now, because the first pass may take long
			end = time.Now().Add(deletionTimeout)
		}
		switch {
		case errors.Is(err, client.ErrDenied):
			d.unfinished = errors.New("only an administrator can cancel the deletion of the replicas: add the rules at once, or movers will delete them")
			return nil
		case err != nil && !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrConflict):
			// ErrNotFound and ErrConflict are tolerated: they mean that a mover or a rule has changed the
			// replica meanwhile.
			return err
		case time.Now().After(end):
			d.unfinished = fmt.Errorf("movers are still deleting %d replicas: run the command again with --wait when they have finished", len(doomed)+deleting)
			return nil
		case len(doomed) > 0 && err == nil: // recheck at once: a mover may have begun a deletion before its tombstone was removed
		default:
			if err := timing.Sleep(ctx, pollInterval); err != nil {
				return err
			}
		}
	}
}

// tombstoneRemoval is an item of the request that removes tombstones.
type tombstoneRemoval struct {
	client.DIDName
	RSE       string  `json:"rse"`
	Tombstone *string `json:"tombstone"`
}

// fileReplicas is a line of the response to POST /replicas/exists with details.
type fileReplicas struct {
	client.DIDName
	Replicas []struct {
		RSE, State string
		Tombstone  *string
	}
}

// findTombstoned examines the replicas of a rule's files at the rule's RSEs. It returns those that
// movers may delete, and counts those whose deletion has begun.
func (d *deletionUndo) findTombstoned(ctx context.Context, r *client.Rule) (doomed []tombstoneRemoval, deleting int, err error) {
	var files []client.DIDName
	for file, err := range d.api.ListFiles(ctx, client.DIDName{Scope: r.Scope, Name: r.Name}) {
		if err != nil {
			return nil, 0, err
		}
		files = append(files, client.DIDName{Scope: file.Scope, Name: file.Name})
	}
	for some := range slices.Chunk(files, filesAtOnce) {
		body := map[string]any{"dids": some, "rse_expression": r.RSEExpression, "details": true}
		for file, err := range client.Lines[fileReplicas](ctx, d.api, []string{"replicas", "exists"}, nil, body) {
			if err != nil {
				return nil, 0, err
			}
			for _, replica := range file.Replicas {
				if replica.State == "BEING_DELETED" {
					deleting++
				} else if replica.Tombstone != nil && (replica.State == "AVAILABLE" || replica.State == "TEMPORARY_UNAVAILABLE") {
					doomed = append(doomed, tombstoneRemoval{DIDName: file.DIDName, RSE: replica.RSE})
				}
			}
		}
	}
	return doomed, deleting, nil
}

// selectEntries returns the trash entries to restore when a deletion is undone: the replicas that the deleted rules
// had locked. For a file that has no replica left and no such entry, it returns the entries from the last rule that
// stopped locking the file. Older entries stay in the trash.
func (d *deletionUndo) selectEntries(ctx context.Context) (selected []client.TrashEntry, err error) {
	for _, r := range d.rules {
		entries, err := d.listRestorable(ctx, client.TrashQuery{RuleID: r.ID}, func(e *client.TrashEntry) bool { return e.Cause != "detached" })
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			selected = append(selected, e)
			delete(d.absent, client.DIDName{Scope: e.Scope, Name: e.Name})
		}
	}
	ofAbsent, err := d.listEntriesOf(ctx, d.absent)
	if err != nil {
		return nil, err
	}
	for file, entries := range ofAbsent {
		lastRule := entries[len(entries)-1].RuleID
		selected = append(selected, slices.DeleteFunc(entries, func(e client.TrashEntry) bool { return e.RuleID != lastRule })...)
		delete(d.absent, file)
	}
	slices.SortFunc(selected, func(a, b client.TrashEntry) int { return cmp.Compare(a.ID, b.ID) })
	return localcopies.LatestEntries(localcopies.WithoutEarlier(selected, isNone), isNone), nil
}

func isNone(*client.TrashEntry) bool { return false }

// trashQueriesFor returns queries that find the trash entries of files, each once. For many files, one list per scope is
// faster than a request for each.
func trashQueriesFor(files map[client.DIDName]bool) []client.TrashQuery {
	var queries []client.TrashQuery
	if len(files) <= filesByName {
		for file := range files {
			queries = append(queries, client.TrashQuery{Scope: file.Scope, Name: file.Name})
		}
		return queries
	}

	scopes := map[string]bool{}
	for file := range files {
		scopes[file.Scope] = true
	}
	for scope := range scopes {
		queries = append(queries, client.TrashQuery{Scope: scope})
	}
	return queries
}

// listEntriesOf returns the trash entries of each file that has any, the oldest first.
func (d *deletionUndo) listEntriesOf(ctx context.Context, files map[client.DIDName]bool) (map[client.DIDName][]client.TrashEntry, error) {
	found := map[client.DIDName][]client.TrashEntry{}
	for _, q := range trashQueriesFor(files) {
		entries, err := d.listRestorable(ctx, q, func(e *client.TrashEntry) bool { return files[client.DIDName{Scope: e.Scope, Name: e.Name}] })
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			file := client.DIDName{Scope: e.Scope, Name: e.Name}
			found[file] = append(found[file], e)
		}
	}
	return found, nil
}

// listRestorable returns the wanted trash entries of a query that were good replicas, the oldest first. It leaves out
// earlier content.
func (d *deletionUndo) listRestorable(ctx context.Context, q client.TrashQuery, isWanted func(*client.TrashEntry) bool) (entries []client.TrashEntry, err error) {
	for e, err := range d.api.ListTrash(ctx, q) {
		if err != nil {
			return nil, err
		}
		if e.Replica && e.Cause != "bad" && isWanted(&e) {
			entries = append(entries, e)
		}
	}
	return localcopies.WithoutEarlier(entries, isNone), nil
}
