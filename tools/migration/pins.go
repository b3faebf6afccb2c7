package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
)

// A migration to Rucio must not let Rucio delete a replica that the source catalogue still uses. The replica may
// have a tombstone (a mark for deletion) in Rucio, or get one when its rules expire. Rucio's API does not show
// tombstones, and only a lock removes one. So the migration adds a pin: an extra rule that locks that one replica.
const (
	pinComment = "dapple migrate: keeps a stored file that may have had a tombstone"
	whyPin     = "added in Rucio to keep a stored file that may have or get a tombstone there"
)

// pinRequest holds the state changes to make when a replica gets a pin (a protective rule in Rucio).
//
// If the field was is set, the replica has that state in Rucio and must become available. The run changes the
// state only when it adds the pin, because only the old state shows a later run that the replica has a
// tombstone.
//
// If the field then is set, the replica gets that state after the pin is added. In the opposite order, the new
// rule would find an unavailable replica and request a transfer.
type pinRequest struct{ was, then string }

// pinKey returns the key of a pin, the extra rule that keeps Rucio from deleting a replica. Its RSE expression is
// "(SITE)" instead of "SITE", so that it does not collide with an ordinary rule for the same RSE. A lost file may
// still have such an ordinary rule, which locks no replica.
func (r *run) pinKey(at replicaID) ruleKey { return ruleKey{at.file, r.self, "(" + at.rse + ")", 1} }

// requestPinsForFile requests a pin (a protective rule in Rucio) for each replica of a file that the source keeps.
func (r *fileCopier) requestPinsForFile(file client.DIDName, replicas map[string]replica) {
	for rse, one := range replicas {
		if one.isStored() && useOf(one) >= useKept {
			r.pinRequests.add(replicaID{file, rse})
		}
	}
}

// requestPinForNew protects a replica that the migration adds to Rucio. At some RSEs, Rucio marks every new replica
// for deletion. If the source keeps such a replica with neither a rule nor a tombstone, it needs a pin: an extra
// rule that keeps Rucio from deleting it.
func (g *reaperGuard) requestPinForNew(at replicaID, want replica) {
	if g != nil && g.temporary[at.rse] && useOf(want) == useKept && want.tombstone == "" {
		g.pinRequests.add(at)
	}
}

// requestPinsIfRevived requests pins (protective rules) for a file that the source has found after a loss, or has
// deleted and registered again. Rucio may have marked the file's replicas for deletion.
func (r *fileCopier) requestPinsIfRevived(file client.DIDName, from, to fields, replicas map[string]replica) {
	switch {
	case isLost(to):
		r.noteInexact(kindFile, nameOf(file), "found again, but Rucio's API cannot undo LOST: set dids.availability to 'A' in its database, then repeat the copy")
		r.requestPinsForFile(file, replicas)
	case to.text(keyCreated) != "" && parseTime(from.text(keyCreated)).Sub(parseTime(to.text(keyCreated))) > timeTolerance:
		r.noteInexact(kindFile, nameOf(file), "deleted and registered again at the source; Rucio keeps its time of creation")
		r.requestPinsForFile(file, replicas)
	}
}

// protectRewrittenFile keeps the target, Rucio, from destroying a file that the source has recreated with other
// content. A rule in Rucio could copy the old content over the new replicas, so it marks them available there.
// Rucio could also delete them, so it requests protective rules (pins). It returns the replicas that Rucio will
// then have.
func (r *fileCopier) protectRewrittenFile(b *fileBatch, file client.DIDName, from fields, replicas, present map[string]replica) map[string]replica {
	all := map[string]replica{}
	maps.Copy(all, present)
	for rse, want := range replicas {
		at := replicaID{file, rse}
		is, found := present[rse]
		switch {
		case !want.isStored() || want.isDoomed() || r.whyNotAdded(rse, want) != "":
			continue
		case found && !r.owners.storages[rse].Deterministic && is.path != "" && is.path != want.path:
			continue
		case !found:
			r.queueReplica(b, at, from, want)
		case !is.isStored():
			b.setState(at, is, client.NewState{Scope: file.Scope, Name: file.Name, State: stateLetters[stateAvailable]})
		}
		all[rse] = want
		r.pinRequests.add(at)
	}
	return all
}

// addRequestedPins adds each requested pin (a protective rule in Rucio), unless another rule locks the replica for
// long enough. It runs after all other rule changes.
func (g *reaperGuard) addRequestedPins(ctx context.Context) error {
	// A run that only compares assumes here that no rule or attachment is removed from Rucio. It has already
	// reported those removals, and cannot know which of them a real run would hold back to protect stored files.
	if !g.copies {
		clear(g.ending)
		clear(g.leaving)
	}
	for at, d := range g.pinRequests.snapshot() {
		err := g.pinReplica(ctx, at, d)
		if isItemRefused(err) || errors.Is(err, errPinWaits) {
			g.reportRefusal(kindReplica, at.String(), fmt.Errorf("no lasting rule locks it, so Rucio's reaper may delete a file that the source uses: %w", err))
		} else if err != nil {
			return err
		}
	}
	return nil
}

var errPinWaits = errors.New("its rule has no lock yet; " + adviceDaemons)

func (g *reaperGuard) pinReplica(ctx context.Context, at replicaID, d pinRequest) error {
	// The replica needs both a state change and a protective rule in the target. A migration that only compares the
	// catalogues has already reported the differing state, so it does not report the missing rule too.
	if d != (pinRequest{}) && !g.copies {
		return nil
	}
	if there, err := g.makeAvailable(ctx, at, d); err != nil || !there {
		return targetError(err)
	}
	locked, err := g.staysLocked(ctx, at)
	detail := "no rule locks it, and it may have a tombstone"
	if locked && g.isMigratingBack() {
		locked, err = g.lockedLongEnough(ctx, at)
		detail = "its rules expire while the source would still keep it"
	}
	if locked && d.then == stateUnavailable {
		locked, err = g.keepsStuckLock(ctx, at)
	}
	switch {
	case err != nil || locked:
	case !g.copies:
		g.reportDifference(Difference{Kind: kindReplica, Item: at.String(), Change: Update, Detail: detail})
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

// keepsStuckLock reports whether a locked replica in Rucio is still safe from deletion once it becomes unavailable.
// Its lock is then stuck. If the rule allows another RSE, Rucio's rule repairer moves the lock there, and Rucio's
// reaper deletes the unlocked replica. So it is safe only if it has a pin (the migration's protective rule), or if
// each rule of the file names a single RSE.
func (g *reaperGuard) keepsStuckLock(ctx context.Context, at replicaID) (bool, error) {
	rules, err := client.Collect(g.target.RulesOfFile(ctx, at.file))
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

// makeAvailable sets a replica to AVAILABLE in Rucio, the migration's target, after cancelling any transfer to it.
// It changes nothing unless d asks for this state change (d.was is not empty). It reports whether Rucio now lists
// the replica as stored.
func (g *reaperGuard) makeAvailable(ctx context.Context, at replicaID, d pinRequest) (bool, error) {
	here, err := g.readFiles(ctx, g.target, []client.DIDName{at.file}, false)
	is := here.replicas[at.file.Name][at.rse]
	if err != nil || d.was == "" {
		return is.isStored(), err
	}
	// A rule that this migration run has added may have made Rucio request a transfer to the replica. Cancel that
	// transfer before marking the replica available.
	if is.state == stateCopying {
		if stopped, err := g.stopTransfers(ctx, at.file); !stopped {
			return false, err
		}
	}
	return true, g.setState(ctx, at, stateAvailable)
}

func (r *run) setState(ctx context.Context, at replicaID, state string) error {
	return r.target.UpdateStates(ctx, at.rse, []client.NewState{{Scope: at.file.Scope, Name: at.file.Name, State: stateLetters[state]}})
}

// addPin adds the rule that protects a replica from Rucio's reaper. If the account has no quota, the rule needs
// approval: addPin approves it and returns errPinWaits, because Rucio's injector daemon has yet to start it.
func (g *reaperGuard) addPin(ctx context.Context, at replicaID) error {
	key := g.pinKey(at)
	pin := ruleOptions{account: key.account, expression: key.expression, copies: 1, priority: 3, notify: "N", comment: pinComment, ignoresAvailability: true}
	var ids []string
	add := func() error {
		return g.target.Call(ctx, http.MethodPost, []string{"rules"}, pin.requestBody([]client.DIDName{at.file}), &ids)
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
	g.noteInexact(kindRule, key.String(), whyPin)
	if pin.waits {
		return errors.Join(errPinWaits, g.setOptions(ctx, ids[0], ruleUpdate{"approve": true}))
	}
	return nil
}

// keepsPin reports whether a rule in Rucio is a pin (a protective rule that a migration added) for a stored file that
// the source still uses.
func (g *reaperGuard) keepsPin(ctx context.Context, is *rule) (bool, error) {
	if g == nil || stringOrEmpty(is.Comment) != pinComment || isExpired(&is.Rule) {
		return false, nil
	}
	key := is.key()
	all, err := g.findUses(ctx, []client.DIDName{key.did})
	for _, s := range all {
		if g.pinKey(s.replicaID).expression != key.expression || s.use < useKept {
			continue
		}
		// This rule is a pin, which the migration added to protect a replica from deletion. Report it as a
		// difference between the catalogues only if it holds no lock. Requiring the state OK would be wrong: a pin
		// on a file's last copy never becomes OK if that copy is bad.
		if g.noteInexact(kindRule, key.String(), whyPin); countLocks(&is.Rule) == 0 {
			g.reportDifference(Difference{Kind: kindRule, Item: key.String(), Change: Update, Detail: is.State + " instead of " + ruleOK})
		}
		return true, nil
	}
	return false, err
}

func countLocks(rule *client.Rule) int64 {
	return rule.LocksOK + rule.LocksReplicating + rule.LocksStuck
}
