package migration

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// whySource explains in the migration report why a replica that a pending transfer needs got a pin (a protective
// rule in Rucio). For example, a file's only good copy is at A under a rule that expires tomorrow, and another rule
// still waits for a copy at B. Dapple's movers keep A while that rule waits. Rucio's reaper keeps it only while a
// transfer is queued. So A needs a pin, unless its own rules last as long as every rule of the file.
const whySource = "another rule needs it as a source, and its own rules expire first, so a pin keeps it in Rucio"

const whyLastGood = "the copy that stays without a rule is not good, so a pin keeps this one in Rucio when its rules expire"

// findUnmetRules records the files that still need another copy at the migration's source, so that Rucio does not
// delete the replica to copy from. Usually a lock on the missing replica shows that need. But a stuck or suspended
// rule may have created no lock, for example for lack of quota. So it compares each such rule's locks per file with
// the number of copies that the rule asks for.
func (r *run) findUnmetRules(ctx context.Context, scope string) error {
	if !r.isMigratingBack() {
		return nil
	}
	rules, err := r.readRules(ctx, r.source, scope)
	if err != nil {
		return sourceError(err)
	}
	for _, one := range rules.all {
		if one.State != ruleStuck && one.State != ruleSuspended || isExpired(&one.Rule) {
			continue
		}
		locks, err := locksOf(ctx, r.source, one.ID, nil)
		if err != nil {
			return sourceError(err)
		}
		files, err := filesBelow(ctx, r.source, one.key().did)
		if err != nil {
			return sourceError(err)
		}
		copies := map[client.DIDName]int{}
		for at := range locks {
			copies[at.file]++
		}
		for file := range files {
			if copies[file] < one.Copies {
				r.guard.unmet[file] = append(r.guard.unmet[file], &one.Rule)
			}
		}
	}
	return nil
}

// filesBelow returns the files of a collection, or a file itself.
func filesBelow(ctx context.Context, api *client.Client, did client.DIDName) (didSet, error) {
	files := didSet{}
	for file, err := range api.ListFiles(ctx, did) {
		if errors.Is(err, client.ErrNotFound) {
			break
		}
		if err != nil {
			return nil, err
		}
		files[client.DIDName{Scope: file.Scope, Name: file.Name}] = true
	}
	return files, nil
}

// sourceReplicas are those replicas of one file that are locked by rules and may still be needed as the source of a
// transfer. If they are reliable (the field good), keeping any one of them is enough.
type sourceReplicas struct {
	rses []string
	good bool
	// The cluster being migrated from may keep an unreliable replica of the file that no rule locks. While it does,
	// its movers also keep a second replica to repair it from, even after all rules have ended. until is the time
	// at which that ends, or zero if there is no such replica.
	until time.Time
}

// noteSources records the locked replicas that a later transfer of the file may need to copy from, so that they can
// be protected in Rucio. There are two such cases:
//   - A rule still waits for a copy.
//   - The cluster being migrated from keeps an unreliable replica, which may need repair.
//
// It skips a file with a good replica that is kept forever without a rule, because transfers can copy from that.
func (g *reaperGuard) noteSources(file client.DIDName, replicas map[string]replica) {
	var good, doubtful []string
	locked, until := 0, time.Time{}
	for rse, one := range replicas {
		isGood := g.isGoodCopy(replicaID{file, rse}, one)
		stays := one.staysWithoutRule()
		if !isGood {
			until = laterTime(until, one.keptUntil())
		}
		switch {
		case stays && isGood:
			return
		case stays && !one.last:
			until = never
			continue
		case stays || !one.locked:
			continue
		case isGood:
			good = append(good, rse)
		case one.isStored() || one.last:
			doubtful = append(doubtful, rse)
		}
		locked++
	}
	switch waits := !until.IsZero() || len(g.unmet[file]) > 0; {
	case len(good) > 0 && (waits || locked > len(good)):
		g.awaited.put(file, sourceReplicas{good, true, until})
	case len(good) == 0 && len(doubtful) > 0 && (waits || locked > 1):
		g.awaited.put(file, sourceReplicas{doubtful, false, until})
	}
}

// requestPinsForSources requests a pin (a protective rule in Rucio) for each replica whose rules expire while it may
// still be needed as the source of a transfer.
func (g *reaperGuard) requestPinsForSources(ctx context.Context) error {
	for file, from := range g.awaited.snapshot() {
		rest := slices.DeleteFunc(slices.Clone(from.rses), func(rse string) bool { return g.sourceEnds.endless[replicaID{file, rse}] })
		if len(rest) == 0 || from.good && len(rest) < len(from.rses) {
			continue
		}
		locked, needed, err := g.sourceEnds.lockEndsOfFile(ctx, file, g.unmet[file])
		if err != nil {
			return sourceError(err)
		}
		why := whySource
		if !from.until.Before(needed) {
			needed, why = from.until, whyLastGood
		}
		lasts := func(rse string) bool { return lastsAsLongAs(locked[rse], needed) }
		if from.good && slices.ContainsFunc(from.rses, lasts) {
			continue
		}
		for _, rse := range slices.DeleteFunc(from.rses, lasts) {
			at := replicaID{file, rse}
			g.noteInexact(kindReplica, at.String(), why)
			g.pinRequests.add(at)
			g.needed[at] = needed
		}
	}
	return nil
}

// lockedLongEnough reports whether, in a migration back to Rucio, the rules in Rucio protect a replica from
// deletion for as long as the Dapple cluster being migrated from would keep it.
func (g *reaperGuard) lockedLongEnough(ctx context.Context, at replicaID) (bool, error) {
	if outlives, borrowed := g.borrowed.get(at); borrowed {
		if end, err := g.targetEnds.lockEndOfReplica(ctx, at); err != nil || !lastsAsLongAs(end, outlives) {
			return false, targetError(err)
		}
	}
	here, _, err := g.targetEnds.lockEndsOfFile(ctx, at.file, nil)
	if err != nil || here[at.rse].Equal(never) {
		return err == nil, targetError(err)
	}
	needed, known := g.needed[at]
	if !known {
		there, _, err := g.sourceEnds.lockEndsOfFile(ctx, at.file, nil)
		if err != nil {
			return false, sourceError(err)
		}
		if needed, known = there[at.rse]; !known {
			needed = never
		}
	}
	return lastsAsLongAs(here[at.rse], needed), nil
}

func lastsAsLongAs(end, other time.Time) bool { return end.Add(timeTolerance).After(other) }
