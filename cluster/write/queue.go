package write

import (
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/overload"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// While a log entry is in flight, the next one is started only once this many commands or bytes are queued.
	worthCommands = 32
	worthBytes    = 64 << 10
	// largeBytes is the size from which a command counts as large. Large commands are queued separately, so that
	// small ones do not wait behind them. A lower value lets fewer commands share a log entry.
	largeBytes = 16 << 10
)

// Queue holds proposed write commands until they are sent to the leader or appended to the Raft log. It is safe
// for concurrent use.
type Queue struct {
	// Admission decides which proposals are accepted. It counts them until they are finished, also
	// after they were sent.
	Admission *overload.Admission

	maxCommands int
	wake        chan struct{} // signals that a proposal was added
	filled      chan struct{} // signals that enough proposals are queued to start another log entry

	mu           sync.Mutex
	small, large lanes
	tookSmall    bool // the last batch taken held small proposals, so large ones are next
	count        int  // number of queued proposals
	bytes        int
}

// newQueue returns a queue that refuses further proposals while maxCommands commands or maxBytes
// bytes are pending.
func newQueue(maxCommands, maxBytes int) *Queue {
	return &Queue{
		Admission:   overload.NewAdmission(overload.Load{Commands: maxCommands, Bytes: maxBytes}),
		maxCommands: maxCommands, small: newLanes(), large: newLanes(),
		wake: make(chan struct{}, 1), filled: make(chan struct{}, 1),
	}
}

// Admit checks whether the queue would accept a new proposal of an account at this node, without adding one. It
// returns nil or a CodeQueueFull error. bodies is the load of HTTP requests whose bodies are still being read, and
// which will become proposals too.
func (q *Queue) Admit(account string, bodies overload.Load) *command.Error {
	return queueFull(q.Admission.Refusal(account, 0, bodies, false))
}

// queueFull returns a CodeQueueFull error whose message is refusal, the reason why a write was not queued. It
// returns nil if refusal is empty.
func queueFull(refusal string) *command.Error {
	if refusal == "" {
		return nil
	}
	return command.Errorf(command.CodeQueueFull, "%s", refusal)
}

// add accepts a new proposal, or returns a CodeQueueFull error.
func (q *Queue) add(p *Proposal) *command.Error {
	q.mu.Lock()
	defer q.mu.Unlock()
	p.added = time.Now()
	if err := queueFull(q.Admission.Refusal(p.issuer, p.size, overload.Load{}, p.forwarded)); err != nil {
		return err
	}
	q.Admission.Accept(p.issuer, p.size, p.forwarded)
	p.onFinish = q.releaseProposal
	l := q.lanesOf(p).laneOf(p)
	// Purge the proposals whose callers have given up. They pile up while nothing can be sent.
	if l.count > 2*q.maxCommands {
		for _, gone := range l.removeIf((*Proposal).isFinished) {
			q.adjustTotals(gone, -1)
		}
	}
	enterStage(queued, p)
	l.add(p)
	q.adjustTotals(p, 1)
	signalChannel(q.wake)
	if q.isWorth() {
		signalChannel(q.filled)
	}
	return nil
}

// recordResponseTime reports the latency of a finished batch of proposals to the overload control (Admission). The
// latency is the time since the oldest of them was queued.
func (q *Queue) recordResponseTime(ps []*Proposal) {
	if len(ps) == 0 {
		return
	}
	now := time.Now()
	oldest := now
	q.mu.Lock()
	for _, p := range ps {
		if p.added.Before(oldest) {
			oldest = p.added
		}
	}
	q.mu.Unlock()
	q.Admission.Answered(now.Sub(oldest), ps[0].isLarge())
}

// lanesOf returns the queues for large proposals or those for small ones, depending on the size of p.
func (q *Queue) lanesOf(p *Proposal) *lanes {
	if p.isLarge() {
		return &q.large
	}
	return &q.small
}

func (q *Queue) adjustTotals(p *Proposal, times int) {
	q.count += times
	q.bytes += times * p.size
}

func (q *Queue) isWorth() bool { return q.count >= worthCommands || q.bytes >= worthBytes }

// worthEntry reports whether enough proposals are queued to start a log entry while another one is in flight.
func (q *Queue) worthEntry() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.isWorth()
}

func (q *Queue) releaseProposal(p *Proposal) { q.Admission.Finish(p.issuer, p.size, p.forwarded) }

// requeue puts this node's own proposals back at the front of the queue after a failed attempt to send them.
func (q *Queue) requeue(ps []*Proposal) {
	if len(ps) == 0 {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	enterStage(queued, ps...)
	for _, p := range slices.Backward(ps) {
		q.lanesOf(p).ownLane().putBack(p)
		p.added = time.Now() // the failed attempt does not count as time in the queue
		q.adjustTotals(p, 1)
	}
	signalChannel(q.wake)
}

// signalChannel wakes the receiver of c without blocking. It does nothing if a signal is already pending.
func signalChannel(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// takeGroup removes the next proposals and returns them: at most count, and at most size bytes unless the first
// alone is larger. If own is false, this node's own proposals stay, and if large is false, large ones do.
//
// A group is either all small or all large, and the two kinds alternate. So a small proposal waits for few large
// ones, however many there are, and large ones do not starve. A large group that follows a small one is limited
// to worthBytes, because the next small proposals wait for it.
func (q *Queue) takeGroup(count, size int, own, large bool) (taken []*Proposal) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.tookSmall && large {
		taken = q.large.takeGroup(count, min(size, worthBytes), own)
	}
	if len(taken) == 0 {
		taken = q.small.takeGroup(count, size, own)
	}
	if len(taken) == 0 && large {
		taken = q.large.takeGroup(count, size, own)
	}
	q.tookSmall = len(taken) > 0 && !taken[0].isLarge()
	for _, p := range taken {
		q.adjustTotals(p, -1)
	}
	return taken
}

// takeForwarded removes from the queue all proposals that other nodes have forwarded to this one, and returns them.
func (q *Queue) takeForwarded() (taken []*Proposal) {
	q.mu.Lock()
	defer q.mu.Unlock()
	taken = append(q.small.takeForwarded(), q.large.takeForwarded()...)
	for _, p := range taken {
		q.adjustTotals(p, -1)
	}
	return taken
}
