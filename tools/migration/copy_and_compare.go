package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// run is one comparison of source and target, which also changes the target if copies is set. It has the
// state, reads and writes that all steps share. The steps themselves belong to one copier per kind of item.
type run struct {
	*tally
	cfg            Config
	source, target *client.Client
	copies         bool
	// self is the account as which the migration is logged in at its target.
	self string
	// system describes the server that the migration writes to, such as whether it is Rucio or Dapple. origin
	// describes the server that it reads from.
	system targetInfo
	// zeroPriority says how the source server reads a protocol priority of 0. Depending on the server and its
	// version, 0 may mean the first choice, or that the operation is disabled.
	zeroPriority zeroPriority
	origin       sourceInfo
	owners       owners
	removals     removalQueue
	// guard keeps removals at the target from making Rucio's reaper delete stored files that the source still uses.
	// It is nil unless the target is a Rucio server.
	guard *reaperGuard
	// activating is held while a suspended account is temporarily activated at the target, so that items can be
	// created for it.
	activating sync.Mutex
	// ended are the expired collections that the source is about to remove. overdue has the expiry times of expired
	// collections that stay because they have a locked rule, which cannot be deleted.
	ended   syncMap[client.DIDName, bool]
	overdue syncMap[client.DIDName, string]
	// damaged are files with a bad or unavailable replica at the source.
	damaged    syncMap[client.DIDName, bool]
	anyDamaged atomic.Bool
	outages    map[replicaID]outage
	// declared has the replicas that are declared bad or suspicious at the source.
	declared map[replicaID]string
	// pinRequests are the replicas that need a pin: a rule that keeps the target, a Rucio server, from deleting
	// them. The source still uses them, and the target may have marked them for deletion with a tombstone.
	pinRequests syncMap[replicaID, pinRequest]
	// rseAttributes has the attributes that the comparison has read, and minFreeSpace that limit of the source's RSEs.
	rseAttributes syncMap[rseAt, map[string]any]
	minFreeSpace  syncMap[string, int64]
}

// Copy makes the target equal to the source: it adds missing items, updates items that differ, and removes
// items that are gone at the source. Items that the target refuses are reported and left unchanged. If more
// than Config.MaxDelete items are gone, Copy removes none, copies everything else, and returns
// ErrTooManyRemovals.
func Copy(ctx context.Context, cfg Config) (Report, error) { return startRun(ctx, cfg, true) }

// Compare reports what Copy would do, and changes nothing.
func Compare(ctx context.Context, cfg Config) (Report, error) { return startRun(ctx, cfg, false) }

func startRun(ctx context.Context, cfg Config, copies bool) (Report, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return Report{}, err
	}
	r := &run{tally: &tally{cfg: &cfg, began: time.Now(), compares: !copies}, cfg: cfg, source: cfg.Source, target: cfg.Target, copies: copies}
	r.removals.most = cfg.MaxDelete
	if err = r.compareAll(ctx); err != nil && !errors.Is(err, ErrTooManyRemovals) {
		r.report.Tables = nil
	}
	return r.finishReport(), err
}

// compareAll runs all steps of the comparison, ordered so that each item comes after the items that it refers to.
func (r *run) compareAll(ctx context.Context) error {
	scopes, err := r.inspectServers(ctx)
	if err != nil {
		return err
	}
	files, collections, rules := &fileCopier{r}, &collectionCopier{run: r}, &ruleCopier{run: r}
	referenceData, declarations, tombstones := &referenceCopier{r}, &declarationCopier{r}, &tombstoneCopier{r}
	each := func(step func(context.Context, string) error) func(context.Context) error {
		return func(ctx context.Context) error { return eachScope(ctx, scopes, step) }
	}
	references := func(kinds []referenceKind) func(context.Context) error {
		return func(ctx context.Context) error { return referenceData.compareReferences(ctx, kinds) }
	}
	var (
		outages []outage
		tooMany error
	)
	steps := []func(context.Context) error{
		func(ctx context.Context) error { return targetError(referenceData.renameRSEs(ctx)) },
		references(referenceKinds),
		func(ctx context.Context) (err error) {
			r.outages, outages, err = readOutages(ctx, r.source)
			return sourceError(err)
		},
		r.readSourceDeclarations, r.startGuard, each(r.findUnmetRules),
		each(files.compareFiles), each(collections.compareCollections), each(collections.compareContents), collections.closeContainers,
		each(rules.findEndedRules), references(subscriptionKinds), declarations.compareDeclarations,
	}
	remove := func(ctx context.Context) error {
		err := r.removeAll(ctx)
		if errors.Is(err, ErrTooManyRemovals) {
			tooMany, err = err, nil
		}
		return err
	}
	// If the migration's target is Rucio, add the new rules before removing anything. They then lock the replicas
	// before the old rules release them to the reaper, Rucio's deletion daemon.
	if r.system.rucio {
		steps = append(steps, each(rules.compareRules), each(tombstones.compareTombstones),
			func(ctx context.Context) error { return r.guard.requestPinsForBorrowed(ctx) }, func(ctx context.Context) error { return r.guard.requestPinsForSources(ctx) },
			remove, func(ctx context.Context) error { return r.guard.addRequestedPins(ctx) })
	} else {
		// If the migration's target is Dapple, first remove the items that the source no longer has, so that no new
		// rule locks a file that is about to be detached from its dataset.
		steps = append(steps, remove, each(rules.compareRules), each(tombstones.compareTombstones))
	}
	steps = append(steps, func(ctx context.Context) error { return declarations.compareOutages(ctx, outages) },
		collections.compareOverdue, each(collections.compareHistories), declarations.compareLosses, declarations.compareQuarantine, r.reconcileCounts)
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}

	r.hintAtScratchSpace()
	return tooMany
}

// inspectServers detects the kinds of both servers, reads the source's accounts and RSEs, and returns the scopes to copy.
func (r *run) inspectServers(ctx context.Context) ([]string, error) {
	self, err := r.target.Whoami(ctx)
	if err != nil {
		return nil, targetError(err)
	}
	r.self = self.Account
	if err := r.target.RefuseConfined(ctx, "a migration"); err != nil {
		return nil, targetError(err)
	}
	if r.system, err = readSystem(ctx, r.target); err != nil {
		return nil, targetError(err)
	}
	if r.zeroPriority, err = readZeroPriority(ctx, r.source); err != nil {
		return nil, sourceError(err)
	}
	if err = r.readOrigin(ctx); err != nil {
		return nil, sourceError(err)
	}
	if r.cfg.UnlockedAsCache && (!r.origin.isRucioAPI() || r.system.rucio) {
		return nil, fmt.Errorf("%w: unlocked replicas become a cache only in a copy from Rucio's API to a Dapple; "+
			"other sources tell their tombstones", ErrConfig)
	}
	if r.owners, err = readOwners(ctx, r.source); err != nil {
		return nil, sourceError(err)
	}
	if err := r.warnOfOriginals(ctx); err != nil {
		return nil, sourceError(err)
	}
	if err := r.readSourceAccounts(ctx); err != nil {
		return nil, err
	}
	if err := r.checkConfinement(ctx); err != nil {
		return nil, err
	}
	return r.scopesToCopy(ctx)
}

func (r *run) startGuard(ctx context.Context) (err error) {
	if r.system.rucio {
		r.guard, err = newGuard(ctx, r)
		r.noteUnreadable("tombstones that Rucio has: to list them, compare from its database with the source as the target")
	}
	return err
}

const whyScope = "in a scope that was not asked for"

// coversScope reports whether the DIDs of a scope are copied.
func (r *run) coversScope(scope string) bool {
	return len(r.cfg.Scopes) == 0 || slices.Contains(r.cfg.Scopes, scope)
}

// scopesToCopy returns Config.Scopes, or all scopes of the source. It returns ErrConfig if the source lacks a
// configured scope.
func (r *run) scopesToCopy(ctx context.Context) ([]string, error) {
	all, err := r.source.Scopes(ctx)
	if err != nil || len(r.cfg.Scopes) == 0 {
		return all, sourceError(err)
	}
	for _, scope := range r.cfg.Scopes {
		if !slices.Contains(all, scope) {
			return nil, fmt.Errorf("%w: the source has no scope %s", ErrConfig, scope)
		}
	}
	return r.cfg.Scopes, nil
}

// fromBoth calls read for the source (there) and the target (here) concurrently.
func fromBoth[T any](ctx context.Context, r *run, read func(context.Context, *client.Client) (T, error)) (there, here T, err error) {
	g, reading := errgroup.WithContext(ctx)
	g.Go(func() (err error) {
		there, err = read(reading, r.source)
		return sourceError(err)
	})
	g.Go(func() (err error) {
		here, err = read(reading, r.target)
		return targetError(err)
	})
	err = g.Wait()
	return there, here, err
}

func eachScope(ctx context.Context, scopes []string, step func(context.Context, string) error) error {
	for _, scope := range scopes {
		if err := step(ctx, scope); err != nil {
			return fmt.Errorf("scope %s: %w", scope, err)
		}
	}
	return nil
}

// ErrSource is wrapped by every error that comes from the source rather than the target.
var ErrSource = errors.New("source")

// sourceError marks an error as coming from the migration's source server. It returns nil for nil.
func sourceError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrSource, err)
}

func targetError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("target: %w", err)
}

// isItemRefused reports whether a server rejected the items of a request, so that a retry would not help, but other
// requests may succeed.
func isItemRefused(err error) bool {
	return apicheck.IsRefusal(err, apicheck.AlsoBlocked, apicheck.AlsoUnsupported, apicheck.AlsoRucioFailure)
}

// isUnknown reports whether a read failed because the server lacks an item, or considers its name invalid.
func isUnknown(err error) bool {
	// Rucio sometimes sends AccountNotFound with status 500, which does not match ErrNotFound.
	return errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrInvalid) || hasClass(err, "AccountNotFound")
}

// hasClass reports whether an error is an API error with an exception class, such as "DuplicateRule".
func hasClass(err error, class string) bool {
	answer, ok := errors.AsType[*client.Error](err)
	return ok && answer.Class == class
}

// sendBisecting calls change with all items. A server refuses a request as a whole, so after a refusal it
// retries each half, down to single items. It calls refuse for each item that is refused alone.
func sendBisecting[T any](items []T, change func([]T) error, refuse func(T, error)) error {
	if len(items) == 0 {
		return nil
	}
	err := change(items)
	switch {
	case err == nil || !isItemRefused(err):
		return err
	case len(items) == 1:
		refuse(items[0], err)
		return nil
	}
	half := len(items) / 2
	if err := sendBisecting(items[:half], change, refuse); err != nil {
		return err
	}
	return sendBisecting(items[half:], change, refuse)
}
