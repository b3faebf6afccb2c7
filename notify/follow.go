package notify

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v5"

	"github.com/dapple-catalogue/dapple/client"
)

// queuedItems is the maximum number of items by which the feed reader may be ahead of a target. A higher
// value costs memory if the target is down.
const queuedItems = 500

// item is a message, or the news that all messages up to a revision have been handed over.
type item struct {
	message *Message
	settled uint64
}

// follower makes messages of the change feed for one target.
type follower struct {
	api     *client.Client
	writer  writer
	items   chan item
	settled uint64 // all events up to this revision are in messages that were handed over
	read    uint64 // the last revision that was read
	once    bool
	logger  *slog.Logger
	heard   *atomic.Int64
}

// follow reads the feed until the context ends or the catalogue refuses.
func (f *follower) follow(ctx context.Context) error {
	f.read = f.settled
	query := client.ChangeQuery{Since: f.settled, Kinds: f.writer.kinds(), Heartbeats: true, Present: f.once}
	for e, err := range f.api.Changes(ctx, query) {
		if err != nil {
			return err
		}
		f.heard.Store(time.Now().UnixMicro())
		settled, err := f.write(ctx, &e)
		if err != nil {
			return err
		}
		f.read = max(f.read, e.Revision)
		if !settled {
			continue
		}
		f.settled = f.read
		if err := f.put(ctx, item{settled: f.settled}); err != nil {
			return err
		}
	}
	return nil
}

// write makes the messages of an event, and tries again while the catalogue does not answer.
func (f *follower) write(ctx context.Context, e *client.Change) (settled bool, err error) {
	pauses := newPauses()
	for {
		settled, err = f.writer.write(ctx, e, func(kind string, payload any) error {
			return f.put(ctx, item{message: newMessage(e, kind, payload, f.settled)})
		})
		if err == nil || ctx.Err() != nil || answeredForGood(err) {
			return settled, err
		}
		pause := pauses.NextBackOff()
		f.logger.Warn("the catalogue does not say what a message needs; trying again", "error", err, "event", e.Kind, "revision", e.Revision, "in", pause)
		if err := sleep(ctx, pause); err != nil {
			return false, err
		}
	}
}

func (f *follower) put(ctx context.Context, i item) error {
	select {
	case f.items <- i:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// answeredForGood reports whether the catalogue has refused a request that no repeat would mend.
func answeredForGood(err error) bool {
	var answered *client.Error
	return errors.As(err, &answered) && answered.Status < http.StatusInternalServerError && !errors.Is(err, client.ErrBusy)
}

// newPauses returns the pauses between attempts: half a second that grows to a minute.
func newPauses() *backoff.ExponentialBackOff {
	pauses := backoff.NewExponentialBackOff()
	pauses.InitialInterval, pauses.MaxInterval = 500*time.Millisecond, time.Minute
	return pauses
}

func sleep(ctx context.Context, pause time.Duration) error {
	select {
	case <-time.After(pause):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
