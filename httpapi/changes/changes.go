package changes

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/traffic"
)

// Routes returns the route of the change feed.
func (f *Feeds) Routes() []edge.Route { return []edge.Route{edge.Get("/changes", f.getChanges)} }

const (
	typeEvents = "text/event-stream"
	// headerLastEvent is the header with which a reader of Server-Sent Events resumes.
	headerLastEvent = "Last-Event-ID"
	// heartbeatLeast and heartbeatMost bound the heartbeat interval that a request may ask for.
	heartbeatLeast, heartbeatMost = time.Second, 5 * time.Minute
	// reauthInterval is the maximum time that a feed may continue after its token was revoked.
	reauthInterval = 5 * time.Second
	// shortestFeed is how long a following feed lasts at a node that cannot catch up. Without it, readers would
	// reconnect without a pause while no node has a leader.
	shortestFeed = 5 * time.Second
)

var errCannotCatchUp = errors.New("this node cannot catch up")

// getChanges streams the change feed: first the stored events after the requested revision, then new events as
// they occur. It keeps no view of the store open while it writes to the client.
func (f *Feeds) getChanges(req *edge.Request) {
	contentType, ok := req.Negotiate(edge.TypeLines, typeEvents)
	if !ok {
		return
	}
	r, err := f.newReader(req, contentType == typeEvents)
	if err != nil {
		req.Fail(err)
		return
	}
	if err := f.admitReader(r); err != nil {
		req.Fail(err)
		return
	}
	defer f.removeReader(r)
	ctx, cancel := context.WithCancelCause(req.Context())
	defer cancel(nil)
	defer context.AfterFunc(f.ctx, func() { cancel(nil) })()
	r.ctx = ctx
	if err := r.findStart(); err != nil {
		req.Fail(err)
		return
	}
	req.Header("Cache-Control", "no-store")
	req.Header("X-Accel-Buffering", "no") // or nginx would hold events back
	if r.follow {
		// Such a feed ends when its reader should move, and a reused connection would lead to this node again.
		req.Header("Connection", "close")
		defer r.endWithoutCatchUp(cancel)()
	}
	st := req.Stream(contentType)
	if r.follow && f.readers.Load() > compressedReaders {
		st.Uncompressed()
	}
	st.Finish(r.streamFeed(st))
}

// newReader parses the request's parameters. events selects Server-Sent Events.
func (f *Feeds) newReader(req *edge.Request, events bool) (*feedReader, error) {
	r := &feedReader{feeds: f, req: req, events: events, follow: true, heartbeat: f.limits.Heartbeat, readsQuarantine: mayReadQuarantine(req)}
	text, given := req.GetQuery("since")
	if last := req.GetHeader(headerLastEvent); last != "" {
		// Last-Event-ID overrides since, because a client that reconnects sends its original, outdated since
		// again.
		text, given = last, true
	}
	if given {
		if err := r.readSince(text); err != nil {
			return nil, err
		}
	}
	r.fromNow = !given
	var err error
	if req.Query("follow") != "" {
		if r.follow, err = req.QueryBool("follow"); err != nil {
			return nil, err
		}
	}
	if text := req.Query("until"); text != "" {
		if r.until, err = strconv.ParseUint(text, 10, 64); err != nil || r.until == 0 {
			return nil, command.Errorf(command.CodeInvalidValue, "'until' must be a revision, a positive integer, not '%.64s'", text)
		}
		r.follow = false
	}
	if text := req.Query("heartbeat"); text != "" {
		if r.heartbeat, err = readHeartbeat(text); err != nil {
			return nil, err
		}
	}
	if req.Confined {
		if err := confine.CheckExpression(req.Query("rse_expression")); err != nil {
			return nil, err
		}
	}
	r.filter, err = newChangeFilter(req.Query("scope"), req.Query("name"), req.Query("kind"), req.Query("rse_expression"))
	r.filter.notBefore = r.notBefore
	return r, err
}

// readHeartbeat parses the interval at which a client wants heartbeats in the change feed. The text is a duration
// such as 30s, or a number of seconds.
func readHeartbeat(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if seconds, number := strconv.ParseUint(text, 10, 16); number == nil {
		d, err = time.Duration(seconds)*time.Second, nil
	}
	if err != nil || d < heartbeatLeast || d > heartbeatMost {
		return 0, command.Errorf(command.CodeInvalidValue,
			"'heartbeat' must be a time from %s to %s, not '%.64s'", heartbeatLeast, heartbeatMost, text)
	}
	return d, nil
}

// findStart determines and checks the reader's starting position. It runs before the response begins,
// so its errors become error responses.
func (f *feedReader) findStart() error {
	ctx, cancel := context.WithTimeout(f.ctx, f.req.Limits().Wait)
	defer cancel()
	behind, err := f.checkPosition()
	if err != nil {
		return err
	}
	if !behind {
		return nil
	}
	// A node that has caught up has every revision that any node of its cluster has sent.
	fresh := f.req.Shared.CatchUp(ctx) == nil
	for {
		switch behind, err = f.checkPosition(); {
		case err != nil:
			return err
		case !behind:
			return nil
		case fresh:
			return f.unknownPosition()
		case f.follow:
			return nil
		}
		if err := f.feeds.reader.WaitApplied(ctx, f.index+1); err != nil {
			late := command.Errorf(command.CodeNotReady, "this node has not come to revision %d in time", f.since.Load())
			return cmp.Or[error](f.req.Context().Err(), late)
		}
	}
}

// unknownPosition returns the error for a position that the cluster has never reached.
func (f *feedReader) unknownPosition() error {
	v, err := f.feeds.reader.View()
	if err != nil {
		return err
	}
	defer v.Close()
	feed, err := changes.GetFeed(v)
	if err != nil {
		return err
	}
	return f.gone(v, feed.Through)
}

// checkPosition checks that the feed still has the events after the reader's position. behind is true
// if this node has not reached that position yet.
func (f *feedReader) checkPosition() (behind bool, err error) {
	v, err := f.feeds.reader.View()
	if err != nil {
		return false, err
	}
	defer v.Close()
	f.index = v.Index()
	f.req.SetIndex(f.index)
	newest, _, err := kv.Clock(v)
	if err != nil {
		return false, err
	}
	if f.fromNow {
		f.fromNow = false
		f.since.Store(newest)
	}
	if f.fromTime {
		f.fromTime = false
		if err := f.startAtTime(v); err != nil {
			return false, err
		}
	}
	if err := f.checkRetained(v); err != nil {
		return false, err
	}
	return f.since.Load() > newest, f.filter.resolveRSEs(v)
}

// streamFeed sends events and heartbeats. It returns nil if the feed ends normally.
func (f *feedReader) streamFeed(st *edge.Stream) error {
	began := time.Now()
	next, proven, reached := began.Add(f.heartbeat), began.Add(reauthInterval), false
	for {
		b, tail, err := f.appendNext(st.Open())
		if err != nil {
			return f.finalError(st, err)
		}
		now := time.Now()
		beat := tail && !reached || !now.Before(next)
		if beat || !now.Before(proven) {
			if err := f.req.Reauthenticate(); err != nil {
				return f.finalError(st, err)
			}
			proven = now.Add(reauthInterval)
		}
		if beat {
			reached = reached || tail
			b = f.appendHeartbeat(b, now)
			next = now.Add(f.heartbeat)
		}
		if err := st.Push(b); err != nil {
			return err
		}
		if tail && !f.follow {
			return nil
		}
		if tail {
			if next.Before(proven) {
				proven = next
			}
			if err := f.awaitEvents(now, proven); err != nil {
				return f.finalError(st, err)
			}
		}
	}
}

// endWithoutCatchUp calls end once the feed has lasted for shortestFeed and the node cannot catch up, so that the
// reader moves to another node. The returned function cancels that.
func (f *feedReader) endWithoutCatchUp(end context.CancelCauseFunc) (stop func() bool) {
	ctx, keepingUp := f.ctx, &f.req.Shared.KeepingUp
	return time.AfterFunc(shortestFeed, func() {
		forget := context.AfterFunc(keepingUp.Context(), func() { end(errCannotCatchUp) })
		context.AfterFunc(ctx, func() { forget() })
	}).Stop
}

// awaitEvents waits until there may be new events to send, or until the deadline. The wait does not count as load.
func (f *feedReader) awaitEvents(lastSend, until time.Time) error {
	timer := traffic.TimerOf(f.req.Writer)
	timer.Pause()
	defer timer.Resume()

	f.delaySend(lastSend)
	return f.awaitEntry(until)
}

// awaitEntry waits until the node applies another log entry, or until the deadline.
func (f *feedReader) awaitEntry(until time.Time) error {
	if f.feeds.reader.AppliedIndex() > f.index {
		return f.ctx.Err()
	}
	ctx, cancel := context.WithDeadline(f.ctx, until)
	defer cancel()
	err := f.feeds.reader.WaitApplied(ctx, f.index+1)
	if ctx.Err() != nil && f.ctx.Err() == nil {
		return nil
	}
	return err
}

// finalError converts the error that stopped a feed into the error to pass to Stream.Finish. A feed that follows
// new events ends cleanly if the server stops or cannot catch up, or the token becomes invalid. A feed that only lists
// past events fails instead, because the client would mistake a clean end for a complete list.
func (f *feedReader) finalError(st *edge.Stream, err error) error {
	switch {
	case f.req.Context().Err() != nil:
		return st.Flush()
	case f.follow && (f.feeds.ctx.Err() != nil || errors.Is(context.Cause(f.ctx), errCannotCatchUp) ||
		edge.CodeOf(err) == command.CodeCannotAuthenticate):
		return nil
	default:
		return err
	}
}
