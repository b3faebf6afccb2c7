package removal

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

// Reinstate undoes Withdraw for the files that have not got other content. It cancels the deletion of their remaining
// replicas, calls restore for the copies that have gone to the trash, and makes the files available again. It changes
// nothing if no file is withdrawn or gone.
func (p *Plan) Reinstate(ctx context.Context, restore func([]client.TrashEntry) error) (failures error) {
	now, err := p.listAgain(ctx)
	if err != nil {
		return err
	}
	var trashed []client.TrashEntry
	kept := &Plan{Host: p.Host}
	for _, was := range p.Files {
		f, exists := now[NameOf(&was)]
		if exists && f.MD5 != was.MD5 {
			continue
		}
		if withdrawn, err := locations.HasAvailability(ctx, p.API, NameOf(&was), "WITHDRAWN"); err != nil {
			return err
		} else if exists && !withdrawn {
			continue
		}
		entries, err := p.reinstateReplicas(ctx, &was, &f)
		trashed, kept.Files, failures = append(trashed, entries...), append(kept.Files, was), errors.Join(failures, err)
	}
	if err := errors.Join(failures, restore(trashed), kept.setAvailability(ctx, "AVAILABLE")); err != nil {
		return err
	}
	for _, f := range kept.Files {
		fmt.Fprintf(p.Err, "%s keeps its present content\n", locations.Quote(f.Scope+":"+f.Name))
	}
	return nil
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
		if e.Replica && e.MD5 == was.MD5 && !e.EarlierContent && e.SupersededBy == "" {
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
		available := client.NewState{Scope: f.Scope, Name: f.Name, State: string(command.StateAvailable), IfVersion: f.Versions[rse]}
		if err := p.API.UpdateStates(ctx, rse, []client.NewState{available}); err != nil {
			return err
		}
	}
	body := map[string]any{"replicas": []map[string]any{{"rse": rse, "scope": f.Scope, "name": f.Name, "tombstone": nil}}}
	return whenUnlocked(func() error { return p.API.Call(ctx, http.MethodPut, []string{"replicas", "tombstone"}, body, nil) })
}
