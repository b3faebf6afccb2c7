package notify

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// queuedItems is the maximum number of items by which the feed reader may be ahead of a target. A higher
// value costs memory if the target is down.
const queuedItems = 500

// item is an element of a target's queue: either a message, or a marker that all messages up to a revision (settled)
// have been queued.
type item struct {
	message *Message
	settled uint64
}

// follower turns the change feed into notification messages for one receiver, such as a message broker.
type follower struct {
	api     *client.Client
	writer  writer
	items   chan item
	settled uint64 // the notification messages for all change feed events up to this revision have been queued
	read    uint64 // the last revision that was read from the change feed
	once    bool
	logger  *slog.Logger
	heard   *atomic.Int64
}

// followFeed reads the feed until the context ends or the catalogue returns a permanent error.
func (f *follower) followFeed(ctx context.Context) error {
	f.read = f.settled
	query := client.ChangeQuery{Since: f.settled, Kinds: f.writer.eventKinds(), Heartbeats: true, Present: f.once}
	for e, err := range f.api.Changes(ctx, query) {
		if err != nil {
			return err
		}
		f.heard.Store(time.Now().UnixMicro())
		settled, err := f.writeWithRetry(ctx, &e)
		if err != nil {
			return err
		}
		f.read = max(f.read, e.Revision)
		if !settled {
			continue
		}
		f.settled = f.read
		if err := f.enqueueItem(ctx, item{settled: f.settled}); err != nil {
			return err
		}
	}
	return nil
}

// writeWithRetry queues the notification messages for an event of the change feed. Building them may need lookups
// in the catalogue, so it retries while the catalogue is unavailable.
func (f *follower) writeWithRetry(ctx context.Context, e *client.Change) (settled bool, err error) {
	pauses := newBackoff()
	for {
		settled, err = f.writer.writeMessages(ctx, e, func(kind string, payload any) error {
			return f.enqueueItem(ctx, item{message: newMessage(e, kind, payload, f.settled)})
		})
		if err == nil || ctx.Err() != nil || isPermanent(err) {
			return settled, err
		}
		pause := pauses.NextBackOff()
		f.logger.Warn("the catalogue does not say what a message needs; trying again", "error", err, "event", e.Kind, "revision", e.Revision, "in", pause)
		if err := timing.Sleep(ctx, pause); err != nil {
			return false, err
		}
	}
}

func (f *follower) enqueueItem(ctx context.Context, i item) error {
	select {
	case f.items <- i:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// isPermanent reports whether the catalogue has refused a request, so that a retry would not help.
func isPermanent(err error) bool {
	answered, ok := errors.AsType[*client.Error](err)
	return ok && answered.Status < http.StatusInternalServerError && !errors.Is(err, client.ErrBusy)
}

// newBackoff returns the pauses between retries, which grow from half a second to a minute.
func newBackoff() *backoff.ExponentialBackOff {
	pauses := backoff.NewExponentialBackOff()
	pauses.InitialInterval, pauses.MaxInterval = 500*time.Millisecond, time.Minute
	return pauses
}
