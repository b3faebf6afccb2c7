package write

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// dispatcher sends queued proposals in groups: into this node's own log if it leads, otherwise to
// the leader.
type dispatcher struct {
	w         *Writer
	local     chan struct{} // semaphore for the groups being appended to this node's log
	groupDone chan struct{} // signals that a group of commands in this node's log has finished
	remote    chan struct{} // semaphore for the groups being forwarded to the leader
	// large is the number of groups of large commands that are being forwarded to the leader.
	large atomic.Int32
	// failures counts the consecutive groups of commands that failed and were requeued. It sets the retry backoff.
	failures atomic.Int32
	// epoch identifies the current leader's period of leadership. When it changes, the count of failed sends is
	// reset.
	epoch   context.Context
	sending sync.WaitGroup
	// crowded is set if the last group had several commands, so that more writers are likely to be ready to run.
	crowded bool
	// deferred is the time at which apply last deferred a command that this node had appended, or nil.
	deferred atomic.Pointer[time.Time]
}

// dispatchGroups sends the queued proposals until the node ends.
func (w *Writer) dispatchGroups() {
	d := &dispatcher{
		w: w, local: w.localGroups, remote: make(chan struct{}, w.Config.ForwardsInFlight),
		groupDone: make(chan struct{}, 1),
	}
	defer d.sending.Wait()
	for w.Ctx.Err() == nil {
		d.sendNextGroup()
	}
}

// sendNextGroup sends at most one group of queued proposals to the Raft log or to the leader. If it cannot send any,
// it waits for a change, such as a new proposal or a new leader.
func (d *dispatcher) sendNextGroup() {
	w := d.w
	v := w.Leadership.Get()
	s := w.sequence.Load()
	// The leader has changed, so reset the retry backoff and the measured response times.
	if d.epoch != v.Epoch {
		d.epoch = v.Epoch
		d.failures.Store(0)
		w.Queue.Admission.NewLeader()
	}
	slots := d.remote
	switch {
	case v.Leading && v.Ready && v.Open && !w.watch.Cut.Load() && w.clusterTime.IsKnown():
		slots = d.local
	case v.Leading:
		w.Queue.Admission.NoLeader()
		d.awaitChange(v, false)
		return
	default:
		// This node is not the leader, so refuse the commands that other nodes have forwarded to it. They are not
		// forwarded again: the node that sent each one finds the leader itself.
		for _, p := range w.Queue.takeForwarded() {
			p.abandon(command.Errorf(command.CodeNotLeader, "this node does not lead"))
		}
		if v.LeaderAddr == "" || s == nil {
			w.Queue.Admission.NoLeader()
			d.awaitChange(v, true)
			return
		}
	}
	if k := d.failures.Load(); k > 0 && !w.Sleep(core.Jitter(min(10*time.Millisecond<<min(k, 6), 300*time.Millisecond)), v.Changed) {
		return
	}
	if !d.acquireSlot(v, slots) {
		return
	}
	ps := d.takeGroup(s != nil, v.Leading || d.mayForwardLarge())
	if len(ps) == 0 {
		<-slots
		d.awaitChange(v, true)
		return
	}
	ps, commands := prepareGroup(ps, s)
	if v.Leading {
		ps, commands = d.dropRefused(ps, commands)
	}
	if len(ps) == 0 {
		<-slots
		return
	}
	if v.Leading {
		d.appendGroup(ps, commands)
	} else {
		d.forwardGroup(v, ps, commands)
	}
}

// takeGroup takes the next group from the queue. If several clients write, it first lets the requests that are ready to
// run queue their commands, because each group costs every node a sync. A lone client does not wait for that.
func (d *dispatcher) takeGroup(hasSequence, large bool) []*Proposal {
	if d.crowded {
		runtime.Gosched()
	}
	ps := d.w.Queue.takeGroup(d.w.Config.GroupCommands, d.w.Config.GroupBytes, hasSequence, large)
	if len(ps) > 0 {
		d.crowded = len(ps) > 1
	}
	return ps
}

// awaitChange blocks until v, this node's view of who leads, is outdated. If added is set, it also returns when a
// proposal is queued.
func (d *dispatcher) awaitChange(v core.View, added bool) {
	wake := d.w.Queue.wake
	if !added {
		wake = nil
	}
	select {
	case <-wake:
	case <-v.Changed:
	case <-d.w.Ctx.Done():
	}
}

// acquireSlot takes a slot of the semaphore slots, which limits the groups of commands in flight. It returns false
// if the leader or the queue of proposals has changed first. The caller must then decide again what to send, and
// where.
func (d *dispatcher) acquireSlot(v core.View, slots chan<- struct{}) bool {
	if v.Leading && len(d.local) > 0 && !d.w.Queue.worthEntry() {
		d.awaitMoreCommands(v)
		return false
	}
	select {
	case slots <- struct{}{}:
		return true
	case <-v.Changed:
	case <-d.w.Ctx.Done():
	}
	return false
}

// awaitMoreCommands waits until the group of commands that is being appended to the Raft log has finished, or
// enough commands are queued to justify a second log entry. Each entry costs every node a disk sync.
func (d *dispatcher) awaitMoreCommands(v core.View) {
	select {
	case <-d.groupDone:
	case <-d.w.Queue.filled:
	case <-v.Changed:
	case <-d.w.Ctx.Done():
	}
}

// appendGroup appends a group of proposed commands to this node's Raft log. It passes them to Raft before it
// returns, and then waits for their results in the background.
func (d *dispatcher) appendGroup(ps []*Proposal, commands []command.Command) {
	w := d.w
	c := w.Raft()
	var waits []func()
	ps, entries := d.encodeGroup(ps, commands)
	for _, e := range entries {
		part := ps[:e.count]
		ps = ps[e.count:]
		if e.err != nil {
			d.retryOrFail(part, true, e.err)
			continue
		}
		w.Metrics.observeEntry(e)
		enterStage(committing, part...)
		future := c.ApplyEntry(e.data)
		waits = append(waits, func() {
			results, begun, sure, failure := c.Outcome(future, len(part))
			if failure != nil {
				d.retryOrFail(part, sure, failure)
				return
			}
			w.Queue.recordResponseTime(part)
			for i, p := range part {
				p.enterApplyStage(begun)
				d.noteDeferral(&results[i])
				d.deliverResult(p, results[i])
			}
		})
	}
	d.sending.Go(func() {
		defer func() {
			<-d.local
			signalChannel(d.groupDone)
		}()
		for _, wait := range waits {
			wait()
		}
	})
}

// mayForwardLarge reports whether another group of large commands may be sent to the leader. One of the
// concurrent calls is reserved for small commands, so that they do not wait behind large ones.
func (d *dispatcher) mayForwardLarge() bool { return int(d.large.Load()) < max(1, cap(d.remote)-1) }

// forwardGroup sends a group of proposed commands to the leader. It abandons the call if the leader changes,
// because the old leader may never respond.
func (d *dispatcher) forwardGroup(v core.View, ps []*Proposal, commands []command.Command) {
	w := d.w
	w.Metrics.forwardedOut.Add(float64(len(commands)))
	enterStage(forwarded, ps...)
	large := ps[0].isLarge()
	if large {
		d.large.Add(1)
	}
	d.sending.Go(func() {
		defer func() {
			<-d.remote
			if large {
				d.large.Add(-1)
				signalChannel(w.Queue.wake)
			}
		}()
		ctx, cancel := context.WithTimeout(v.Epoch, timeLeft(ps, w.TimeFor(v.LeaderID, w.Config.ForwardTimeout)))
		defer cancel()
		outcomes, sure, failure := w.callPropose(ctx, v, forwardedGroup{commands, loginsOf(ps), traceparentsOf(ps)})
		if failure != nil {
			d.retryOrFail(ps, sure, failure)
			return
		}
		w.Queue.recordResponseTime(withResult(ps, outcomes))
		for i, p := range ps {
			if err := outcomes[i].err; err != nil {
				if err.Code == command.CodeQueueFull {
					w.Queue.Admission.LeaderRefused()
				}
				d.retryOrFail(ps[i:i+1], err.Code != command.CodeUnknownOutcome && err.Code != command.CodeInternal, err)
				continue
			}
			d.deliverResult(p, outcomes[i].Result)
		}
	})
}

// prepareGroup returns the proposals of a group whose callers still wait, and the commands to send for them.
// This node's commands that have no sequence number yet get one from s. It reuses the memory of ps.
func prepareGroup(ps []*Proposal, s *Sequence) ([]*Proposal, []command.Command) {
	live := ps[:0]
	commands := make([]command.Command, 0, len(ps))
	for _, p := range ps {
		if c, ok := p.nextCopy(s); ok {
			live, commands = append(live, p), append(commands, c)
		}
	}
	return live, commands
}

// withResult returns the proposals for which the leader has returned a result, so that only their response times
// are measured. Proposals that were rejected without a result return quickly, and would distort the measurement.
func withResult(ps []*Proposal, outcomes []Outcome) (answered []*Proposal) {
	for i, p := range ps {
		if outcomes[i].err == nil {
			answered = append(answered, p)
		}
	}
	return answered
}

// timeLeft returns the time until the latest deadline among the proposals ps, but at most limit.
func timeLeft(ps []*Proposal, limit time.Duration) time.Duration {
	var last time.Time
	for _, p := range ps {
		if p.deadline.After(last) {
			last = p.deadline
		}
	}
	return min(max(time.Until(last), time.Millisecond), limit)
}
