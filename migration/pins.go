package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
)

// A pin is a rule that only Rucio has. It locks one replica that the source uses and that may have a tombstone in Rucio, now or
// when its rules expire. Rucio's API does not show tombstones, and only a lock removes one.
const (
	pinComment = "dapple migrate: keeps a stored file that may have had a tombstone"
	whyPin     = "added in Rucio to keep a stored file that may have or get a tombstone there"
)

// doubt is a replica that needs a pin. If was is set, the replica has that state in Rucio and is to become available. The state changes
// only together with the pin, because it is all that tells a later run of the tombstone. If then is set, the replica gets that state
// after the pin: a new rule would ask for a transfer to a replica that is not available.
type doubt struct{ was, then string }

// pinKey has parentheses so that it differs from an ordinary rule, which a lost file keeps without its lock.
func (r *run) pinKey(at spot) ruleKey { return ruleKey{at.file, r.self, "(" + at.rse + ")", 1} }

// doubtAll asks for a pin on each replica of a file that the source keeps.
func (r *run) doubtAll(file client.DIDName, replicas map[string]replica) {
	for rse, one := range replicas {
		if one.isThere() && useOf(one) >= useKept {
			r.doubted.add(spot{file, rse})
		}
	}
}

// doubtNew asks for a pin on a new replica that gets a tombstone in Rucio, but has neither a tombstone nor a rule at the source.
func (g *guard) doubtNew(at spot, want replica) {
	if g != nil && g.temporary[at.rse] && useOf(want) == useKept && want.tombstone == "" {
		g.doubted.add(at)
	}
}

// doubtPast looks for signs that Rucio has given up a file which the source has.
func (r *run) doubtPast(file client.DIDName, from, to fields, replicas map[string]replica) {
	switch {
	case isLost(to):
		r.alter(kindFile, nameOf(file), "found again, but Rucio's API cannot undo LOST: set dids.availability to 'A' in its database, then repeat the copy")
		r.doubtAll(file, replicas)
	case to.text(keyCreated) != "" && parseTime(from.text(keyCreated)).Sub(parseTime(to.text(keyCreated))) > tolerance:
		r.alter(kindFile, nameOf(file), "deleted and registered again at the source; Rucio keeps its time of creation")
		r.doubtAll(file, replicas)
	}
}

// shield keeps Rucio from deleting or overwriting a file that the source has made again with other content. No rule of Rucio copies
// the old content to an RSE where it has an available replica. It returns the replicas that Rucio then has.
func (r *run) shield(b *fileBatch, file client.DIDName, from fields, replicas, present map[string]replica) map[string]replica {
	all := map[string]replica{}
	maps.Copy(all, present)
	for rse, want := range replicas {
		at := spot{file, rse}
		is, found := present[rse]
		switch {
		case !want.isThere() || want.mustGo() || r.whyNotAdded(rse, want) != "":
			continue
		case found && !r.owners.storages[rse].Deterministic && is.path != "" && is.path != want.path:
			continue
		case !found:
			r.queueReplica(b, at, from, want)
		case !is.isThere():
			b.setState(at, is, client.NewState{Scope: file.Scope, Name: file.Name, State: stateLetters[stateAvailable]})
		}
		all[rse] = want
		r.doubted.add(at)
	}
	return all
}

// pinDoubted gives a pin to each doubted replica that no rule locks for long enough. It comes after all other changes of rules.
func (g *guard) pinDoubted(ctx context.Context) error {
	if !g.copies { // what a copy would hold back is known only then, and each removal is a difference already
		clear(g.ending)
		clear(g.leaving)
	}
	for at, d := range g.doubted.snapshot() {
		err := g.pinOne(ctx, at, d)
		if isRefusal(err) || errors.Is(err, errPinWaits) {
			g.refuse(kindReplica, at.String(), fmt.Errorf("no lasting rule locks it, so Rucio's reaper may delete a file that the source uses: %w", err))
		} else if err != nil {
			return err
		}
	}
	return nil
}

var errPinWaits = errors.New("its rule has no lock yet; " + adviceDaemons)

func (g *guard) pinOne(ctx context.Context, at spot, d doubt) error {
	if d != (doubt{}) && !g.copies { // the state is the difference
		return nil
	}
	if there, err := g.makeAvailable(ctx, at, d); err != nil || !there {
		return targetError(err)
	}
	locked, err := g.staysLocked(ctx, at)
	detail := "no rule locks it, and it may have a tombstone"
	if locked && g.returns() {
		locked, err = g.lockedLongEnough(ctx, at)
		detail = "its rules expire while the source would still keep it"
	}
	if locked && d.then == stateUnavailable {
		locked, err = g.keepsStuckLock(ctx, at)
	}
	switch {
	case err != nil || locked:
	case !g.copies:
		g.differ(Difference{Kind: kindReplica, Item: at.String(), Change: Update, Detail: detail})
	default:
		err = g.addPin(ctx, at)
	}
	switch failed := err != nil && !errors.Is(err, errPinWaits); {
	case failed && d.was != "":
		return errors.Join(err, g.setState(context.WithoutCancel(ctx), at, d.was))
	case !failed && d.then != "":
		return errors.Join(err, g.setState(ctx, at, d.then))
	}
	return err
}

// keepsStuckLock reports whether a locked replica stays locked when it becomes unavailable. If a rule may use another RSE,
// Rucio's repairer moves the lock there, and the reaper then deletes the replica.
func (g *guard) keepsStuckLock(ctx context.Context, at spot) (bool, error) {
	rules, err := collect(g.target.RulesOfFile(ctx, at.file))
	if err != nil {
		return false, targetError(err)
	}
	keeps := true
	for i := range rules {
		if keyOf(&rules[i]) == g.pinKey(at) {
			return true, nil
		}
		_, oneRSE := g.rses[rules[i].RSEExpression]
		keeps = keeps && oneRSE
	}
	return keeps, nil
}

// makeAvailable sets the state of a replica that is to become available, and reports whether Rucio now has the stored file.
func (g *guard) makeAvailable(ctx context.Context, at spot, d doubt) (bool, error) {
	here, err := g.readFiles(ctx, g.target, []client.DIDName{at.file}, false)
	is := here.replicas[at.file.Name][at.rse]
	if err != nil || d.was == "" {
		return is.isThere(), err
	}
	if is.state == stateCopying { // a rule of this run has chosen it
		if stopped, err := g.stopTransfers(ctx, at.file); !stopped {
			return false, err
		}
	}
	return true, g.setState(ctx, at, stateAvailable)
}

func (r *run) setState(ctx context.Context, at spot, state string) error {
	return r.target.UpdateStates(ctx, at.rse, []client.NewState{{Scope: at.file.Scope, Name: at.file.Name, State: stateLetters[state]}})
}

// addPin adds a pin. Without a quota, that takes an approval and Rucio's injector.
func (g *guard) addPin(ctx context.Context, at spot) error {
	key := g.pinKey(at)
	pin := newRule{account: key.account, expression: key.expression, copies: 1, priority: 3, notify: "N", comment: pinComment, ignoresAvailability: true}
	var ids []string
	add := func() error {
		return g.target.Call(ctx, http.MethodPost, []string{"rules"}, pin.body([]client.DIDName{at.file}), &ids)
	}
	err := add()
	if pin.waits = hasClass(err, "InsufficientAccountLimit"); pin.waits {
		err = add()
	}
	if hasClass(err, "DuplicateRule") {
		return errPinWaits
	}
	if err != nil || len(ids) == 0 {
		return targetError(err)
	}
	g.alter(kindRule, key.String(), whyPin)
	if pin.waits {
		return errors.Join(errPinWaits, g.setOptions(ctx, ids[0], options{"approve": true}))
	}
	return nil
}

// keepsPin reports whether a rule of Rucio is a pin whose stored file the source still uses.
func (g *guard) keepsPin(ctx context.Context, is *rule) (bool, error) {
	if g == nil || text(is.Comment) != pinComment || isOver(&is.Rule) {
		return false, nil
	}
	key := is.key()
	all, err := g.examine(ctx, []client.DIDName{key.did})
	for _, s := range all {
		if g.pinKey(s.spot).expression != key.expression || s.use < useKept {
			continue
		}
		if g.alter(kindRule, key.String(), whyPin); countLocks(&is.Rule) == 0 { // the pin of a bad last copy is not OK either
			g.differ(Difference{Kind: kindRule, Item: key.String(), Change: Update, Detail: is.State + " instead of " + ruleOK})
		}
		return true, nil
	}
	return false, err
}
