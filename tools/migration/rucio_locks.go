package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// locksOf returns the replicas that a rule of Rucio locks.
func (g *reaperGuard) locksOf(ctx context.Context, id string) (map[replicaID]bool, error) {
	locks, err := locksOf(ctx, g.target, id, g.names)
	return locks, targetError(err)
}

// locksOf returns the replicas that a rule locks. names has the current names of RSEs by id, or is nil.
func locksOf(ctx context.Context, api *client.Client, id string, names map[string]string) (map[replicaID]bool, error) {
	locks := map[replicaID]bool{}
	for lock, err := range api.LocksOf(ctx, id) {
		if errors.Is(err, client.ErrNotFound) {
			break
		}
		if err != nil {
			return nil, err
		}
		if name, known := names[lock.RSEID]; known {
			lock.RSE = name
		}
		locks[replicaID{client.DIDName{Scope: lock.Scope, Name: lock.Name}, lock.RSE}] = true
	}
	return locks, nil
}

// lockingDIDs finds the rules at the Rucio target that lock a replica now and that the migration will not remove.
// It returns the DIDs to which those rules apply.
func (g *reaperGuard) lockingDIDs(ctx context.Context, at replicaID) (didSet, error) {
	rules, err := client.Collect(g.target.RulesOfFile(ctx, at.file))
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		return nil, targetError(err)
	}
	found := didSet{}
	for _, one := range rules {
		if g.ending[one.ID] || isExpired(&one) && !g.held[one.ID] {
			continue
		}
		if g.locks[one.ID] == nil {
			if g.locks[one.ID], err = g.locksOf(ctx, one.ID); err != nil {
				return nil, err
			}
		}
		if g.locks[one.ID][at] {
			found[keyOf(&one).did] = true
		}
	}
	return found, nil
}

// staysLocked reports whether a rule at the Rucio target will still lock a replica after the migration has removed
// the rules and attachments that the source no longer has, and Rucio's daemons have processed that.
func (g *reaperGuard) staysLocked(ctx context.Context, at replicaID) (bool, error) {
	ruled, err := g.lockingDIDs(ctx, at)
	if err != nil {
		return false, err
	}
	return g.staysBelow(ctx, at.file, ruled)
}

// staysBelow reports whether did is one of the DIDs in others, or will still be a descendant of one of them at the
// target after the migration's queued detachments and deletions.
func (g *reaperGuard) staysBelow(ctx context.Context, did client.DIDName, others didSet) (bool, error) {
	if len(others) == 0 || others[did] {
		return others[did], nil
	}
	for above := []client.DIDName{did}; len(above) > 0; above = above[1:] {
		child := above[0]
		parents, known := g.parents[child]
		if !known {
			var err error
			if parents, err = parentsOf(ctx, g.target, child); err != nil {
				return false, targetError(err)
			}
			if child != did { // cache the parents only of collections, because the lookups for many files reach the same ones
				g.parents[child] = parents
			}
		}
		for _, parent := range parents {
			switch {
			case g.leaving[attachmentLink{child, parent}] || g.leaving[attachmentLink{child: parent}]:
			case others[parent]:
				return true, nil
			case !slices.Contains(above, parent):
				above = append(above, parent)
			}
		}
	}
	return false, nil
}

func parentsOf(ctx context.Context, api *client.Client, did client.DIDName) ([]client.DIDName, error) {
	parents, err := client.Collect(client.Lines[client.DIDName](ctx, api, []string{"dids", did.Scope, did.Name, "parents"}, nil, nil))
	if errors.Is(err, client.ErrNotFound) {
		return nil, nil
	}
	return parents, err
}

// noteUnlocked records the replicas that a rule locks at the source, but not at the Rucio target. In Rucio they
// keep any tombstone, and so may be deleted. Each needs a pin (an extra rule that protects it), unless Rucio's
// injector or evaluator daemon will still lock it. p.is, the rule at the target, is nil if Rucio refused the rule.
func (g *reaperGuard) noteUnlocked(ctx context.Context, p rulePair) (err error) {
	stopped := p.takesNoLocks()
	if _, oneRSE := g.rses[p.want.RSEExpression]; p.want.LocksOK == 0 || !stopped && oneRSE && p.want.LocksOK == p.is.LocksOK {
		return nil
	}
	var here map[replicaID]bool
	if p.is != nil {
		if here, err = g.locksOf(ctx, p.is.ID); err != nil {
			return err
		}
	}
	placed := didSet{}
	for at := range here {
		placed[at.file] = true
	}
	var pending []replicaID
	for lock, err := range g.source.LocksOf(ctx, p.want.ID) {
		if err != nil {
			return sourceError(err)
		}
		at := replicaID{client.DIDName{Scope: lock.Scope, Name: lock.Name}, lock.RSE}
		if lock.State != ruleOK || here[at] {
			continue
		}
		g.noteInexactOnce(kindReplica, at.String(), "its rule does not lock it in Rucio: not yet, or the rule is suspended, is refused or has chosen another RSE")
		if stopped || placed[at.file] {
			g.pinRequests.add(at)
		} else {
			pending = append(pending, at)
		}
	}
	return g.notePending(ctx, p.want.key().did, pending)
}

// notePending records the replicas that a rule of Rucio has yet to lock. If Rucio refused to attach a file below the
// rule's DID, the rule will never lock it, so its replica needs a pin (a protective rule).
func (g *reaperGuard) notePending(ctx context.Context, did client.DIDName, pending []replicaID) error {
	if len(pending) == 0 {
		return nil
	}
	attached, err := filesBelow(ctx, g.target, did)
	if err != nil {
		return err
	}
	for _, at := range pending {
		// The rule never locks a file that is not attached below its DID, so that replica needs a pin (a protective
		// rule). A run that only compares the catalogues skips the pin, because it already reports the missing
		// attachment.
		if attached[at.file] || !g.copies {
			g.pending.add(at)
		} else {
			g.pinRequests.add(at)
		}
	}
	return nil
}

// takesNoLocks reports whether Rucio's rule may never lock further files, because it is missing, suspended, or stuck
// with an error.
func (p rulePair) takesNoLocks() bool {
	switch {
	case p.is == nil:
		return true
	// Rucio has not started the rule yet, and will still create its locks. That holds even if the source's rule is
	// suspended, because the migration suspends a rule only after Rucio has created its locks.
	case p.is.State == ruleInject || p.is.State == ruleWaiting:
		return false
	}
	return p.is.State == ruleSuspended || p.want.State == ruleSuspended || p.is.State == ruleStuck && stringOrEmpty(p.is.Error) != ""
}

// stopTransfers cancels the transfers that the Rucio target has queued for a file, and reports whether Rucio
// accepted that. If not, the caller must leave the replica in state COPYING: only that state tells a later
// migration run that a transfer remains to be cancelled.
func (r *run) stopTransfers(ctx context.Context, file client.DIDName) (bool, error) {
	err := r.cancelTransfers(ctx, file)
	if isItemRefused(err) {
		r.reportRefusal(kindFile, nameOf(file), fmt.Errorf("a transfer of Rucio may overwrite it: %w", err))
		return false, nil
	}
	return err == nil, err
}

// cancelTransfers cancels the transfers that the Rucio target has queued for a file. They would overwrite the copy
// that the migration's source has stored in the meantime. Rucio's API can cancel only all transfers of a rule at
// once. Its repairer daemon then queues those of the rule's other files again.
func (r *run) cancelTransfers(ctx context.Context, file client.DIDName) error {
	rules, err := client.Collect(r.target.RulesOfFile(ctx, file))
	if err != nil {
		return err
	}
	for _, one := range rules {
		if one.LocksReplicating == 0 {
			continue
		}
		set := ruleUpdate{"state": "stuck", "cancel_requests": true}
		if one.State == ruleSuspended {
			set["state"] = "suspended"
		}
		if err := r.setOptions(ctx, one.ID, set); err != nil {
			return err
		}
	}
	return nil
}
