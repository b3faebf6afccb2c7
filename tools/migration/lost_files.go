package migration

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

func isLost(file fields) bool { return file.text("availability") == "LOST" }

// hasNoCopy reports whether a file is marked as lost, and none of its replicas is on storage.
func hasNoCopy(file fields, replicas map[string]replica) bool {
	for _, one := range replicas {
		if one.isStored() {
			return false
		}
	}
	return isLost(file)
}

// isGivenUp reports whether a file is lost for good: none of its replicas is bad or being copied. Dapple reports a
// file as LOST earlier, during a grace period in which a bad replica may still prove to be good.
func isGivenUp(file fields, replicas map[string]replica) bool {
	for _, one := range replicas {
		if one.state == stateBad || one.state == stateCopying {
			return false
		}
	}
	return hasNoCopy(file, replicas)
}

// compareLost plans to add a file that the target lacks, and that is lost or has no replica at the source, so
// that its name stays taken. It returns why the file is left out, or "".
func (r *fileCopier) compareLost(b *fileBatch, file client.DIDName, from fields) (why string) {
	switch {
	case from.isTrue("constituent"):
		return "it exists only in an archive"
	case r.system.rucio || r.owners.parking == "":
		return "it is lost or has no replica, and the target cannot add such a file"
	case !isLost(from):
		r.noteInexact(kindFile, nameOf(file), "it has no replica, so it is LOST")
	}
	b.added[file.Name] = true
	b.pending[file.Name]++
	r.reportDifference(Difference{Kind: kindFile, Item: nameOf(file), Change: Add, Detail: "without a replica"})
	n := r.newFile(file, from)
	n.State = stateLetters[stateUnavailable]
	b.lost = append(b.lost, n)
	return ""
}

// addLost adds files without replicas. The API has no request for that, so it adds a replica, marks it bad and
// deletes it, which leaves the file LOST.
func (r *fileCopier) addLost(ctx context.Context, b *fileBatch) error {
	at, refused := r.owners.parking, map[string]bool{}
	refuse := func(f client.NewFile, err error) {
		refused[f.Name] = true
		b.pending[f.Name]--
		r.reportRefusal(kindFile, f.Scope+":"+f.Name, err)
	}
	if len(b.lost) == 0 {
		return nil
	}
	if err := r.addReplicas(ctx, at, b.lost, refuse); err != nil {
		return err
	}
	return sendBisecting(slices.DeleteFunc(b.lost, func(f client.NewFile) bool { return refused[f.Name] }), func(some []client.NewFile) error {
		bad, names := make([]client.NewState, len(some)), make([]client.DIDName, len(some))
		for i, f := range some {
			names[i] = client.DIDName{Scope: f.Scope, Name: f.Name}
			bad[i] = client.NewState{Scope: f.Scope, Name: f.Name, State: stateLetters[stateBad]}
		}
		if err := r.target.UpdateStates(ctx, at, bad); err != nil {
			return err
		}
		body := map[string]any{"rse": at, "files": names, "ignore_availability": true}
		return r.target.Call(ctx, http.MethodDelete, []string{"replicas"}, body, nil)
	}, refuse)
}

// isNewlyLost reports whether the source has lost a file that the target has not.
func (r *fileCopier) isNewlyLost(from, to fields, replicas, present map[string]replica) bool {
	if r.system.rucio {
		return hasNoCopy(from, replicas)
	}
	return !r.system.rucio && isGivenUp(from, replicas) && !isGivenUp(to, present)
}

// queueLoss marks a file as lost at the migration's target, because the source has lost it since it was migrated.
// The change is deferred to the migration's removal phase, because the file must be detached from its datasets
// first.
func (r *fileCopier) queueLoss(file client.DIDName, from fields, replicas, present map[string]replica) {
	if r.system.rucio {
		r.queueLossAtRucio(file, isGivenUp(from, replicas), replicas, present)
		return
	}
	r.reportDifference(Difference{Kind: kindFile, Item: nameOf(file), Change: Update, Detail: "not yet LOST"})
	r.queueWithRemovals(rankReplica, removal{kind: kindFile, item: nameOf(file), do: func(ctx context.Context) error {
		for rse := range present {
			err := r.target.UpdateStates(ctx, rse, []client.NewState{{Scope: file.Scope, Name: file.Name, State: stateLetters[stateBad]}})
			if err == nil {
				err = r.removeReplica(ctx, file, rse)
			}
			if err != nil && !errors.Is(err, client.ErrNotFound) {
				return err
			}
		}
		b := newFileBatch()
		// Register at the target the replicas that the source still lists for the lost file. Movers delete them
		// later.
		for rse, want := range replicas {
			r.addReplica(b, replicaID{file, rse}, from, want)
		}
		return r.changeReplicas(ctx, b)
	}})
}

// queueLossAtRucio declares the replicas of a lost file bad in a target Rucio, so that Rucio marks the file LOST.
// Removing them would make Rucio forget the file and free its name. While the source still allows that a bad
// replica may prove good (givenUp is false), they only become unavailable, because Rucio would delete bad replicas
// at once.
func (r *fileCopier) queueLossAtRucio(file client.DIDName, givenUp bool, replicas, present map[string]replica) {
	for rse := range replicas {
		if _, found := present[rse]; !found {
			r.leaveOut(kindReplica, replicaID{file, rse}.String(), "its file is lost")
		}
	}
	if !givenUp {
		r.noteInexact(kindFile, nameOf(file), "its last copy is bad, and may yet turn out good: it is unavailable in Rucio until you declare it bad or available")
	}
	for rse, one := range present {
		switch at := (replicaID{file, rse}); {
		case !givenUp && one.isStored():
			r.reportDifference(Difference{Kind: kindReplica, Item: at.String(), Change: Update, Detail: one.state + " instead of " + stateUnavailable})
			// The source keeps this replica as the file's last copy. Pin it with a rule before it becomes
			// unavailable, because Rucio's reaper also deletes unavailable replicas.
			if replicas[rse].last {
				r.pinRequests.put(at, pinRequest{then: stateUnavailable})
				continue
			}
			r.queueWithRemovals(rankReplica, removal{kind: kindReplica, item: at.String(), did: file, do: func(ctx context.Context) error {
				return r.setState(ctx, at, stateUnavailable)
			}})
		case !givenUp:
			r.noteInexact(kindReplica, at.String(), "bad, but not declared so in Rucio, which would delete the last copy")
		case one.state == stateBad:
			r.noteInexactOnce(kindFile, nameOf(file), "Rucio makes it LOST when its necromancer runs")
		case one.isStored() || one.state == stateCopying:
			r.reportDifference(Difference{Kind: kindReplica, Item: at.String(), Change: Update, Detail: one.state + " instead of BAD"})
			r.queueWithRemovals(rankReplica, removal{kind: kindReplica, item: at.String(), did: file, rses: []string{rse}, do: func(ctx context.Context) error {
				err := r.guard.whyProtected(at)
				if err == nil {
					_, err = r.target.DeclareBadAt(ctx, rse, []client.DIDName{file}, "lost")
				}
				return err
			}})
		}
	}
}

// compareLosses compares the bad-replica records in the state LOST between the migration's source and target.
// These records show where lost files were stored.
func (r *declarationCopier) compareLosses(ctx context.Context) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) ([]client.Declaration, error) {
		return client.Collect(api.ListDeclarations(ctx, client.DeclarationQuery{State: "L", Details: true}))
	})
	if err != nil {
		return err
	}
	known, lost := map[replicaID]bool{}, map[replicaID]bool{}
	for _, d := range there {
		lost[replicaOf(d)] = true
	}
	for _, d := range here {
		if known[replicaOf(d)] = true; r.system.rucio && !lost[replicaOf(d)] && r.coversScope(d.Scope) {
			r.noteInexact(kindDeclaration, replicaOf(d).String()+" as LOST", "only Rucio has it, and its API cannot remove it")
		}
	}
	for _, d := range there {
		switch item := replicaOf(d).String() + " as LOST"; {
		case !r.coversScope(d.Scope):
			r.countSkipped(kindDeclaration, item, whyScope)
		case known[replicaOf(d)]:
			r.countCopied(kindDeclaration)
		case r.system.rucio:
			r.countSkipped(kindDeclaration, item, "the target does not take declarations as lost")
		default:
			if err := r.declareLoss(ctx, d, item); err != nil {
				return targetError(err)
			}
			known[replicaOf(d)] = true
		}
	}
	return nil
}

func replicaOf(d client.Declaration) replicaID {
	return replicaID{client.DIDName{Scope: d.Scope, Name: d.Name}, d.RSE}
}

func (r *declarationCopier) declareLoss(ctx context.Context, d client.Declaration, item string) error {
	here, err := r.readFiles(ctx, r.target, []client.DIDName{replicaOf(d).file}, false)
	if err != nil {
		return err
	}
	pfn := r.owners.storages[d.RSE].pfn(here.replicas[d.Name][d.RSE].path)
	if pfn == "" || !isGivenUp(here.fixed[d.Name], here.replicas[d.Name]) {
		r.countSkipped(kindDeclaration, item, whyHistory)
		return nil
	}
	r.countCompared(kindDeclaration, 1)
	r.reportDifference(Difference{Kind: kindDeclaration, Item: item, Change: Add})
	body := map[string]any{"pfns": []string{pfn}, "state": "LOST", "reason": d.Reason}
	refused, err := r.sendChanges(ctx, kindDeclaration, item, request{http.MethodPost, []string{"replicas", "bad", "pfns"}, body})
	if refused {
		r.leaveOut(kindDeclaration, item, whyRefused)
	}
	return err
}

// leaveOutLost removes from the set known the files that, at the migration's target, are lost or have no replica
// in any state. It checks only the files in the list bare, which are those without an available replica.
func (r *run) leaveOutLost(ctx context.Context, known didSet, bare []client.DIDName) error {
	for some := range byScope(bare) {
		here, err := r.readFiles(ctx, r.target, some, false)
		if err != nil {
			return err
		}
		for _, file := range some {
			if meta := here.fixed[file.Name]; isGivenUp(meta, here.replicas[file.Name]) || len(here.replicas[file.Name]) == 0 && !meta.isTrue("constituent") {
				delete(known, file)
			}
		}
	}
	return nil
}

// removeLostFile queues the removal of a lost file that the source no longer has.
func (r *fileCopier) removeLostFile(file client.DIDName) {
	r.queueRemoval(rankReplica, removal{kind: kindFile, item: nameOf(file), do: func(ctx context.Context) error {
		return r.target.SetLifetime(ctx, file, new(-time.Second))
	}})
}
