package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v7"
)

const (
	// batchMessages is the maximum number of messages sent to a target at once. A webhook's body is up to a
	// few hundred kB.
	batchMessages = 500
	// maxPending is the maximum number of messages queued for a failing target. If a target refuses more messages
	// than that in a row, delivery to it stalls. A higher value costs memory.
	maxPending = 20_000
	// linger is the time that the sender waits for further messages to fill a batch before it sends it.
	linger = 100 * time.Millisecond
	// cursorInterval is the interval at which the sender saves its position in the change feed while there is
	// nothing to send.
	cursorInterval = 10 * time.Second
	// maxSuspects is the number of consecutive messages that a notification target, such as a webhook, may refuse
	// before the sender tries later messages from the queue. If it refuses those too, the fault is taken to be the
	// target's and not the messages'.
	maxSuspects = 20
	// lateInterval is the retry interval for messages that the notification target has asked to get again later.
	lateInterval = 15 * time.Minute
	// lateTime is the maximum age of a message that the target has deferred (asked to have sent again later), and
	// maxLate the maximum number of them. A message beyond either limit counts as refused.
	lateTime, maxLate = 24 * time.Hour, 1000
	// shutdownTimeout is the time for which a delivery may continue after the process is asked to stop. If it is
	// interrupted, its messages may be sent twice.
	shutdownTimeout = 5 * time.Second
	// onceAttempts is the number of attempts that a one-off run makes to reach a target that is down.
	onceAttempts = 5
)

// sender delivers messages to one target.
type sender struct {
	target  Target
	cursors *cursors
	logger  *slog.Logger
	once    bool

	items   <-chan item
	pending []Message
	// settled is the revision of the change feed up to which the sender has received all messages for its target.
	// They may not have been delivered yet.
	settled  uint64
	late     []Message // the messages that the target has asked to get again later
	lateAt   time.Time // when the deferred messages were last tried
	kept     uint64    // the position in the change feed that was last saved to the state file
	keptAt   time.Time
	pauses   *backoff.ExponentialBackOff
	pause    time.Duration // the delay before the next attempt after a failure
	failures int           // the number of consecutive failed attempts
	// keptBack is the latest error with which the notification target has deferred a message (asked to get it again
	// later). It is cleared whenever the deferred messages are retried.
	keptBack error

	sent, refused, failed atomic.Int64
	// oldest is the time of the oldest undelivered message, and heard that of the last event or heartbeat from the
	// change feed. Both are in microseconds.
	oldest, heard atomic.Int64
	stopped       atomic.Bool
}

func newSender(target Target, kept *cursors, logger *slog.Logger, once bool) *sender {
	return &sender{target: target, cursors: kept, logger: logger, once: once, pauses: newBackoff()}
}

// deliverAll delivers the messages from items to the target until items is closed and no message is pending, or the
// context ends.
func (s *sender) deliverAll(ctx context.Context, items <-chan item, start cursor) error {
	defer s.target.Close()
	s.items, s.settled, s.late, s.kept, s.keptAt = items, start.Revision, start.Late, start.Revision, time.Now()
	sending, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(shutdownTimeout, cancel) })()
	for ctx.Err() == nil && (s.items != nil || len(s.pending) > 0) {
		s.gatherBatch(ctx)
		before := s.sent.Load() + s.refused.Load()
		s.sendLate(sending)
		err := s.deliverPending(sending)
		s.saveCursor(s.sent.Load()+s.refused.Load() > before)
		if s.once && (s.items == nil || len(s.pending) >= maxPending) && s.failures >= onceAttempts {
			return fmt.Errorf("%d messages wait for the next run: %w", len(s.pending), err)
		}
	}
	s.saveCursor(true)
	if s.once && s.keptBack != nil {
		return fmt.Errorf("%d messages wait for the next run: %w", len(s.late), s.keptBack)
	}
	return nil
}

// gatherBatch collects messages to send, until the batch is full or a short wait (linger) has passed. After a
// failed delivery, it keeps collecting until the retry is due.
func (s *sender) gatherBatch(ctx context.Context) {
	if len(s.pending) == 0 {
		s.takeItem(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, max(s.pause, linger))
	defer cancel()
	limit := batchMessages
	if s.pause > 0 {
		limit = maxPending
	}
	for s.items != nil && len(s.pending) < limit && s.takeItem(ctx) {
	}
	if s.pause > 0 {
		<-ctx.Done()
	}
}

// takeItem receives the next message or progress marker of the change feed. It returns false if the context ends
// first.
func (s *sender) takeItem(ctx context.Context) bool {
	select {
	case i, open := <-s.items:
		switch {
		case !open:
			s.items = nil
		case i.message != nil:
			s.pending = append(s.pending, *i.message)
			s.noteOldest()
		default:
			s.settled = i.settled
		}
		return true
	case <-ctx.Done():
		return false
	}
}

func (s *sender) noteOldest() {
	oldest := int64(0)
	if len(s.pending) > 0 {
		oldest = s.pending[0].at.UnixMicro()
	}
	s.oldest.Store(oldest)
}

// deliverPending tries once to deliver the pending messages. After a failure, it sets the pause before the next attempt.
func (s *sender) deliverPending(ctx context.Context) error {
	if len(s.pending) == 0 {
		return nil
	}
	taken, err := s.sendPending(ctx)
	s.noteOldest()
	if taken {
		s.pauses.Reset()
		s.pause, s.failures = 0, 0
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	s.failed.Add(1)
	s.failures++
	s.pause = s.pauses.NextBackOff()
	s.logger.Warn("the target takes no messages; trying again", "error", err, "waiting", len(s.pending), "in", s.pause)
	return err
}

// sendPending sends the pending messages, and keeps those that the target has not accepted. moved is true if it
// made progress. A refused message is set aside. It is dropped only if the target accepts another message and
// then refuses this one again, because a target that refuses everything is itself at fault.
func (s *sender) sendPending(ctx context.Context) (moved bool, err error) {
	var suspects []Message
	taken, rest, size := false, s.pending, batchMessages
	for len(rest) > 0 {
		var n int
		n, err = s.target.Send(ctx, rest[:min(size, len(rest))])
		s.sent.Add(int64(n))
		taken, rest = taken || n > 0, rest[n:]
		if err == nil && len(suspects) > 0 {
			size = min(2*size, batchMessages)
			continue
		}
		refusal, ok := errors.AsType[*Refusal](err)
		if !ok {
			break
		}
		// The target has refused a message. Send the rest one by one, because it may refuse them too.
		size = 1
		if !taken && len(suspects) == maxSuspects {
			if rest, taken = s.probeTarget(ctx, rest); !taken {
				break
			}
			continue
		}
		switch {
		case refusal.Later && len(s.late) < maxLate:
			s.late = append(s.late, rest[0])
			s.logger.Warn("the target puts off a message, which is tried again for a day", "error", err)
			moved, err = true, nil
		case refusal.Final:
			s.dropMessage(&rest[0], err)
			moved, err = true, nil
		default:
			suspects = append(suspects, rest[0])
		}
		rest = rest[1:]
	}
	if taken {
		var again error
		if suspects, again = s.tryAgain(ctx, suspects); again != nil {
			err = again
		}
	}
	s.pending = slices.Concat(suspects, rest)
	if len(s.pending) == 0 {
		err = nil
	}
	return moved || taken, err
}

// probeTarget tests whether a target that keeps refusing accepts anything at all. It sends the first message of each
// type in rest, and finally the last message, and stops at the first success. It returns the undelivered messages.
func (s *sender) probeTarget(ctx context.Context, rest []Message) (left []Message, taken bool) {
	tried := map[string]bool{}
	for i := range rest {
		if tried[rest[i].Type] && i < len(rest)-1 {
			continue
		}
		tried[rest[i].Type] = true
		n, err := s.target.Send(ctx, rest[i:i+1])
		s.sent.Add(int64(n))
		if n > 0 {
			return slices.Concat(rest[:i], rest[i+1:]), true
		}
		if _, ok := errors.AsType[*Refusal](err); !ok {
			break
		}
	}
	return rest, false
}

// sendLate retries the messages that the target has asked to get again later, at most once per lateInterval.
func (s *sender) sendLate(ctx context.Context) {
	if len(s.late) == 0 || s.pause > 0 || time.Since(s.lateAt) < lateInterval {
		return
	}
	due := s.late
	s.late, s.lateAt, s.keptBack = nil, time.Now(), nil
	// If the target fails, the unsent messages stay deferred until the next retry.
	left, _ := s.tryAgain(ctx, due)
	s.late = append(s.late, left...)
}

// tryAgain resends refused messages one by one, and defers or drops those that are refused again. If the target
// fails, it returns the unsent messages.
func (s *sender) tryAgain(ctx context.Context, suspects []Message) (left []Message, err error) {
	for i := range suspects {
		n, err := s.target.Send(ctx, suspects[i:i+1])
		s.sent.Add(int64(n))
		var refusal *Refusal
		switch {
		case err == nil:
		case !errors.As(err, &refusal):
			return suspects[i:], err
		case refusal.Later && len(s.late) < maxLate && time.Since(suspects[i].at) < lateTime:
			s.late = append(s.late, suspects[i])
		case refusal.Keep && len(s.late) >= maxLate:
			return suspects[i:], err
		case refusal.Keep:
			s.late, s.keptBack = append(s.late, suspects[i]), err
			s.failed.Add(1)
			s.logger.Error("the target refuses a message that is not at fault; the message is kept and tried again", "error", err)
		default:
			s.dropMessage(&suspects[i], err)
		}
	}
	return nil, nil
}

// dropMessage discards a message. It logs the complete message, so that an operator can send it manually.
func (s *sender) dropMessage(m *Message, err error) {
	s.refused.Add(1)
	text, _ := json.Marshal(m) // cannot fail for strings and numbers
	s.logger.Error("the target has refused a message, which is dropped", "error", err, "message", string(text))
}

// saveCursor stores the revision after which the next run resumes. Unless now is set, it does so at most once
// per cursorInterval.
func (s *sender) saveCursor(now bool) {
	revision := s.settled
	if len(s.pending) > 0 {
		revision = s.pending[0].resume
	}
	if !now && (revision == s.kept || time.Since(s.keptAt) < cursorInterval) {
		return
	}
	if err := s.cursors.saveCursor(s.target.Name(), cursor{Revision: revision, Late: s.late}); err != nil {
		s.logger.Error("the place in the change feed is not kept; messages will come again after a restart", "error", err)
		return
	}
	s.kept, s.keptAt = revision, time.Now()
}

func (s *sender) readProgress() Progress {
	p := Progress{
		Target: s.target.Name(), Sent: s.sent.Load(), Refused: s.refused.Load(), Failures: s.failed.Load(), Stopped: s.stopped.Load(),
	}
	if oldest := s.oldest.Load(); oldest != 0 {
		p.Waiting = max(time.Since(time.UnixMicro(oldest)), time.Microsecond)
	}
	if heard := s.heard.Load(); heard != 0 {
		p.Heard = time.UnixMicro(heard)
	}
	return p
}
