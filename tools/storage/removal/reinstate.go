package removal

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// Reinstate undoes Withdraw for the files that have not got other content. It cancels the deletion of their remaining
// replicas, calls restore for the copies that have gone to the trash, and makes the files available again. It changes
// nothing if no file is withdrawn or gone. A file that fails does not stop the others.
func (p *Plan) Reinstate(ctx context.Context, restore func([]client.TrashEntry) error) (failures error) {
	now, err := p.listAgain(ctx)
	if err != nil {
		return err
	}
	var trashed []client.TrashEntry
	var kept []client.Replicas
	failed := map[client.DIDName]bool{}
	for _, was := range p.Files {
		f, exists := now[NameOf(&was)]
		if exists && ContentOf(&f).DiffersFrom(ContentOf(&was)) {
			continue
		}
		withdrawn, err := locations.HasAvailability(ctx, p.API, NameOf(&was), "WITHDRAWN")
		if err != nil {
			return errors.Join(failures, err)
		}
		if exists && !withdrawn {
			continue
		}

		entries, err := p.reinstateReplicas(ctx, &was, &f)
		trashed, kept = append(trashed, entries...), append(kept, was)
		failures, failed[NameOf(&was)] = errors.Join(failures, err), err != nil
	}

	if err := restore(trashed); err != nil {
		failures = errors.Join(failures, err)
		for _, e := range trashed {
			failed[client.DIDName{Scope: e.Scope, Name: e.Name}] = true
		}
	}
	refused, err := p.MakeAvailable(ctx, kept)
	if err != nil {
		return errors.Join(failures, err)
	}
	for _, f := range kept {
		name := shell.Quote(f.Scope + ":" + f.Name)
		if refusal := refused[NameOf(&f)]; refusal != nil {
			failures = errors.Join(failures, fmt.Errorf("%s: %w", name, refusal))
		} else if !failed[NameOf(&f)] {
			fmt.Fprintf(p.Err, "%s keeps its present content\n", name)
		}
	}
	return failures
}

// CancelUnbegunDeletions cancels those deletions of withdrawn files that a stopped command has leased, and that no mover has
// got on with. MakeAvailable cancels the deletions that were never leased.
func (h Host) CancelUnbegunDeletions(ctx context.Context, files []client.Replicas) error {
	for i := range files {
		f := &files[i]
		for rse, state := range f.States {
			if state != "BEING_DELETED" {
				continue
			}
			if err := h.cancelUnbegun(ctx, f, rse); err != nil {
				return err
			}
		}
	}
	return nil
}

// cancelUnbegun cancels the deletion of a replica if its lease has ended, and its stored file is known to be good and in
// place. A mover makes a trash entry before it moves the file, but an RSE without a trash gets no entries.
func (h Host) cancelUnbegun(ctx context.Context, f *client.Replicas, rse string) error {
	for e, err := range h.API.ListTrash(ctx, client.TrashQuery{Scope: f.Scope, Name: f.Name, RSEExpression: rse}) {
		if err != nil {
			return err
		}
		if e.Withdrawn {
			return nil
		}
	}
	if !h.liesInPlace(ctx, f, rse) {
		return nil
	}
	if err := h.stopDeleting(ctx, f, rse); !apicheck.IsRefusal(err, apicheck.NotDenied, apicheck.NotInvalid) {
		return err
	}
	return nil
}

// MakeAvailable ends the withdrawal of files, and returns the catalogue's refusals by file. A node accepts all files of a
// request or none, so after a refusal, MakeAvailable asks for each half separately.
func (h Host) MakeAvailable(ctx context.Context, files []client.Replicas) (map[client.DIDName]error, error) {
	refused := map[client.DIDName]error{}
	for batches := slices.Collect(slices.Chunk(files, Batch)); len(batches) > 0; batches = batches[1:] {
		some := batches[0]
		switch err := h.setAvailabilityOf(ctx, some, "AVAILABLE"); {
		case err == nil:
		case !apicheck.IsRefusal(err, apicheck.NotDenied, apicheck.NotInvalid):
			return nil, err
		case len(some) == 1:
			refused[NameOf(&some[0])] = err
		default:
			batches = append(batches, some[:len(some)/2], some[len(some)/2:])
		}
	}
	return refused, nil
}

// listAgain returns the present records of those of the plan's files that still exist.
func (p *Plan) listAgain(ctx context.Context) (map[client.DIDName]client.Replicas, error) {
	found := map[client.DIDName]client.Replicas{}
	for some := range slices.Chunk(p.Files, Batch) {
		query := client.ReplicaQuery{AllStates: true, IgnoreAvailability: true, Versions: true, OnlyOwn: true}
		for i := range some {
			query.DIDs = append(query.DIDs, NameOf(&some[i]))
		}
		for f, err := range p.API.ListReplicas(ctx, query) {
			if errors.Is(err, client.ErrNotFound) { // all these files are gone
				break
			}
			if err != nil {
				return nil, err
			}
			found[NameOf(&f)] = f
		}
	}
	return found, nil
}

// reinstateReplicas keeps the replicas of a file that had its content before Withdraw and still exist. It returns the trash
// entries of the others. was and now are the file's records from before and after Withdraw.
func (p *Plan) reinstateReplicas(ctx context.Context, was, now *client.Replicas) (trashed []client.TrashEntry, failures error) {
	latest := map[string]client.TrashEntry{}
	for e, err := range p.API.ListTrash(ctx, client.TrashQuery{Scope: was.Scope, Name: was.Name}) {
		if err != nil {
			return nil, err
		}
		if e.Replica && TrashedContentOf(&e).Equals(ContentOf(was)) && !e.EarlierContent && e.SupersededBy == "" {
			latest[e.RSE] = e
		}
	}
	for rse, state := range was.States {
		switch e, hasEntry := latest[rse]; {
		case state != "AVAILABLE" && state != "TEMPORARY_UNAVAILABLE":
		case now.States[rse] == "" && hasEntry:
			trashed = append(trashed, e)
		case now.States[rse] == "BEING_DELETED" && hasEntry: // a mover makes the entry first, so only without one is the file surely in place
			failures = errors.Join(failures, fmt.Errorf("%s:%s may be on its way to the trash at %s", was.Scope, was.Name, rse))
		case now.States[rse] != "":
			failures = errors.Join(failures, p.cancelDeletion(ctx, now, rse))
		}
	}
	return trashed, failures
}

// cancelDeletion removes the tombstone of a replica. The catalogue refuses while a mover holds the lease to delete it.
func (p *Plan) cancelDeletion(ctx context.Context, f *client.Replicas, rse string) error {
	if f.States[rse] == "BEING_DELETED" {
		if err := p.stopDeleting(ctx, f, rse); err != nil {
			return err
		}
	}
	body := map[string]any{"replicas": []map[string]any{{"rse": rse, "scope": f.Scope, "name": f.Name, "tombstone": nil}}}
	return whenUnlocked(func() error { return p.API.Call(ctx, http.MethodPut, []string{"replicas", "tombstone"}, body, nil) })
}

// stopDeleting sets a replica that is being deleted to AVAILABLE. Its tombstone stays.
func (h Host) stopDeleting(ctx context.Context, f *client.Replicas, rse string) error {
	available := client.NewState{Scope: f.Scope, Name: f.Name, State: string(command.StateAvailable), IfVersion: f.Versions[rse]}
	return h.API.UpdateStates(ctx, rse, []client.NewState{available})
}
