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
	// stateCopying is the state of a replica that a rule has asked for, or that a client uploads now. It is not
	// copied: the rules of the target ask for their own.
	stateCopying     = "COPYING"
	stateUnavailable = "UNAVAILABLE"
	// stateTemporary is a state that only an available replica can get.
	stateTemporary = "TEMPORARY_UNAVAILABLE"
)

// whyNotAdded returns why a replica that the target lacks is left out, or "".
func (r *run) whyNotAdded(rse string, want replica) string {
	switch at := r.owners.storages[rse]; {
	case want.state == stateCopying:
		return "a rule or an upload still waits for it; the copied rule asks for it again"
	case at.Volatile:
		return "at a volatile RSE, which takes no replicas"
	case want.state == stateBeingDeleted && r.system.rucio:
		return "the source is deleting it"
	case want.path == "" && !at.Deterministic && !want.isThere():
		return "it has no path, and no stored file"
	}
	return ""
}

func (r *run) compareReplica(b *fileBatch, at spot, meta fields, want replica, present map[string]replica) {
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
	if r.waitsToo(state, is) || is.state == state && !moved {
		return
	}
	r.differ(Difference{Kind: kindReplica, Item: at.String(), Change: Update, Detail: is.state + " " + is.path + " instead of " + state + " " + want.path})
	change := client.NewState{Scope: at.file.Scope, Name: at.file.Name, State: stateLetters[state]}
	switch deterministic := r.owners.storages[at.rse].Deterministic; {
	case deterministic && is.state == state: // only the path algorithm of the source would mend that
		return
	case deterministic || !moved:
	case !r.system.rucio:
		change.Path = want.path
	default:
		if r.copies {
			r.refuse(kindReplica, at.String(), errors.New("the API of Rucio cannot change the path of a replica: set replicas.path in its database, then repeat the copy"))
		}
		return
	}
	r.changeState(b, at, want, is, change)
}

// changeState notes the new state of a replica for the step at which it is safe.
func (r *run) changeState(b *fileBatch, at spot, want, is replica, change client.NewState) {
	switch {
	case want.state == stateBeingDeleted: // only after the rules that lock it have ended
		r.later(rankReplica, removal{kind: kindReplica, item: at.String(), do: func(ctx context.Context) error {
			return r.target.UpdateStates(ctx, at.rse, []client.NewState{change})
		}})
	case r.system.rucio && want.isThere() && useOf(want) == useKept && !is.isThere() && is.state != stateCopying:
		d := doubt{was: is.state}
		if change.State == stateLetters[stateTemporary] {
			d.then = stateTemporary
		}
		r.doubted.put(at, d)
	case want.last && want.state == stateUnavailable && is.isThere():
		r.doubted.put(at, doubt{then: stateUnavailable})
	default:
		b.setState(at, is, change)
	}
}

// waitsToo reports whether the target's replica is in another state only because the target has begun to deal with it.
func (r *run) waitsToo(want string, is replica) bool {
	switch want {
	case stateUnavailable:
		return is.state == stateCopying
	case stateBad: // a Dapple replaces it or gives it up at once, a Rucio when its necromancer runs
		return is.state == stateCopying || is.state == stateUnavailable && !r.system.rucio
	case stateBeingDeleted: // a Rucio gets a tombstone instead
		return is.state == stateCopying || r.system.rucio
	}
	return false
}

// addReplica notes a replica that the target lacks.
func (r *run) addReplica(b *fileBatch, at spot, meta fields, want replica) {
	if why := r.whyNotAdded(at.rse, want); why != "" {
		r.leaveOut(kindReplica, at.String(), why)
		return
	}
	r.differ(Difference{Kind: kindReplica, Item: at.String(), Change: Add})
	r.queueReplica(b, at, meta, want)
	r.guard.doubtNew(at, want)
}

func (r *run) queueReplica(b *fileBatch, at spot, meta fields, want replica) {
	n := r.newFile(at.file, meta)
	n.State = stateLetters[r.stateToCopy(at, want)]
	if !r.system.rucio {
		if n.Tombstone = want.tombstone; want.mustGo() {
			n.Tombstone = obsolete
		}
	}
	if rse := r.owners.storages[at.rse]; !rse.Deterministic { // else it follows from the name
		if n.PFN = rse.pfn(want.path); n.PFN == "" {
			if r.copies {
				r.refuseNew(kindReplica, at.String(), errors.New("the source does not tell its path, or the RSE has no protocol: copy from Rucio's database, or add a protocol that can read"))
			}
			return
		}
	}
	b.add[at.rse] = append(b.add[at.rse], n)
	b.pending[at.file.Name]++
}

func (r *run) newFile(file client.DIDName, meta fields) client.NewFile {
	return client.NewFile{Scope: file.Scope, Name: file.Name, Bytes: meta.size(), Adler32: meta.adler32(), MD5: meta.text("md5"), Meta: r.history(meta)}
}

// stateLetters maps replica states to the letters used in requests.
var stateLetters = map[string]string{
	stateAvailable: "A", stateUnavailable: "U", stateBad: "D", stateTemporary: "T", stateBeingDeleted: "B",
}

func (r *run) changeReplicas(ctx context.Context, b *fileBatch) error {
	for rse, files := range b.add {
		err := r.addReplicas(ctx, rse, files, func(f client.NewFile, err error) {
			b.pending[f.Name]--
			r.refuseNew(kindReplica, f.Scope+":"+f.Name+" at "+rse, err)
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
		refuse := func(s client.NewState, err error) { r.refuse(kindReplica, s.Scope+":"+s.Name+" at "+rse, err) }
		for _, some := range [][]client.NewState{first, states} {
			change := func(part []client.NewState) error { return r.target.UpdateStates(ctx, rse, part) }
			if err := inParts(some, change, refuse); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *run) addReplicas(ctx context.Context, rse string, files []client.NewFile, refuse func(client.NewFile, error)) error {
	if r.system.rucio {
		return r.addToRucio(ctx, rse, files, refuse)
	}
	return inParts(files, func(some []client.NewFile) error {
		added, err := r.target.AddExistingReplicas(ctx, rse, some)
		for i, a := range added {
			if a.Status != http.StatusCreated {
				refuse(some[i], &client.Error{Status: a.Status, Class: a.Class, Message: a.Message})
			}
		}
		return err
	}, refuse)
}

// removeReplicas removes replicas of a file later, as one item.
func (r *run) removeReplicas(kind string, file client.DIDName, gone map[string]replica) {
	// One that is being deleted goes by itself. Those at a volatile RSE have never been copied.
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
	r.remove(rankReplica, removal{kind: kind, item: item, did: file, rses: rses, do: func(ctx context.Context) (refusal error) {
		for _, rse := range rses {
			switch err := r.removeReplica(ctx, file, rse); {
			case err == nil || errors.Is(err, client.ErrNotFound):
			case isRefusal(err) || errors.Is(err, errHeldBack):
				refusal = err
			default:
				return err
			}
		}
		return refusal
	}})
}

// removeReplica removes a replica. If a rule locks it, the source's rule has chosen another RSE: the
// target's rule ends, and is made again when rules are compared, which comes later. A Rucio keeps its rules, because
// their other replicas could be deleted: mostly, the lock is that of a rule that has ended.
func (r *run) removeReplica(ctx context.Context, file client.DIDName, rse string) error {
	drop := func() error { return r.dropReplica(ctx, file, rse) }
	err := drop()
	if !hasClass(err, "ReplicaIsLocked") {
		return err
	}
	if r.system.rucio {
		return fmt.Errorf("%w; %s", err, adviceDaemons)
	}
	for found, err := range r.target.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{file}, AllStates: true, IgnoreAvailability: true}) {
		if err != nil || found.States[rse] == stateBeingDeleted { // a mover has it, and no rule
			return err
		}
	}
	rules, err := collect(r.target.RulesOfFile(ctx, file))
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
