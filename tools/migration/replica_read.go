package migration

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// replica holds the path and state of a file at an RSE.
type replica struct {
	// path is "" if the server does not report it.
	state, path string
	// detailed is set if the server reports whether a rule locks the replica (locked), and from when it may be
	// deleted (its tombstone). Rucio's API reports neither.
	detailed, locked bool
	// tombstone is the time from which the replica may be deleted, or "" for never.
	tombstone string
	// distrusted is set if the catalogue that was read is a Dapple cluster, and it reports that it does not count
	// this replica as a good copy of the file.
	distrusted bool
	// outlives is the time until which Dapple keeps the replica even after its rules end. It is zero for a replica that
	// ends with its rules.
	outlives time.Time
	// last is set if the source catalogue keeps the replica despite its tombstone, because it is the file's last
	// copy. It is set only in a migration from Dapple to Rucio.
	last bool
}

// obsoleteTombstone marks a replica for deletion at once, even if its RSE does not need the space.
const obsoleteTombstone = "1970-01-01T00:00:00.000000"

// isDoomed reports whether the replica is being deleted, or is marked for deletion at once.
func (r replica) isDoomed() bool {
	return r.state == stateBeingDeleted || r.tombstone == obsoleteTombstone
}

// isStored reports whether the stored file exists and is good.
func (r replica) isStored() bool { return r.state == stateAvailable || r.state == stateTemporary }

// staysWithoutRule reports whether the source keeps a replica forever, even if all its rules end.
func (r replica) staysWithoutRule() bool {
	return !r.locked && r.tombstone == "" || r.outlives.Equal(never)
}

// keptUntil returns the time until which the source keeps a stored replica even without a rule: its tombstone
// (earliest deletion time) if that is in the future, or else the time until which Dapple keeps it after its rules
// end. It returns the zero time if there is no such time.
func (r replica) keptUntil() time.Time {
	switch {
	case !r.isStored():
		return time.Time{}
	case r.tombstone != "" && !hasEnded(r.tombstone):
		return parseTime(r.tombstone)
	}
	return r.outlives
}

// replicaID identifies a replica by its file and RSE.
type replicaID struct {
	file client.DIDName
	rse  string
}

func (s replicaID) String() string { return nameOf(s.file) + " at " + s.rse }

// replicasByFile holds replicas by file name, and then by RSE.
type replicasByFile map[string]map[string]replica

// readReplicas reads the replicas of files of one scope in all states.
func (r *run) readReplicas(ctx context.Context, api *client.Client, files []client.DIDName) (replicasByFile, error) {
	all, err := r.fetchReplicas(ctx, api, files)
	if api == r.source {
		r.annotateReplicas(files, all)
	}
	return all, err
}

func (r *run) fetchReplicas(ctx context.Context, api *client.Client, files []client.DIDName) (replicasByFile, error) {
	rucio, rses := r.origin.isRucioAPI(), r.owners.storages
	if api != r.source {
		rucio = r.system.rucio
		if r.guard != nil {
			rses = r.guard.rses
		}
	}
	if !rucio {
		return readDetails(ctx, api, files)
	}
	all := replicasByFile{}
	for _, domain := range []string{"", "lan"} { // some RSEs, such as tapes, have PFNs only for the LAN
		var err error
		if files, err = all.addFromListing(ctx, api, rses, files, domain); err != nil || len(files) == 0 {
			return all, err
		}
	}
	return all, nil
}

// addFromListing adds the replicas that a server lists for a network domain ("lan", or "" for the default), with
// paths taken from their PFNs. It returns the files that still lack a path.
func (all replicasByFile) addFromListing(ctx context.Context, api *client.Client, rses storages, files []client.DIDName, domain string) (rest []client.DIDName, err error) {
	query := client.ReplicaQuery{DIDs: files, AllStates: true, IgnoreAvailability: true, OnlyOwn: true, Domain: domain}
	for file, err := range api.ListReplicas(ctx, query) {
		if err != nil {
			return nil, err
		}
		replicas, lacks := map[string]replica{}, false
		for rse, state := range file.States {
			one := replica{state: state, path: all[file.Name][rse].path}
			if pfns := file.RSEs[rse]; len(pfns) > 0 && one.path == "" {
				one.path = rses[rse].pathOf(slices.Min(pfns))
			}
			replicas[rse], lacks = one, lacks || one.path == "" && len(rses[rse].folders) > 0
		}
		if all[file.Name] = replicas; lacks {
			rest = append(rest, client.DIDName{Scope: file.Scope, Name: file.Name})
		}
	}
	return rest, nil
}

// readDetails reads replicas with their locks and tombstones from a Dapple cluster or from Rucio's SQL database.
func readDetails(ctx context.Context, api *client.Client, files []client.DIDName) (replicasByFile, error) {
	type line struct {
		Name, Type string
		Replicas   []struct {
			RSE, State, Path, Tombstone, Returns string
			Locked, Borrowed                     bool
			Good                                 *bool // whether the replica counts as a good copy; nil if read from Rucio's database
		}
	}
	all := replicasByFile{}
	for file, err := range client.Lines[line](ctx, api, []string{"replicas", "exists"}, nil, map[string]any{"dids": files, "details": true}) {
		switch {
		case err != nil:
			return nil, err
		case file.Type != typeFile:
			continue
		case file.Replicas == nil: // a file without replicas has an empty list
			return nil, fmt.Errorf("the server does not tell which replicas it keeps: %w", client.ErrNeedsUpgrade)
		}
		all[file.Name] = map[string]replica{}
		for _, d := range file.Replicas {
			one := replica{state: d.State, path: cleanPath(d.Path), detailed: true, locked: d.Locked, distrusted: d.Good != nil && !*d.Good}
			if d.Borrowed && !hasEnded(d.Returns) {
				one.outlives = endOf(d.Returns)
			}
			switch {
			// For a replica that is being deleted, d.Tombstone is the end of the mover's lease on the deletion job,
			// not the earliest deletion time. Use the tombstone that means "delete at once" instead.
			case d.State == stateBeingDeleted:
				one.tombstone = obsoleteTombstone
			case !d.Locked: // a locked replica is not deleted whatever its tombstone says, so omit the tombstone
				one.tombstone = d.Tombstone
			}
			all[file.Name][d.RSE] = one
		}
	}
	return all, nil
}
