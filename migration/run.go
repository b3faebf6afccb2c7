package migration

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// run is one comparison of source and target, which also changes the target if copies is set.
type run struct {
	*tally
	cfg            Config
	source, target *client.Client
	copies         bool
	// self is the account that changes the target.
	self string
	// system is the target.
	system system
	// zeroPriority is that of the source.
	zeroPriority zeroPriority
	origin       origin
	owners       owners
	removals     removals
	// guard is nil unless the target is a Rucio.
	guard *guard
	// activating is held while an account is active only to be given something.
	activating sync.Mutex
	// ended are collections that the source is about to remove. overdue are those that a locked rule keeps, with their ends.
	ended   shared[client.DIDName, bool]
	overdue shared[client.DIDName, string]
	// damaged are files with a bad or unavailable replica at the source.
	damaged    shared[client.DIDName, bool]
	anyDamaged atomic.Bool
	// repairing are the ids of rules of the target that wait only for such files.
	repairing shared[string, bool]
	outages   map[spot]outage
	// declared has the replicas that are declared bad or suspicious at the source.
	declared map[spot]string
	// closing are the containers that are still to be closed.
	closing shared[client.DIDName, *content]
	// doubted are replicas that the source uses, and that may have a tombstone in Rucio.
	doubted shared[spot, doubt]
}

// Copy makes the target equal to the source: it adds what is missing, updates what differs, and removes what
// is gone at the source. Items that the target refuses are reported and left unchanged. The error is
// ErrTooManyRemovals if more than Config.MaxDelete items are gone; all else is copied then.
func Copy(ctx context.Context, cfg Config) (Report, error) { return start(ctx, cfg, true) }

// Compare reports what Copy would do, and changes nothing.
func Compare(ctx context.Context, cfg Config) (Report, error) { return start(ctx, cfg, false) }

func start(ctx context.Context, cfg Config, copies bool) (Report, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return Report{}, err
	}
	r := &run{tally: &tally{cfg: &cfg, began: time.Now(), compares: !copies}, cfg: cfg, source: cfg.Source, target: cfg.Target, copies: copies}
	r.removals.most = cfg.MaxDelete
	if err = r.all(ctx); err != nil && !errors.Is(err, ErrTooManyRemovals) {
		r.report.Tables = nil
	}
	return r.finish(), err
}

// all compares everything in an order in which each item finds what it refers to.
func (r *run) all(ctx context.Context) error {
	scopes, err := r.begin(ctx)
	if err != nil {
		return err
	}
	each := func(step func(context.Context, string) error) func(context.Context) error {
		return func(ctx context.Context) error { return eachScope(ctx, scopes, step) }
	}
	references := func(kinds []references) func(context.Context) error {
		return func(ctx context.Context) error { return r.compareReferences(ctx, kinds) }
	}
	var (
		outages []outage
		tooMany error
	)
	steps := []func(context.Context) error{
		func(ctx context.Context) error { return targetError(r.renameRSEs(ctx)) },
		references(referenceKinds),
		func(ctx context.Context) (err error) {
			r.outages, outages, err = readOutages(ctx, r.source)
			return sourceError(err)
		},
		r.readDamage, r.startGuard, each(r.checkDetails), each(r.findUnmet), each(r.compareFiles), each(r.compareCollections),
		each(r.compareContents), r.closeContainers, each(r.findEndedRules), references(subscriptionKinds), r.compareDeclarations,
	}
	remove := func(ctx context.Context) error {
		err := r.removeAll(ctx)
		if errors.Is(err, ErrTooManyRemovals) {
			tooMany, err = err, nil
		}
		return err
	}
	if r.system.rucio { // new rules lock replicas before old ones release them
		steps = append(steps, each(r.compareRules), each(r.compareTombstones),
			func(ctx context.Context) error { return r.guard.doubtBorrowed(ctx) }, func(ctx context.Context) error { return r.guard.doubtSources(ctx) },
			remove, func(ctx context.Context) error { return r.guard.pinDoubted(ctx) })
	} else { // a rule must not choose a replica that is about to go
		steps = append(steps, remove, each(r.compareRules), each(r.compareTombstones))
	}
	steps = append(steps, func(ctx context.Context) error { return r.compareOutages(ctx, outages) })
	for _, step := range append(steps, r.compareOverdue, each(r.compareHistories), r.compareLosses, r.compareQuarantine, r.balance) {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return tooMany
}

// begin finds out what both servers are, and returns the scopes to copy.
func (r *run) begin(ctx context.Context) ([]string, error) {
	self, err := r.target.Whoami(ctx)
	if err != nil {
		return nil, targetError(err)
	}
	r.self = self.Account
	if r.system, err = readSystem(ctx, r.target); err != nil {
		return nil, targetError(err)
	}
	if r.zeroPriority, err = readZeroPriority(ctx, r.source); err != nil {
		return nil, sourceError(err)
	}
	if err = r.readOrigin(ctx); err != nil {
		return nil, sourceError(err)
	}
	if r.cfg.UnlockedAsCache && (!r.origin.isRucioAPI() || !r.system.setsTombstones) {
		return nil, fmt.Errorf("%w: unlocked replicas become a cache only in a copy from Rucio's API to a Dapple with feature level 10; "+
			"other sources tell their tombstones", ErrConfig)
	}
	if r.owners, err = readOwners(ctx, r.source); err != nil {
		return nil, sourceError(err)
	}
	if err := r.readSourceAccounts(ctx); err != nil {
		return nil, err
	}
	return r.scopes(ctx)
}

func (r *run) startGuard(ctx context.Context) (err error) {
	if r.system.rucio {
		r.guard, err = newGuard(ctx, r)
		r.cannotRead("tombstones that Rucio has: to list them, compare from its database with the source as the target")
	}
	return err
}

const whyScope = "in a scope that was not asked for"

// covers reports whether the DIDs of a scope are copied.
func (r *run) covers(scope string) bool {
	return len(r.cfg.Scopes) == 0 || slices.Contains(r.cfg.Scopes, scope)
}

// scopes returns the scopes to copy.
func (r *run) scopes(ctx context.Context) ([]string, error) {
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

// fromBoth reads something from the source and the target at the same time.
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

// ErrSource is in the chain of an error that came from the source, not the target.
var ErrSource = errors.New("source")

// sourceError and targetError say on which side an error happened, if there is one.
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

// isRefusal reports whether an error is about the items of a request. A repeat would not help, and the next
// request may succeed. A Rucio answers with 500 to many a value that it does not expect.
func isRefusal(err error) bool {
	var answer *client.Error
	if !errors.As(err, &answer) || errors.Is(err, client.ErrUnauthenticated) {
		return false
	}
	return answer.Status >= 400 && answer.Status < 500 || errors.Is(err, client.ErrBlocked) ||
		answer.Class == "UnsupportedOperation" || answer.Status == http.StatusInternalServerError && answer.Node == ""
}

// isUnknown reports whether a read failed because the server lacks an item, or takes no item of that name.
func isUnknown(err error) bool {
	return errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrInvalid) || hasClass(err, "AccountNotFound") // at times with 500
}

// collect reads a list to its end.
func collect[T any](list iter.Seq2[T, error]) (all []T, err error) {
	for one, err := range list {
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// hasClass reports whether an error is an answer of a class, which the API's errors have for programs.
func hasClass(err error, class string) bool {
	var answer *client.Error
	return errors.As(err, &answer) && answer.Class == class
}

// inParts changes items with few requests. A server refuses a request as a whole, so inParts splits a refused
// request in halves, down to the items at fault.
func inParts[T any](items []T, change func([]T) error, refuse func(T, error)) error {
	if len(items) == 0 {
		return nil
	}
	err := change(items)
	switch {
	case err == nil || !isRefusal(err):
		return err
	case len(items) == 1:
		refuse(items[0], err)
		return nil
	}
	half := len(items) / 2
	if err := inParts(items[:half], change, refuse); err != nil {
		return err
	}
	return inParts(items[half:], change, refuse)
}
