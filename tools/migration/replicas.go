package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	stateAvailable    = "AVAILABLE"
	stateBeingDeleted = "BEING_DELETED"
	// stateCopying is the state of a replica that a rule has requested, or that a client is uploading. The
	// migration skips such replicas, because the target's rules request their own.
	stateCopying     = "COPYING"
	stateUnavailable = "UNAVAILABLE"
	// stateTemporary marks a replica as unreachable for a limited time. It can be set only on an available replica.
	stateTemporary = "TEMPORARY_UNAVAILABLE"
)

// whyNotAdded returns why the migration does not copy the source's replica want to the target catalogue, which
// lacks it. It returns "" if the replica is to be copied.
func (r *fileCopier) whyNotAdded(rse string, want replica) string {
	switch at := r.owners.storages[rse]; {
	case want.state == stateCopying:
		return "a rule or an upload still waits for it; the copied rule asks for it again"
	case at.Volatile:
		return "at a volatile RSE, which takes no replicas"
	case want.state == stateBeingDeleted && r.system.rucio:
		return "the source is deleting it"
	case want.path == "" && !at.Deterministic && !want.isStored():
		return "it has no path, and no stored file"
	}
	return ""
}

func (r *fileCopier) compareReplica(b *fileBatch, at replicaID, meta fields, want replica, present map[string]replica) {
	if want.state == stateBad || want.state == stateUnavailable {
		r.damaged.put(at.file, true)
		r.anyDamaged.Store(true)
	}
	is, found := present[at.rse]
	if !found {
		r.addReplica(b, at, meta, want)
		return
	}
	state := r.stateToCopy(at, want)
	moved := want.path != "" && is.path != want.path && (is.path != "" || is.detailed || is.state == stateCopying)
	if r.isBeingHandled(state, is) || is.state == state && !moved {
		return
	}
	r.reportDifference(Difference{Kind: kindReplica, Item: at.String(), Change: Update, Detail: is.state + " " + is.path + " instead of " + state + " " + want.path})
	change := client.NewState{Scope: at.file.Scope, Name: at.file.Name, State: stateLetters[state]}
	switch deterministic := r.owners.storages[at.rse].Deterministic; {
	// Only the replica's path differs. Leave it, because a deterministic RSE computes each path from the file's
	// name.
	case deterministic && is.state == state:
		return
	case deterministic || !moved:
	case !r.system.rucio:
		change.Path = want.path
	default:
		if r.copies {
			r.reportRefusal(kindReplica, at.String(), errors.New("the API of Rucio cannot change the path of a replica: set replicas.path in its database, then repeat the copy"))
		}
		return
	}
	r.planStateChange(b, at, want, is, change)
}

// planStateChange schedules the change of a replica's state in the target catalogue, from that of is to that of
// the source's replica want. Normally the change joins the batch of writes b. A change to BEING_DELETED is queued
// until the rules that lock the replica are removed. If the target is Rucio, some changes wait for the migration's
// last step, which adds rules that protect replicas from deletion by Rucio's reaper.
func (r *fileCopier) planStateChange(b *fileBatch, at replicaID, want, is replica, change client.NewState) {
	switch {
	// Queue this change with the removals, so that it runs after the rules that lock the replica are removed.
	case want.state == stateBeingDeleted:
		r.queueWithRemovals(rankReplica, removal{kind: kindReplica, item: at.String(), do: func(ctx context.Context) error {
			return r.target.UpdateStates(ctx, at.rse, []client.NewState{change})
		}})
	case r.system.rucio && want.isStored() && useOf(want) == useKept && !is.isStored() && is.state != stateCopying:
		d := pinRequest{was: is.state}
		if change.State == stateLetters[stateTemporary] {
			d.then = stateTemporary
		}
		r.pinRequests.put(at, d)
	case want.last && want.state == stateUnavailable && is.isStored():
		r.pinRequests.put(at, pinRequest{then: stateUnavailable})
	default:
		b.setState(at, is, change)
	}
}

// isBeingHandled reports whether the target's replica differs from the source's state (want) only because the
// target is already acting on that state. For example, a replica that is unavailable at the source is being copied
// at the target.
func (r *fileCopier) isBeingHandled(want string, is replica) bool {
	switch want {
	case stateUnavailable:
		return is.state == stateCopying
	// The target catalogue repairs a bad replica by copying it again, so it may be COPYING there. A Dapple target
	// may also have marked it UNAVAILABLE already.
	case stateBad:
		return is.state == stateCopying || is.state == stateUnavailable && !r.system.rucio
	// The migration gives a Rucio target's replica a tombstone instead of the state BEING_DELETED, so the states may
	// differ.
	case stateBeingDeleted:
		return is.state == stateCopying || r.system.rucio
	}
	return false
}

// addReplica reports a replica that the target catalogue lacks as a difference, and adds it to the batch of writes
// b. If the migration does not copy such a replica, addReplica records the reason instead.
func (r *fileCopier) addReplica(b *fileBatch, at replicaID, meta fields, want replica) {
	if why := r.whyNotAdded(at.rse, want); why != "" {
		r.leaveOut(kindReplica, at.String(), why)
		return
	}
	r.reportDifference(Difference{Kind: kindReplica, Item: at.String(), Change: Add})
	r.queueReplica(b, at, meta, want)
	r.guard.requestPinForNew(at, want)
}

func (r *fileCopier) queueReplica(b *fileBatch, at replicaID, meta fields, want replica) {
	n := r.newFile(at.file, meta)
	n.State = stateLetters[r.stateToCopy(at, want)]
	if !r.system.rucio {
		if n.Tombstone = want.tombstone; want.isDoomed() {
			n.Tombstone = obsoleteTombstone
		}
	}
	if rse := r.owners.storages[at.rse]; !rse.Deterministic { // at a deterministic RSE, the PFN follows from the name
		if n.PFN = rse.pfn(want.path); n.PFN == "" {
			if r.copies {
				r.reportRefusedAdd(kindReplica, at.String(), errors.New("the source does not tell its path, or the RSE has no protocol: copy from Rucio's database, or add a protocol that can read"))
			}
			return
		}
	}
	b.add[at.rse] = append(b.add[at.rse], n)
	b.pending[at.file.Name]++
}

func (r *fileCopier) newFile(file client.DIDName, meta fields) client.NewFile {
	n := client.NewFile{Scope: file.Scope, Name: file.Name, Bytes: meta.size(), Adler32: meta.adler32(), MD5: meta.text("md5"), Meta: r.historyOfNewDID(meta)}
	if !r.system.rucio {
		n.SHA256 = meta.text(keySHA256)
	}
	return n
}

// stateLetters maps replica states to the letters used in requests.
var stateLetters = map[string]string{
	stateAvailable: "A", stateUnavailable: "U", stateBad: "D", stateTemporary: "T", stateBeingDeleted: "B",
}

func (r *fileCopier) changeReplicas(ctx context.Context, b *fileBatch) error {
	for rse, files := range b.add {
		err := r.addReplicas(ctx, rse, files, func(f client.NewFile, err error) {
			b.pending[f.Name]--
			r.reportRefusedAdd(kindReplica, f.Scope+":"+f.Name+" at "+rse, err)
		})
		if err != nil {
			return err
		}
	}
	for rse, states := range b.states {
		var first []client.NewState
		for _, s := range states {
			if s.State == stateLetters[stateTemporary] {
				s.State = "A"
				first = append(first, s)
			}
		}
		refuse := func(s client.NewState, err error) { r.reportRefusal(kindReplica, s.Scope+":"+s.Name+" at "+rse, err) }
		for _, some := range [][]client.NewState{first, states} {
			change := func(part []client.NewState) error { return r.target.UpdateStates(ctx, rse, part) }
			if err := sendBisecting(some, change, refuse); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *fileCopier) addReplicas(ctx context.Context, rse string, files []client.NewFile, refuse func(client.NewFile, error)) error {
	if r.system.rucio {
		return r.addToRucio(ctx, rse, files, refuse)
	}
	return sendBisecting(files, func(some []client.NewFile) error {
		// The metadata is only the history of a new file. The comparison of metadata covers a known file.
		added, err := r.target.AddExistingReplicas(client.HandlingKept(ctx, "meta"), rse, some)
		for i, a := range added {
			if a.Status != http.StatusCreated {
				refuse(some[i], &client.Error{Status: a.Status, Class: a.Class, Message: a.Message})
			}
		}
		return err
	}, refuse)
}

// removeReplicas queues the removal of some replicas of a file from the target. Together they count as one item
// towards the limit on removals (Config.MaxDelete).
func (r *fileCopier) removeReplicas(kind string, file client.DIDName, gone map[string]replica) {
	// Skip replicas that Rucio is already deleting, and replicas at volatile RSEs, which the migration never
	// copies.
	maps.DeleteFunc(gone, func(rse string, one replica) bool {
		return one.state == stateBeingDeleted && r.system.rucio || r.owners.storages[rse].Volatile
	})
	if len(gone) == 0 {
		return
	}
	rses := slices.Sorted(maps.Keys(gone))
	item := nameOf(file)
	if kind == kindReplica {
		item += " at " + strings.Join(rses, ", ")
	}
	r.queueRemoval(rankReplica, removal{kind: kind, item: item, did: file, rses: rses, do: func(ctx context.Context) (refusal error) {
		for _, rse := range rses {
			switch err := r.removeReplica(ctx, file, rse); {
			case err == nil || errors.Is(err, client.ErrNotFound):
			case isItemRefused(err) || errors.Is(err, errHeldBack):
				refusal = err
			default:
				return err
			}
		}
		return refusal
	}})
}

// removeReplica removes a replica that the source lacks from the target. If a rule at the target locks the replica,
// the source's version of that rule has chosen another RSE. If the target is Dapple, removeReplica then deletes the
// file's rules, and a later step (compareRules) recreates them. If the target is Rucio, it keeps the rules and
// returns an error: deleting them could delete other replicas, and the lock usually belongs to a rule that has
// already expired.
func (r *fileCopier) removeReplica(ctx context.Context, file client.DIDName, rse string) error {
	drop := func() error { return r.dropReplica(ctx, file, rse) }
	err := drop()
	if !hasClass(err, "ReplicaIsLocked") {
		return err
	}
	if r.system.rucio {
		return fmt.Errorf("%w; %s", err, adviceDaemons)
	}
	for found, err := range r.target.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{file}, AllStates: true, IgnoreAvailability: true}) {
		// If the replica is being deleted, its removal was refused because a mover holds a lease on it. Deleting the
		// file's rules would not help then.
		if err != nil || found.States[rse] == stateBeingDeleted {
			return err
		}
	}
	rules, err := client.Collect(r.target.RulesOfFile(ctx, file))
	if err != nil {
		return err
	}
	for i := range rules {
		if err := r.endRule(ctx, &rules[i]); err != nil {
			return err
		}
	}
	return drop()
}
