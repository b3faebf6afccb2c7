package limits

import (
	"context"
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	// returningWrites is the number of deferred writes of one account and route that a node proposes at a time.
	returningWrites = 4

	// workPause is the minimum delay before the node retries a write that apply has refused for the account's rate.
	workPause = 20 * time.Millisecond
	// workCalm is the time after a throttled account's pause during which its writes still run one at a time. If apply
	// refuses none of them, the throttling ends.
	workCalm = time.Second
)

// ErrThrottled ends a write that has waited too long for its account's rate. Respond with Gate.TooMuchWork.
var ErrThrottled = errors.New("the account has exceeded its share of work")

// AwaitRate waits until a throttled account may write again, and its earlier writes have ended.
func (t *Ticket) AwaitRate() error {
	g, account := t.Gate, t.Request.Issuer()
	if !g.IsSlowed(account) {
		return nil
	}
	if err := t.takePermits(writePermits); err != nil {
		return err
	}

	// Loop, because a write through another node may extend the account's pause during the sleep.
	for time.Until(g.NextWriteAt(account)) > 0 {
		if g.NextWriteAt(account).After(t.deadline()) && g.WritePermits.hasOthers(account) {
			return ErrThrottled
		}
		if err := timing.Sleep(t.Request.Context(), time.Until(g.NextWriteAt(account))); err != nil {
			return err
		}
	}

	if !g.IsSlowed(account) {
		t.EndWrite()
	}
	return nil
}

// takePermits waits until the write has so many of its account's permits.
func (t *Ticket) takePermits(permits int64) error {
	g, account := t.Gate, t.Request.Issuer()
	if t.write.permits.units >= permits {
		return nil
	}
	t.EndWrite()

	place, err := g.Waits.TryTake(account, 1)
	if err != nil {
		return g.tooManyWaits(limitWork, "writes of account %s wait for its share of work (cluster setting %s)", account, share.Work.Setting())
	}
	defer place.Release()

	waiting, cancel := context.WithCancel(t.Request.Context())
	defer cancel()
	defer time.AfterFunc(time.Until(t.deadline()), func() {
		if g.WritePermits.hasOthers(account) {
			cancel()
		}
	}).Stop()

	if t.write.permits, err = g.WritePermits.Take(waiting, account, permits); err == nil {
		return nil
	}
	if left := t.Request.Context().Err(); left != nil {
		return left
	}
	return ErrThrottled
}

// AwaitReturn waits until a write that apply has deferred may be sent again. Each account and route has its own queue, so
// that a mover's lease does not wait for the end of a flood. Call done after the last attempt.
func (t *Ticket) AwaitReturn(account, route string) (done func(), err error) {
	place, err := t.Gate.Waits.TryTake(account, 1)
	if err != nil {
		return nil, t.Gate.tooManyWaits(Waits, "writes of account %s wait behind large writes", account)
	}

	turn, err := t.take(&t.Gate.Returning, account+" "+route, 1, 0)
	if err != nil {
		place.Release()
		return nil, err
	}
	return func() { turn.Release(); place.Release() }, nil
}

// deadline returns the time at which a throttled write stops waiting if other accounts write too: half of Config.Write after
// its first wait began. The refusal frees its body's memory for those accounts.
func (t *Ticket) deadline() time.Time {
	if t.write.deadline.IsZero() {
		t.write.deadline = time.Now().Add(t.Gate.Write / 2)
	}
	return t.write.deadline
}

// Throttle delays the next write of an account whose command apply has refused for exceeding its rate.
func (g *Gate) Throttle(account string, refusal command.Result) {
	g.nextWrites.Store(account, time.Now().Add(max(share.Wait(refusal.Payload), workPause)))
}

// NextWriteAt returns the time from which an account may write again, after it has exceeded its rate or was paused for slow
// commands. It returns the zero time if neither has happened.
func (g *Gate) NextWriteAt(account string) time.Time {
	stored, _ := g.nextWrites.Load(account)
	paid, _ := stored.(time.Time)
	if throttled := g.Pace.ThrottledUntil(account, time.Now()); throttled.After(paid) {
		paid = throttled
	}
	if paused := g.Pace.PausedUntil(account); paused.After(paid) && !g.Pace.IsAlone(account) {
		return paused
	}
	return paid
}

// IsSlowed reports whether the account's writes run one at a time.
func (g *Gate) IsSlowed(account string) bool {
	paid := g.NextWriteAt(account)
	return !paid.IsZero() && time.Since(paid) < workCalm
}

// TooMuchWork returns the refusal for ErrThrottled, with the given message.
func (g *Gate) TooMuchWork(account, message string) error {
	return TooOften(limitWork, max(0, time.Until(g.NextWriteAt(account))), "%s", message)
}
