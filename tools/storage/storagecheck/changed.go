package storagecheck

import (
	"context"
	"errors"
	"hash/maphash"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// changedFiles is the set of files whose replica at an RSE has changed in its state, path or
// existence since a time. A replica's update time also changes when a rule locks or releases it,
// which says nothing about the storage. Only the change feed tells the two apart.
type changedFiles struct {
	seed maphash.Seed
	// files holds hashes of the changed files' names, because there may be millions of them. The storage check
	// skips changed files, so a hash collision only makes it skip one more.
	files map[uint64]struct{}
	// all is set if the change feed does not reach back far enough, so that any file may have
	// changed.
	all bool
}

func (c *changedFiles) hashDID(scope, name string) uint64 {
	return maphash.String(c.seed, scope+"\t"+name)
}

func (c *changedFiles) has(scope, name string) bool {
	_, found := c.files[c.hashDID(scope, name)]
	return c.all || found
}

// readChanges reads the change feed, and returns the files whose replica at the RSE has changed
// since a time.
func readChanges(ctx context.Context, c *client.Client, rse string, since time.Time) (*changedFiles, error) {
	changed := &changedFiles{seed: maphash.MakeSeed(), files: map[uint64]struct{}{}}
	since = since.Truncate(time.Second) // replica dumps have times in whole seconds
	revision, found, err := revisionBefore(ctx, c, since)
	if err != nil || !found {
		changed.all = true
		return changed, ctx.Err()
	}
	for change, err := range c.Changes(ctx, client.ChangeQuery{Since: revision, Kinds: "replica", RSEs: rse, Present: true}) {
		if err != nil {
			changed.all = true // the feed has been trimmed, or the node has no feed
			return changed, ctx.Err()
		}
		if !change.Time.Before(since) && (change.Old != change.New || change.Path != "") {
			changed.files[changed.hashDID(change.Scope, change.Name)] = struct{}{}
		}
	}
	return changed, nil
}

// closeRevisions is the precision of the binary search for the change feed's revision at a given time. The result
// is at most this many revisions too early.
const closeRevisions = 10_000

// revisionBefore finds, by binary search, a revision of the change feed shortly before the time
// since. It returns false if the feed does not reach back that far.
func revisionBefore(ctx context.Context, c *client.Client, since time.Time) (revision uint64, found bool, err error) {
	first, err := nextChange(ctx, c, 0)
	if gone, ok := errors.AsType[*client.Error](err); ok && errors.Is(err, client.ErrChangesGone) {
		revision = gone.Oldest
		first, err = nextChange(ctx, c, revision)
	}
	if err != nil || first.Kind == client.KindHeartbeat || !first.Time.Before(since) {
		return 0, false, err
	}
	revision = max(revision, first.Revision-1) // revisions before the first event may have been trimmed
	last := first.Revision
	for change, err := range c.Changes(ctx, client.ChangeQuery{OnlyNew: true, Present: true, Heartbeats: true}) {
		if err != nil {
			return 0, false, err
		}
		last = change.Revision
	}
	for revision+closeRevisions < last {
		middle := revision + (last-revision)/2
		change, err := nextChange(ctx, c, middle)
		if err != nil {
			return 0, false, err
		}
		if change.Time.Before(since) {
			revision = middle
		} else {
			last = middle
		}
	}
	return revision, true, nil
}

// nextChange returns the first event of the change feed after a revision. If there is none, it returns the feed's
// heartbeat, an event that reports no change.
func nextChange(ctx context.Context, c *client.Client, revision uint64) (next client.Change, err error) {
	for change, err := range c.Changes(ctx, client.ChangeQuery{Since: revision, Present: true, Heartbeats: true}) {
		return change, err
	}
	return next, errors.New("the change feed has ended without a response")
}
