package migration

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// Reaping describes the files that Rucio's reaper (its deletion daemon) will delete from storage because a
// migration into Rucio removes items there. It deletes fewer if rules of Rucio still lock some of the replicas.
type Reaping struct {
	// Files and Bytes count the replicas that Rucio will delete because the source catalogue of the migration has
	// deleted them, or is about to.
	Files int64  `json:"files"`
	Bytes uint64 `json:"bytes"`
	// CachedFiles and CachedBytes count replicas that lose their rules, and are deleted when their RSE needs space.
	CachedFiles int64  `json:"cached_files"`
	CachedBytes uint64 `json:"cached_bytes"`
	// Items names the first 1000 replicas that Rucio will delete, either at once or when their RSE needs space.
	Items []string `json:"items,omitempty"`
	// Unruled and Unlocked count replicas that the migration's source catalogue keeps, that get no protective rule
	// in Rucio, and that may have an old tombstone there. Unruled replicas have no rule. Unlocked replicas have a
	// rule in Rucio that has yet to lock them.
	Unruled  int64 `json:"kept_without_rule"`
	Unlocked int64 `json:"not_locked_yet"`
}

// Warning describes the replicas that a migration into Rucio cannot protect from Rucio's deletion daemon. It returns ""
// if there are none.
func (r Reaping) Warning() string {
	if r.Unruled+r.Unlocked == 0 {
		return ""
	}
	return fmt.Sprintf("Rucio may have old tombstones for up to %d replicas that the source keeps without a rule, and %d that its rules "+
		"have yet to lock; before you start its reaper, list them with --verify from its database", r.Unruled, r.Unlocked)
}

// String returns a line of text that says how many files Rucio will delete because of the migration.
func (r Reaping) String() string {
	return fmt.Sprintf("Rucio's reaper will delete %d files (%d bytes), and %d more (%d bytes) when it needs space", r.Files, r.Bytes, r.CachedFiles, r.CachedBytes)
}

// errHeldBack is wrapped by the errors that explain why a migration leaves an item in Rucio although the source
// catalogue no longer has it: removing it could delete stored files that are still in use.
var errHeldBack = errors.New("kept in Rucio")

const adviceDaemons = "run rucio-judge-injector --run-once, rucio-judge-cleaner --run-once and rucio-judge-evaluator --run-once, then repeat the copy"

const whyHeld = "gone at the source, but kept in Rucio to protect stored files"

// attachmentLink is the attachment of a child DID to a parent. If parent is empty, the link stands for every
// attachment of the collection named in child.
type attachmentLink struct{ child, parent client.DIDName }

// reaperGuard protects stored files during a migration into Rucio. It keeps the migration's removals in Rucio from
// deleting files that the source catalogue still uses. Removals name only catalogue items, but Rucio's daemons turn
// most of them into tombstones, and its reaper then deletes files by PFN.
type reaperGuard struct {
	*run
	// rses are the RSEs of the target Rucio. overlapping maps each of them to the RSEs of the source catalogue
	// that may hold the same stored files.
	rses        storages
	overlapping map[string][]string
	names       map[string]string // RSE names by id, because lock listings keep an RSE's old name for a while
	// temporary are the RSEs at which Rucio gives each new replica a tombstone, which marks it for deletion.
	temporary map[string]bool
	// ending has the ids of the rules that will be removed from Rucio, and held those of the rules that stay there
	// to protect stored files. leaving has the parent-child attachments that will be removed.
	ending, held map[string]bool
	leaving      map[attachmentLink]bool
	// locks caches the locks of Rucio's rules, and parents the parents of its collections.
	locks   map[string]map[replicaID]bool
	parents map[client.DIDName][]client.DIDName
	// ruled are the DIDs with a rule that stays in Rucio to protect stored files. cached are the DIDs and rules
	// whose removal from Rucio must not delete replicas at once, because the source catalogue keeps those replicas
	// as a cache.
	ruled  map[client.DIDName]bool
	cached map[string]bool
	// spared are the replicas that must not be marked for deletion (get a tombstone) in Rucio, with the reason.
	spared  map[replicaID]error
	counted map[replicaID]bool
	unused  map[string]bool // by scope: true if the source catalogue has no DID in it
	reaping Reaping
	// unruled counts the replicas that the source catalogue keeps, and that no rule protects from deletion in
	// Rucio. pending are the replicas for which Rucio has a rule that has yet to lock them.
	unruled atomic.Int64
	pending syncMap[replicaID, bool]
	// borrowed maps each replica that the source catalogue keeps even after its rules expire to the time until
	// which it is kept.
	borrowed syncMap[replicaID, time.Time]
	// unmet lists, by file, the rules of the source catalogue that lack a lock on that file. awaited has, for each
	// file that still needs a copy, the replicas to copy from. needed is the time until which such a replica may
	// be needed as the source of a copy.
	unmet                  map[client.DIDName][]*client.Rule
	awaited                syncMap[client.DIDName, sourceReplicas]
	needed                 map[replicaID]time.Time
	sourceEnds, targetEnds *ruleEnds
}

func newGuard(ctx context.Context, r *run) (*reaperGuard, error) {
	rses, err := readStorages(ctx, r.target)
	g := &reaperGuard{
		run: r, rses: rses, overlapping: map[string][]string{}, names: map[string]string{}, ending: map[string]bool{}, held: map[string]bool{},
		leaving: map[attachmentLink]bool{}, locks: map[string]map[replicaID]bool{}, parents: map[client.DIDName][]client.DIDName{},
		ruled: map[client.DIDName]bool{}, cached: map[string]bool{}, spared: map[replicaID]error{},
		counted: map[replicaID]bool{}, unused: map[string]bool{}, temporary: map[string]bool{},
		unmet: map[client.DIDName][]*client.Rule{}, needed: map[replicaID]time.Time{},
	}
	g.sourceEnds, g.targetEnds = newSourceEnds(r.source), newRuleEnds(r.target, g.names)
	for name, at := range rses {
		var attributes map[string]any
		if attributes, err = r.target.RSEAttributes(ctx, name); err != nil {
			break
		}
		delay := attributes["tombstone_delay"]
		g.names[at.ID], g.temporary[name] = name, delay != nil && !slices.Contains([]string{"", "0", "false"}, fmt.Sprint(delay))
		for _, other := range r.owners.rses {
			if at.overlaps(r.owners.storages[other]) {
				g.overlapping[name] = append(g.overlapping[name], other)
			}
		}
	}
	return g, targetError(err)
}

// checkRemovals examines the items that the migration is about to remove from Rucio. It holds back each removal
// that could make Rucio delete a stored file that is still in use, and reports the files that the other removals
// will delete.
func (g *reaperGuard) checkRemovals(ctx context.Context) error {
	waiting := g.removals.waiting
	for _, one := range waiting[rankRule] {
		g.ending[one.rule] = true
	}
	for _, one := range slices.Concat(waiting[rankCollection], waiting[rankAttachment]) {
		g.leaving[attachmentLink{one.did, one.parent}] = true
	}
	for rank := rankRule; rank < rankReference; rank++ {
		for i := range waiting[rank] {
			one := &waiting[rank][i]
			err := g.checkRemoval(ctx, rank, one)
			if errors.Is(err, errHeldBack) {
				g.holdBack(rank, one, err)
			} else if err != nil {
				return err
			}
		}
	}
	if err := g.checkReplicas(ctx, waiting[rankReplica]); err != nil {
		return err
	}
	slices.Sort(g.reaping.Items)
	g.reaping.Unruled = g.unruled.Load()
	for at := range g.pending.snapshot() {
		if !g.pinRequests.has(at) {
			g.reaping.Unlocked++
		}
	}
	g.report.Reaper = &g.reaping
	if g.cfg.Reaping != nil {
		g.cfg.Reaping(g.reaping)
	}
	return nil
}

func (g *reaperGuard) holdBack(rank removalRank, one *removal, why error) {
	one.held = why
	g.noteInexactOnce(one.kind, one.item, whyHeld)
	switch rank {
	case rankRule:
		delete(g.ending, one.rule)
		g.held[one.rule], g.ruled[one.did] = true, true
	case rankAttachment:
		g.noteInexactOnce(kindCollection, nameOf(one.parent), whyChildren)
		fallthrough
	case rankCollection:
		delete(g.leaving, attachmentLink{one.did, one.parent})
	}
}

func (g *reaperGuard) checkRemoval(ctx context.Context, rank removalRank, one *removal) error {
	if err := g.checkScope(ctx, one.did.Scope); err != nil {
		return err
	}
	switch {
	case rank == rankRule:
		return g.checkRule(ctx, one)
	case rank == rankCollection && g.ruled[one.did]:
		return fmt.Errorf("%w, like its rule", errHeldBack)
	case rank == rankReplica:
		return nil
	}
	return g.checkRelease(ctx, one.did)
}

// checkScope returns errHeldBack, which blocks a removal from Rucio, if the source catalogue has no DID in the
// scope. The scope may never have been copied from Rucio, so its absence does not show that its DIDs were deleted.
func (g *reaperGuard) checkScope(ctx context.Context, scope string) error {
	if _, known := g.unused[scope]; !known {
		g.unused[scope] = true
		for _, err := range g.source.SearchDIDs(ctx, client.DIDSearch{Scope: scope, Type: "all"}) {
			if err != nil {
				return sourceError(err)
			}
			g.unused[scope] = false
			break
		}
	}
	if g.unused[scope] {
		return fmt.Errorf("%w: the source has no DID in the scope %s, which may never have been copied", errHeldBack, scope)
	}
	return nil
}

// checkRule returns errHeldBack, which blocks the rule's removal from Rucio, if the rule is Rucio's only
// protection for a stored file that the source catalogue uses.
func (g *reaperGuard) checkRule(ctx context.Context, one *removal) error {
	locks, err := g.locksOf(ctx, one.rule)
	if err != nil {
		return err
	}
	files := didSet{}
	for at := range locks {
		files[at.file] = true
	}
	all, err := g.findUses(ctx, setDifference(files, nil))
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(s *storedFile) bool { return !locks[s.replicaID] })
	for _, s := range all {
		// In a dry run (Compare), skip replicas that the source catalogue locks. A real migration would first add
		// the source's rules to Rucio, and those would protect the replicas.
		if s.use < useKept || s.use == useLocked && !g.copies {
			continue
		}
		if stays, err := g.staysLocked(ctx, s.replicaID); err != nil {
			return err
		} else if !stays {
			return s.heldBackError()
		}
	}
	if g.countReaped(all) {
		g.cached[one.rule], g.cached[nameOf(one.did)] = true, true
	}
	return nil
}

// checkRelease returns errHeldBack, which blocks the change, if detaching or removing a DID in Rucio would release
// the last lock on a stored file that the source catalogue uses.
func (g *reaperGuard) checkRelease(ctx context.Context, did client.DIDName) error {
	var files []client.DIDName
	for file, err := range g.target.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{did}, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}) {
		if errors.Is(err, client.ErrNotFound) {
			break
		}
		if err != nil {
			return targetError(err)
		}
		files = append(files, client.DIDName{Scope: file.Scope, Name: file.Name})
	}
	all, err := g.findUses(ctx, files)
	if err != nil {
		return err
	}
	var released []*storedFile
	for _, s := range all {
		// In a dry run (Compare), skip replicas that the source catalogue locks. A real migration would first add
		// the source's rules to Rucio, and those would protect the replicas.
		if s.use == useLocked && !g.copies {
			continue
		}
		ruled, err := g.lockingDIDs(ctx, s.replicaID)
		if err != nil {
			return err
		}
		stays, err := g.staysBelow(ctx, s.file, ruled)
		switch {
		case err != nil:
			return err
		case stays || len(ruled) == 0:
		case s.use >= useKept:
			return s.heldBackError()
		default:
			released = append(released, s)
		}
	}
	g.countReaped(released)
	return nil
}

func (s *storedFile) heldBackError() error {
	why := s.user
	switch s.use {
	case useKept:
		why = "the source keeps it without a tombstone, or as the last copy"
	case useLocked:
		why = "the source locks it, and no other rule of Rucio does yet; " + adviceDaemons
	}
	return fmt.Errorf("%w, or its reaper would delete the stored file of %s: %s", errHeldBack, s.replicaID, why)
}

// checkReplicas examines the replicas that the migration is about to remove from Rucio. It adds those whose stored
// files the source catalogue still uses to g.spared, which keeps them, and counts the others for the report.
func (g *reaperGuard) checkReplicas(ctx context.Context, removals []removal) error {
	doomed, files := map[replicaID]bool{}, didSet{}
	for _, one := range removals {
		for _, rse := range one.rses {
			if one.held == nil {
				doomed[replicaID{one.did, rse}], files[one.did] = true, true
			}
		}
	}
	all, err := g.findUses(ctx, setDifference(files, nil))
	for _, s := range all {
		switch {
		case !doomed[s.replicaID]:
		case s.use >= useKept:
			g.spared[s.replicaID] = s.heldBackError()
			g.noteInexactOnce(kindReplica, s.String(), whyHeld)
			// If the source catalogue uses the same stored file for another replica, request a rule that protects
			// this replica in Rucio: it may have an old tombstone there, or rules that expire.
			if s.use == useOther && s.user != unknownUser {
				g.pinRequests.add(s.replicaID)
			}
		default:
			s.use = useNone
			g.countReaped([]*storedFile{s})
		}
	}
	return err
}

// countReaped adds the replicas that Rucio will delete from storage to the migration's report. It reports whether
// the source catalogue keeps any of them as a cached copy.
func (g *reaperGuard) countReaped(all []*storedFile) (cached bool) {
	for _, s := range all {
		cached = cached || s.use == useCache
		if s.use > useCache || g.counted[s.replicaID] {
			continue
		}
		g.counted[s.replicaID] = true
		if r := &g.reaping; s.use == useNone {
			r.Files, r.Bytes = r.Files+1, r.Bytes+s.bytes
		} else {
			r.CachedFiles, r.CachedBytes = r.CachedFiles+1, r.CachedBytes+s.bytes
		}
		if len(g.reaping.Items) < maxNamedItems {
			g.reaping.Items = append(g.reaping.Items, s.String())
		}
	}
	return cached
}

// keepsCache reports whether removing a rule or DID from Rucio must not delete its replicas at once, because the
// source catalogue of the migration keeps them as a cache.
func (g *reaperGuard) keepsCache(item string) bool { return g != nil && g.cached[item] }

// whyProtected returns why Rucio's reaper must not delete a replica, or nil. g may be nil.
func (g *reaperGuard) whyProtected(at replicaID) error {
	if g == nil {
		return nil
	}
	return g.spared[at]
}

// setTombstone lets Rucio's reaper delete a replica.
func (r *run) setTombstone(ctx context.Context, at replicaID) error {
	if err := r.guard.whyProtected(at); err != nil {
		return err
	}
	doomed := map[string]string{"rse": at.rse, "scope": at.file.Scope, "name": at.file.Name}
	return r.target.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, map[string]any{"replicas": []any{doomed}}, nil)
}
