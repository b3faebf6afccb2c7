package migration

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// Reaping describes the files that Rucio's reaper deletes from storage because of a run. It deletes less if
// rules of Rucio still lock some of the replicas.
type Reaping struct {
	// Files and Bytes count replicas that the source has deleted, or is about to.
	Files int64  `json:"files"`
	Bytes uint64 `json:"bytes"`
	// CachedFiles and CachedBytes count replicas that lose their rules, and are deleted when their RSE needs space.
	CachedFiles int64  `json:"cached_files"`
	CachedBytes uint64 `json:"cached_bytes"`
	// Items names the first 1000 replicas of both kinds.
	Items []string `json:"items,omitempty"`
	// Unruled and Unlocked count replicas that the source keeps, that get no pin, and that may have an old tombstone in Rucio.
	// No rule locks the former. A rule of Rucio has yet to lock the latter.
	Unruled  int64 `json:"kept_without_rule"`
	Unlocked int64 `json:"not_locked_yet"`
	// Unprotected is set if the source is too old to tell which replicas it keeps, so that last copies get no pins.
	Unprotected bool `json:"last_copies_unprotected,omitempty"`
}

// Warning returns a line for people about each kind of replica that the run cannot protect, or "" if there are none.
func (r Reaping) Warning() string {
	var lines []string
	if r.Unprotected {
		lines = append(lines, "last copies are not protected from Rucio's reaper, because the source does not tell which replicas it keeps; "+
			"upgrade the source first")
	}
	if r.Unruled+r.Unlocked > 0 {
		lines = append(lines, fmt.Sprintf("Rucio may have old tombstones for up to %d replicas that the source keeps without a rule, and %d that its rules "+
			"have yet to lock; before you start its reaper, list them with --verify from its database", r.Unruled, r.Unlocked))
	}
	return strings.Join(lines, "\n")
}

// String returns the numbers as a line for people.
func (r Reaping) String() string {
	return fmt.Sprintf("Rucio's reaper will delete %d files (%d bytes), and %d more (%d bytes) when it needs space", r.Files, r.Bytes, r.CachedFiles, r.CachedBytes)
}

// errHeldBack is in the chain of the reason why an item stays in Rucio.
var errHeldBack = errors.New("kept in Rucio")

const adviceDaemons = "run rucio-judge-injector --run-once, rucio-judge-cleaner --run-once and rucio-judge-evaluator --run-once, then repeat the copy"

const whyHeld = "gone at the source, but kept in Rucio to protect stored files"

// link is the attachment of a DID to a collection. Without a parent, it stands for a collection with all its attachments.
type link struct{ child, parent client.DIDName }

// guard keeps the removals in a Rucio from deleting stored files that the source uses. Removals name items of the
// catalogue, but Rucio's daemons turn most of them into tombstones, and its reaper deletes by PFN.
type guard struct {
	*run
	// rses are Rucio's. overlapping has the source's RSEs that may have the same files as each of them.
	rses        storages
	overlapping map[string][]string
	names       map[string]string // of RSEs by id: lists of locks keep the old name of an RSE for a while
	// temporary are the RSEs at which Rucio gives each new replica a tombstone.
	temporary map[string]bool
	// ending are the ids of the rules that are removed, and held of those that are held back. leaving are the links that are removed.
	ending, held map[string]bool
	leaving      map[link]bool
	// locks and parents remember what Rucio has told of rules and collections.
	locks   map[string]map[spot]bool
	parents map[client.DIDName][]client.DIDName
	// ruled are DIDs with a rule that is held back. cached are DIDs and rules whose end must not purge replicas.
	ruled  map[client.DIDName]bool
	cached map[string]bool
	// spared are replicas that must not get a tombstone.
	spared  map[spot]error
	counted map[spot]bool
	unused  map[string]bool // scopes
	reaping Reaping
	// unruled counts Reaping.Unruled. pending are the replicas that a rule of Rucio has yet to lock.
	unruled atomic.Int64
	pending shared[spot, bool]
	// borrowed has until when the source keeps replicas that its rules only borrow.
	borrowed shared[spot, time.Time]
	// unmet are the source's rules that lack a lock on a file. awaited are the files for which a rule waits, and needed has until
	// when such a rule may need a replica.
	unmet                  map[client.DIDName][]*client.Rule
	awaited                shared[client.DIDName, sources]
	needed                 map[spot]time.Time
	sourceEnds, targetEnds *ruleEnds
}

func newGuard(ctx context.Context, r *run) (*guard, error) {
	rses, err := readStorages(ctx, r.target)
	g := &guard{
		run: r, rses: rses, overlapping: map[string][]string{}, names: map[string]string{}, ending: map[string]bool{}, held: map[string]bool{},
		leaving: map[link]bool{}, locks: map[string]map[spot]bool{}, parents: map[client.DIDName][]client.DIDName{},
		ruled: map[client.DIDName]bool{}, cached: map[string]bool{}, spared: map[spot]error{},
		counted: map[spot]bool{}, unused: map[string]bool{}, temporary: map[string]bool{},
		unmet: map[client.DIDName][]*client.Rule{}, needed: map[spot]time.Time{},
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

// check holds back the removals that endanger a stored file, and announces what the others delete.
func (g *guard) check(ctx context.Context) error {
	waiting := g.removals.waiting
	for _, one := range waiting[rankRule] {
		g.ending[one.rule] = true
	}
	for _, one := range slices.Concat(waiting[rankCollection], waiting[rankAttachment]) {
		g.leaving[link{one.did, one.parent}] = true
	}
	for rank := rankRule; rank < rankReference; rank++ {
		for i := range waiting[rank] {
			one := &waiting[rank][i]
			err := g.checkOne(ctx, rank, one)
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
		if !g.doubted.has(at) {
			g.reaping.Unlocked++
		}
	}
	g.report.Reaper = &g.reaping
	if g.cfg.Reaping != nil {
		g.cfg.Reaping(g.reaping)
	}
	return nil
}

func (g *guard) holdBack(rank removalRank, one *removal, why error) {
	one.held = why
	g.alterOnce(one.kind, one.item, whyHeld)
	switch rank {
	case rankRule:
		delete(g.ending, one.rule)
		g.held[one.rule], g.ruled[one.did] = true, true
	case rankAttachment:
		g.alterOnce(kindCollection, nameOf(one.parent), whyChildren)
		fallthrough
	case rankCollection:
		delete(g.leaving, link{one.did, one.parent})
	}
}

func (g *guard) checkOne(ctx context.Context, rank removalRank, one *removal) error {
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

// checkScope holds back everything in a scope of which the source has only the name.
func (g *guard) checkScope(ctx context.Context, scope string) error {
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

// checkRule holds back a rule that is all that keeps a file in Rucio which the source uses.
func (g *guard) checkRule(ctx context.Context, one *removal) error {
	locks, err := g.locksOf(ctx, one.rule)
	if err != nil {
		return err
	}
	files := didSet{}
	for at := range locks {
		files[at.file] = true
	}
	all, err := g.examine(ctx, without(files, nil))
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(s *stored) bool { return !locks[s.spot] })
	for _, s := range all {
		if s.use < useKept || s.use == useLocked && !g.copies { // a copy adds the source's rules first
			continue
		}
		if stays, err := g.staysLocked(ctx, s.spot); err != nil {
			return err
		} else if !stays {
			return s.danger()
		}
	}
	if g.count(all) {
		g.cached[one.rule], g.cached[nameOf(one.did)] = true, true
	}
	return nil
}

// checkRelease holds back the removal of a DID from its collections, if their rules are all that keeps a file which the source uses.
func (g *guard) checkRelease(ctx context.Context, did client.DIDName) error {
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
	all, err := g.examine(ctx, files)
	if err != nil {
		return err
	}
	var released []*stored
	for _, s := range all {
		if s.use == useLocked && !g.copies { // a copy adds the source's rules first
			continue
		}
		ruled, err := g.lockers(ctx, s.spot)
		if err != nil {
			return err
		}
		stays, err := g.staysBelow(ctx, s.file, ruled)
		switch {
		case err != nil:
			return err
		case stays || len(ruled) == 0:
		case s.use >= useKept:
			return s.danger()
		default:
			released = append(released, s)
		}
	}
	g.count(released)
	return nil
}

func (s *stored) danger() error {
	why := s.user
	switch s.use {
	case useKept:
		why = "the source keeps it without a tombstone, or as the last copy"
	case useLocked:
		why = "the source locks it, and no other rule of Rucio does yet; " + adviceDaemons
	}
	return fmt.Errorf("%w, or its reaper would delete the stored file of %s: %s", errHeldBack, s.spot, why)
}

// checkReplicas spares the replicas whose files the source uses.
func (g *guard) checkReplicas(ctx context.Context, removals []removal) error {
	doomed, files := map[spot]bool{}, didSet{}
	for _, one := range removals {
		for _, rse := range one.rses {
			if one.held == nil {
				doomed[spot{one.did, rse}], files[one.did] = true, true
			}
		}
	}
	all, err := g.examine(ctx, without(files, nil))
	for _, s := range all {
		switch {
		case !doomed[s.spot]:
		case s.use >= useKept:
			g.spared[s.spot] = s.danger()
			g.alterOnce(kindReplica, s.String(), whyHeld)
			if s.use == useOther && s.user != unknownUser { // it may have an old tombstone, or rules that expire
				g.doubted.add(s.spot)
			}
		default:
			s.use = useNone
			g.count([]*stored{s})
		}
	}
	return err
}

// count counts the replicas that the reaper will delete, and reports whether any of them is a cache at the source.
func (g *guard) count(all []*stored) (cached bool) {
	for _, s := range all {
		cached = cached || s.use == useCache
		if s.use > useCache || g.counted[s.spot] {
			continue
		}
		g.counted[s.spot] = true
		if r := &g.reaping; s.use == useNone {
			r.Files, r.Bytes = r.Files+1, r.Bytes+s.bytes
		} else {
			r.CachedFiles, r.CachedBytes = r.CachedFiles+1, r.CachedBytes+s.bytes
		}
		if len(g.reaping.Items) < namedItems {
			g.reaping.Items = append(g.reaping.Items, s.String())
		}
	}
	return cached
}

// keepsCache reports whether the end of a rule or DID in Rucio must leave its replicas as a cache, as it has at the source.
func (g *guard) keepsCache(item string) bool { return g != nil && g.cached[item] }

// danger returns why Rucio's reaper must not get a replica, or nil.
func (g *guard) danger(at spot) error {
	if g == nil {
		return nil
	}
	return g.spared[at]
}

// setTombstone lets Rucio's reaper delete a replica.
func (r *run) setTombstone(ctx context.Context, at spot) error {
	if err := r.guard.danger(at); err != nil {
		return err
	}
	doomed := map[string]string{"rse": at.rse, "scope": at.file.Scope, "name": at.file.Name}
	return r.target.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, map[string]any{"replicas": []any{doomed}}, nil)
}
