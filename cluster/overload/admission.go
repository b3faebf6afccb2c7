package overload

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// leaderPause is the time for which a node refuses commands from its own clients after the leader has
// refused some because its queue is full.
const leaderPause = 50 * time.Millisecond

// Admission decides whether a node accepts another command. It counts every command until it has finished,
// which bounds the node's memory. It is safe for concurrent use.
type Admission struct {
	max Load

	mu      sync.Mutex
	limiter limiter   // limits the commands of this node's own clients, not forwarded ones
	refused time.Time // when the leader last refused commands of this node because its queue was full

	all, own pending // all pending commands, and only those of this node's own clients
	accounts accounts
}

// pending counts commands without a lock, because a command may finish while its caller holds locks that are
// acquired under Admission.mu.
type pending struct{ commands, bytes atomic.Int64 }

func (p *pending) add(commands, bytes int) {
	p.commands.Add(int64(commands))
	p.bytes.Add(int64(bytes))
}

func (p *pending) load() Load { return Load{int(p.commands.Load()), int(p.bytes.Load())} }

// NewAdmission returns an Admission that never accepts more pending commands than most.
func NewAdmission(most Load) *Admission { return &Admission{max: most} }

// Refusal returns why a command of an account and of that size is not accepted now, or "" if it is. bodies are
// requests that were admitted and are still being read. A forwarded command comes from another node, which limits
// its own clients: it is refused only if this node's queue of pending commands is full.
//
// Under overload, an account that has less than its share of the limit pending is still accepted, so
// that the flood of one does not starve the others.
func (a *Admission) Refusal(account string, size int, bodies Load, forwarded bool) string {
	const overloaded = "more is asked of the cluster than it does: "
	a.mu.Lock()
	defer a.mu.Unlock()
	now, all, own := time.Now(), a.all.load(), a.own.load()
	switch {
	// A single command is accepted at any size while nothing else is pending.
	case all.Commands >= a.max.Commands || (all.Commands > 0 && all.Bytes+size > a.max.Bytes):
		return fmt.Sprintf("%d commands of %d bytes are waiting", all.Commands, all.Bytes)
	case forwarded:
		return ""
	case now.Sub(a.refused) < leaderPause:
		return overloaded + "the leader takes no commands in"
	case a.limiter.refusesCommand(now, own, bodies) && !a.accounts.underShare(account, bodies.Plus(Load{Bytes: size}), a.limiter.limit):
		sum := own.Plus(bodies)
		return overloaded + fmt.Sprintf("%d commands of %d bytes are waiting", sum.Commands, sum.Bytes)
	}
	return ""
}

// Accept counts a command as pending.
func (a *Admission) Accept(account string, size int, forwarded bool) {
	a.addPending(account, 1, size, forwarded)
}

// Finish stops counting a command as pending.
func (a *Admission) Finish(account string, size int, forwarded bool) {
	a.addPending(account, -1, -size, forwarded)
}

func (a *Admission) addPending(account string, commands, bytes int, forwarded bool) {
	a.all.add(commands, bytes)
	if !forwarded {
		a.own.add(commands, bytes)
		a.accounts.add(account, commands, bytes)
	}
}

// Pending returns the number and size of all pending commands, including forwarded ones.
func (a *Admission) Pending() Load { return a.all.load() }

// PendingOwn returns the number and size of the pending commands of this node's own clients.
func (a *Admission) PendingOwn() Load { return a.own.load() }

// Answered reports a command's response time to the overload limiter. large is set if the command went through the
// queue for commands of many bytes. Those are slower, so their response times are measured separately.
func (a *Admission) Answered(took time.Duration, large bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.limiter.recordResponse(time.Now(), took, large, a.own.load())
}

// LeaderRefused notes that the leader's queue is full.
func (a *Admission) LeaderRefused() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refused = time.Now()
}

// NoLeader disengages the limiter, because without a leader, slow responses are no sign of overload.
func (a *Admission) NoLeader() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.limiter.disengage()
}

// NewLeader disengages the limiter, and forgets the response times of the previous leader.
func (a *Admission) NewLeader() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.limiter = limiter{}
}

// Measured holds the measurements that an Admission has taken from responses and refusals.
type Measured struct {
	// Fastest is the shortest recent response time, which is the baseline for detecting slow responses, or 0 if
	// there was none.
	Fastest time.Duration
	// SlowWindows is the number of consecutive measurement windows, of 100 ms each, in which responses were slow.
	SlowWindows int
	// LeaderRefused is the time at which the leader last refused commands because its queue was full.
	LeaderRefused time.Time
}

// Measured returns the limiter's current measurements.
func (a *Admission) Measured() Measured {
	a.mu.Lock()
	defer a.mu.Unlock()
	return Measured{Fastest: shorterOf(a.limiter.small.baseline, a.limiter.large.baseline), SlowWindows: a.limiter.slowWindows, LeaderRefused: a.refused}
}
