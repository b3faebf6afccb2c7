package job

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// A replica that no rule locks any more is kept as a cache until its RSE needs space. The index of deletable
// replicas orders them for eviction by their last read before their last lock was removed. A later read does not
// update the index. Instead, a command that looks for replicas to evict moves the entry to the time of that read.

// attributeGreedy is the RSE attribute that makes movers delete unlocked replicas at once instead of
// caching them, as in Rucio.
const attributeGreedy = rseattr.GreedyDeletion

func isGreedy(element *rse.RSE) bool {
	value, _ := element.Attribute(attributeGreedy)
	return value == "true"
}

// leaseCached leases the deletion of an RSE's cached replicas: unlocked ones that stay until space is needed. If the
// mover runs with --greedy, it gets all of them. Since feature level 9, other movers get all of them at an RSE with
// attributeGreedy, and elsewhere as many as are needed to reach the minimum free space.
func (l *deletionLease) leaseCached(element *rse.RSE, greedy bool) error {
	l.eviction = command.DeletedFromCache
	if greedy {
		return l.leaseAtRSE(element, false)
	}
	if !l.level9 || !element.AvailableDelete || !l.mover.Uses(element, rse.OperationDelete) || l.isFull() {
		return nil
	}
	missing := uint64(math.MaxUint64)
	if !isGreedy(element) {
		space, err := rse.SpaceOf(l.v, element.ID, l.now)
		if err != nil {
			return err
		}
		l.eviction, missing = command.DeletedForSpace, space.Deletable()
		l.unverifiable = space.DeletableUnread() - min(space.DeletableUnread(), space.AwaitsVerify)
		l.overdue = nil
		if space.AwaitsVerify > 0 && space.DeletableUnread() > 0 {
			if l.searched == overdueSearches {
				return nil
			}
			l.searched++
			if l.overdue, err = l.findOverdueRSEs(element); err != nil {
				return err
			}
		}

		if err := l.evictUnread(element, space.DeletableUnread()); err != nil {
			return err
		}
		missing -= min(missing, l.freed[element.ID])
	}
	if missing == 0 || l.isFull() {
		return nil
	}
	return l.evictLeastRecentlyRead(element, missing)
}

func (l *deletionLease) isFull() bool { return l.isBudgetSpent() || len(l.replicas) >= l.limit }

// cachedReplica is a replica that no rule locks. It is kept as a cache until its RSE needs the space.
type cachedReplica struct {
	catalogue.EditedReplica
	file kv.Ref
	used int64 // time of the replica's last read or its tombstone, whichever is later
}

func compareLastUse(a, b cachedReplica) int {
	return cmp.Or(cmp.Compare(a.used, b.used), did.CompareRefs(a.file, b.file))
}

// evictUnread leases to a mover the deletion of replicas that unprivileged accounts registered at an RSE and that
// no mover has verified. It stops once the command has freed at least missing bytes there. Since feature level 11,
// these replicas are evicted first: their files may not exist, and no real replica should be evicted for space that
// they only appear to use.
func (l *deletionLease) evictUnread(element *rse.RSE, missing uint64) error {
	if !l.level11 || missing <= l.freed[element.ID] {
		return nil
	}
	if claims, err := rse.GetClaims(l.v, 0, element.ID); err != nil || claims.Stored == 0 {
		return err
	}
	place := scanCursor{key: kv.SystemKey(fmt.Sprintf("reaper/%d/unread", element.ID))}
	if err := place.load(l.v, l.now); err != nil {
		return err
	}
	entries, err := did.FirstObsolete(l.v, element.ID, false, l.now, place.after, l.looks)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if missing <= l.freed[element.ID] || l.isFull() {
			break
		}
		l.looks--
		place.after = entry.Key
		one, err := l.loadCached(element, entry)
		if err == nil && one.used > 0 && custody.IsUnread(one.Replica) {
			_, err = l.evictCached(element, one)
		}
		if err != nil {
			return err
		}
	}
	l.places = append(l.places, place.toStored(l.now))
	return nil
}

// evictLeastRecentlyRead leases to a mover the deletion of the least recently read unlocked replicas at an RSE. It
// stops once their total size reaches missing, the number of bytes that the RSE needs to free.
func (l *deletionLease) evictLeastRecentlyRead(element *rse.RSE, missing uint64) error {
	place := scanCursor{key: kv.SystemKey(fmt.Sprintf("reaper/%d/room", element.ID))}
	if err := place.load(l.v, l.now); err != nil {
		return err
	}
	var (
		found   []cachedReplica // candidates for eviction, least recently used first
		after   = place.after
		horizon int64 // every candidate for eviction that was last used before this time is in the slice found
		more    = true
	)
	for more && missing > 0 && !l.isFull() && len(found)+len(l.replicas) < maxJobs {
		wanted := min(l.looks, l.limit-len(l.replicas))
		entries, err := did.FirstObsolete(l.v, element.ID, false, l.now, after, wanted)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			l.looks--
			after = entry.Key
			one, err := l.loadCached(element, entry)
			if err != nil {
				return err
			}
			if one.used > 0 {
				found, horizon = append(found, one), one.Replica.Tombstone
			}
		}
		if more = len(entries) == wanted; !more {
			horizon = math.MaxInt64
		}
		slices.SortFunc(found, compareLastUse)
		for len(found) > 0 && found[0].used <= horizon && missing > 0 && len(l.replicas) < l.limit && l.copies.Looks > 0 {
			one := found[0]
			found = found[1:]
			place.after = did.ObsoleteKeyAt(element.ID, one.used, one.file)
			freed, err := l.evictCached(element, one)
			if err != nil {
				return err
			}
			missing -= min(missing, freed)
		}
	}
	if missing == 0 || !more && len(found) == 0 {
		place.after = nil
	}
	l.postponeEviction(found)
	l.places = append(l.places, place.toStored(l.now))
	return nil
}

// loadCached returns the unlocked replica that an entry in the index of deletable replicas names. It returns the
// zero value if the running command has already leased that replica's deletion to a mover.
func (l *deletionLease) loadCached(element *rse.RSE, entry did.ObsoleteEntry) (cachedReplica, error) {
	r, found, err := l.edits.FindRef(element, entry.File)
	if err != nil || !found || string(did.ObsoleteKey(entry.File, r.Replica)) != string(entry.Key) {
		return cachedReplica{}, err
	}
	return cachedReplica{r, entry.File, max(r.Replica.Tombstone, r.Replica.Accessed)}, nil
}

// evictCached leases the deletion of an unlocked replica to a mover, unless the replica must stay for now. It
// returns how many bytes the deletion frees. It skips a replica whose last lock was removed more recently than the
// RSE's waiting period before deletions (TombstoneDelay).
func (l *deletionLease) evictCached(element *rse.RSE, one cachedReplica) (freed uint64, err error) {
	if grace := element.TombstoneDelay(); grace > 0 && one.Replica.Updated+grace*1_000_000 > l.now {
		return 0, nil
	}

	purge, err := l.foreseePurge(element, one)
	if err != nil {
		return 0, err
	}
	isHeldBack := purge == purgeAfterVerify && l.unverifiable == 0
	if purge == purgeNever || isHeldBack {
		return 0, nil
	}

	taken, err := l.leaseReplica(element, one.file, one.EditedReplica)
	if !taken {
		return 0, err
	}
	if purge == purgeAfterVerify {
		l.unverifiable -= min(l.unverifiable, one.File().Bytes)
	}
	return one.File().Bytes, nil
}

// purgeOutlook says when a mover could purge an evicted replica.
type purgeOutlook int

const (
	purgeNever       purgeOutlook = iota // it would stay in the trash as a last copy
	purgeAfterVerify                     // a person must first verify a copy on a tape, or at an overdue RSE; only since feature level 20
	purgeSoon
)

// foreseePurge returns the outlook of a replica that is evicted for space.
func (l *deletionLease) foreseePurge(element *rse.RSE, one cachedReplica) (purgeOutlook, error) {
	spares, err := element.EvictsNoLastCopies(l.v)
	if err != nil {
		return purgeNever, err
	}
	if !spares || isGreedy(element) || !one.Replica.IsPresent() {
		return purgeSoon, nil
	}
	return foreseePurge(&l.copies, element, one.file, one.File(), l.overdue)
}

// foreseePurge returns the outlook of a file's replica at an RSE that keeps last copies. overdue is the result of
// findOverdueRSEs, or nil.
func foreseePurge(search *did.CopySearch, element *rse.RSE, ref kv.Ref, d *did.DID, overdue map[uint32]bool) (purgeOutlook, error) {
	outlook := purgeNever
	for i := range d.Replicas {
		other := &d.Replicas[i]
		if other.RSE == element.ID {
			continue
		}
		counts, err := search.IsGood(ref, other)
		if counts {
			counts, err = element.ReliesOn(search.View, other.RSE)
		}
		if err != nil {
			return purgeNever, err
		}
		if !counts {
			continue
		}

		manual, err := kv.Reached(search.View, kv.Level20)
		if manual {
			manual, err = needsManualVerification(search.View, element, other)
		}
		if err != nil {
			return purgeNever, err
		}
		if !manual && !overdue[other.RSE] {
			return purgeSoon, nil
		}
		outlook = purgeAfterVerify
	}
	return outlook, nil
}

// postponeEviction delays the eviction of cached replicas that were read after their last lock was removed.
// Replicas are evicted in the order of their tombstone times, so it sets each tombstone to the time of that read.
func (l *deletionLease) postponeEviction(all []cachedReplica) {
	for _, one := range all {
		if one.used == one.Replica.Tombstone {
			continue
		}
		released := one.Replica.Updated
		one.Replica.Tombstone = one.used
		l.edits.Touch(one.EditedReplica)
		// Touch has reset the update time. Restore it, because the RSE's waiting period before a deletion
		// (TombstoneDelay) counts from that time and must not restart.
		one.Replica.Updated = released
	}
}
