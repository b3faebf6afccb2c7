package verifycmd

import (
	"cmp"
	"context"
	"hash/maphash"
	"iter"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// namesAtOnce is the maximum number of files whose replicas are looked up in one API request.
const namesAtOnce = 500

// listFiles yields the files to verify, each with the replicas that are to be read. It adds the replicas that will
// not be read to the verification's report.
func (r *run) listFiles(ctx context.Context) iter.Seq2[client.Replicas, error] {
	return func(yield func(client.Replicas, error) bool) {
		seed, seen := maphash.MakeSeed(), map[uint64]bool{}
		isNew := func(scope, name string) bool {
			key := maphash.Comparable(seed, client.DIDName{Scope: scope, Name: name})
			was := seen[key]
			seen[key] = true
			return !was
		}
		stuck, failed := r.findStuckRules(ctx)
		if failed != nil {
			yield(client.Replicas{}, failed)
			return
		}
		query := r.replicaQuery(r.did)
		query.Parents = len(stuck) > 0
		for file, err := range cli.Spool(locations.ListWithKeepers(ctx, r.api, query)) {
			if err == nil {
				r.separateStrangersRequests(&file)
				isNew(file.Scope, file.Name)
				file.RSEs = r.chooseCopies(ctx, &file)
				err = r.reportUnrequested(ctx, stuck, &file)
			}
			if !yield(file, err) {
				return
			}
		}
		if err := r.reportUnlisted(ctx, isNew); err != nil {
			yield(client.Replicas{}, err)
		}
	}
}

// replicaQuery asks for the replicas of DIDs in all states, at the RSEs of --rses.
func (r *run) replicaQuery(dids ...client.DIDName) client.ReplicaQuery {
	return client.ReplicaQuery{
		DIDs: dids, RSEs: r.expression, Schemes: append(storage.Schemes[:], "file"), Domain: "all",
		AllStates: true, IgnoreAvailability: true, Versions: true, Verdicts: true, OnlyOwn: true,
	}
}

// reportUnlisted adds the files that have no replica at all to the verification's report. They need a separate
// lookup, because the replica list of a dataset omits them.
func (r *run) reportUnlisted(ctx context.Context, isNew func(scope, name string) bool) error {
	if r.isFile || r.expression != "" {
		return nil
	}
	var names []client.DIDName
	for f, err := range r.api.ListFiles(ctx, r.did) {
		if err != nil {
			return err
		}
		if isNew(f.Scope, f.Name) {
			names = append(names, client.DIDName{Scope: f.Scope, Name: f.Name})
		}
	}
	for some := range slices.Chunk(names, namesAtOnce) {
		query := r.replicaQuery(some...)
		query.OnlyOwn, query.Schemes = false, nil
		for file, err := range r.api.ListReplicas(ctx, query) {
			if err != nil {
				return err
			}
			did := client.DIDName{Scope: file.Scope, Name: file.Name}
			if r.listed++; len(file.States) == 0 && len(file.PFNs) == 0 {
				r.addFinding(did, "", mover.Missing, noCopy)
			} else {
				r.addFinding(did, "", mover.Unreadable, "it is only within an archive, or was added during this run")
			}
		}
	}
	return nil
}

const noCopy = "the catalogue has no copy of it"

// separateClaims adds to r.claims the copies of a file that an untrusted account has registered and no mover has
// read. It returns the states of the other copies.
func (r *run) separateClaims(did client.DIDName, file *client.Replicas) (states []string) {
	for rse, state := range file.States {
		if file.Verdicts[rse] == client.VerdictUnvouched {
			r.claims.Store(copyAt{did, rse}, true)
		} else {
			states = append(states, state)
		}
	}
	return states
}

// chooseCopies returns the PFNs, by RSE, of those replicas of a file that should be readable and so can be
// verified. It adds the file's other replicas to the verification's report.
func (r *run) chooseCopies(ctx context.Context, file *client.Replicas) map[string][]string {
	did, pfns := client.DIDName{Scope: file.Scope, Name: file.Name}, map[string][]string{}
	maps.DeleteFunc(file.States, func(_, state string) bool { return state == "BEING_DELETED" })
	states := r.separateClaims(did, file)
	if len(file.States) == 0 && r.expression != "" {
		return nil
	}
	if r.listed++; len(states) == 0 && r.expression == "" {
		r.addFinding(did, "", mover.Missing, noCopy)
	}
	if file.Adler32 == "" && file.MD5 == "" && file.SHA256 == "" {
		r.withoutChecksum++
	}
	// A rule also sets the copies of a lost file to COPYING, although no mover can make them.
	lost := slices.Contains(states, "COPYING") && !slices.Contains(states, "AVAILABLE") && locations.IsLost(ctx, r.api, did)
	for _, rse := range slices.Sorted(maps.Keys(file.States)) {
		switch state := file.States[rse]; {
		case state == "COPYING" && lost:
			r.addFinding(did, rse, mover.Missing, "the file has no good copy")
		case r.away[rse] != nil:
			r.addFinding(did, rse, mover.Away, r.away[rse].Error())
		case state == "COPYING":
			r.addFinding(did, rse, notCopied, "")
		case state == "BAD":
			r.addFinding(did, rse, mover.Damaged, "it was declared bad")
		case state == "UNAVAILABLE":
			r.addFinding(did, rse, mover.Missing, "the catalogue says that it is unavailable")
		case state != "AVAILABLE":
			r.addFinding(did, rse, mover.Unreadable, "its state is "+state)
		case r.closed[rse]:
			r.addFinding(did, rse, mover.Unreadable, "the RSE is closed for reading")
		default:
			pfns[rse] = slices.SortedStableFunc(slices.Values(file.RSEs[rse]), func(a, b string) int {
				return cmp.Compare(file.PFNs[a].Priority, file.PFNs[b].Priority)
			})
		}
	}
	return pfns
}
