package write

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// dispatcher sends queued proposals in groups: into this node's own log if it leads, otherwise to
// the leader.
type dispatcher struct {
	w        *Writer
	local    chan struct{}   // a token for each group in this node's log
	answered chan struct{}   // holds a token when one of these is over
	remote   chan struct{}   // a token for each group on its way to the leader
	large    atomic.Int32    // those of them with large commands
	failures atomic.Int32    // groups in a row that came back
	epoch    context.Context // of the leader that they came back from
	sending  sync.WaitGroup
}

// dispatch runs until the node ends.
func (w *Writer) dispatch() {
	d := &dispatcher{
		w: w, local: make(chan struct{}, w.Config.GroupsInFlight), remote: make(chan struct{}, w.Config.ForwardsInFlight),
		answered: make(chan struct{}, 1),
	}
	defer d.sending.Wait()
	for w.Ctx.Err() == nil {
		d.step()
	}
}

// step sends at most one group, or waits for something to change.
func (d *dispatcher) step() {
	w := d.w
	v := w.Leadership.Get()
	s := w.session.Load()
	if d.epoch != v.Epoch { // pauses and measurements were those of the old leader
		d.epoch = v.Epoch
		d.failures.Store(0)
		w.Queue.Admission.NewLeader()
	}
	slots := d.remote
	switch {
	case v.Leading && v.Ready && v.Open && !w.watch.Cut.Load() && w.timeKnown():
		slots = d.local
	case v.Leading:
		w.Queue.Admission.NoLeader()
		d.wait(v, false)
		return
	default:
		// A forwarded command is not forwarded again: its own node finds the leader.
		for _, p := range w.Queue.takeForwarded() {
			p.abandon(command.Errorf(command.CodeNotLeader, "this node does not lead"))
		}
		if v.LeaderAddr == "" || s == nil {
			w.Queue.Admission.NoLeader()
			d.wait(v, true)
			return
		}
	}
	if k := d.failures.Load(); k > 0 && !w.Sleep(core.Jitter(min(10*time.Millisecond<<min(k, 6), 300*time.Millisecond)), v.Changed) {
		return
	}
	if !d.enter(v, slots) {
		return
	}
	ps := w.Queue.take(w.Config.GroupCommands, w.Config.GroupBytes, s != nil, v.Leading || d.mayForwardLarge())
	if len(ps) == 0 {
		<-slots
		d.wait(v, true)
		return
	}
	ps, commands := prepare(ps, s)
	if v.Leading {
		ps, commands = d.passGate(ps, commands)
	}
	if len(ps) == 0 {
		<-slots
		return
	}
	if v.Leading {
		d.append(ps, commands)
	} else {
		d.forward(v, ps, commands)
	}
}

// wait returns when the view changes or, if added is set, when something was added to the queue.
func (d *dispatcher) wait(v core.View, added bool) {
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

// enter takes a slot for a group. It returns false if something has changed, so that the step
// must start over.
func (d *dispatcher) enter(v core.View, slots chan<- struct{}) bool {
	if v.Leading && len(d.local) > 0 && !d.w.Queue.worthEntry() {
		d.gather(v)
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

// gather collects commands while a group is in flight, because each entry costs every node a sync.
func (d *dispatcher) gather(v core.View) {
	select {
	case <-d.answered:
	case <-d.w.Queue.filled:
	case <-v.Changed:
	case <-d.w.Ctx.Done():
	}
}

// append puts a group into this node's log. Only the wait for the results runs in
// the background.
func (d *dispatcher) append(ps []*Proposal, commands []command.Command) {
	w := d.w
	c := w.Raft()
	var waits []func()
	for _, e := range encodeEntries(&w.clock, commands) {
		part := ps[:e.count]
		ps = ps[e.count:]
		if e.err != nil {
			d.bounce(part, true, e.err)
			continue
		}
		w.Metrics.entry(e)
		enter(committing, part...)
		future := c.ApplyEntry(e.data)
		waits = append(waits, func() {
			results, begun, sure, failure := c.Outcome(future, len(part))
			if failure != nil {
				d.bounce(part, sure, failure)
				return
			}
			w.Queue.measure(part)
			for i, p := range part {
				p.applied(begun)
				d.settle(p, results[i])
			}
		})
	}
	d.sending.Go(func() {
		defer func() {
			<-d.local
			signal(d.answered)
		}()
		for _, wait := range waits {
			wait()
		}
	})
}

// mayForwardLarge keeps one of the calls to the leader free of large commands, so that small ones need not wait for
// any of those.
func (d *dispatcher) mayForwardLarge() bool { return int(d.large.Load()) < max(1, cap(d.remote)-1) }

// forward sends a group to the leader. It abandons the call when it sees another leader, because an
// old one may never answer.
func (d *dispatcher) forward(v core.View, ps []*Proposal, commands []command.Command) {
	w := d.w
	w.Metrics.forwardedOut.Add(float64(len(commands)))
	enter(forwarded, ps...)
	large := ps[0].isLarge()
	if large {
		d.large.Add(1)
	}
	d.sending.Go(func() {
		defer func() {
			<-d.remote
			if large {
				d.large.Add(-1)
				signal(w.Queue.wake)
			}
		}()
		ctx, cancel := context.WithTimeout(v.Epoch, timeLeft(ps, w.TimeFor(v.LeaderID, w.Config.ForwardTimeout)))
		defer cancel()
		outcomes, sure, failure := w.CallPropose(ctx, v, commands, traceparents(ps))
		if failure != nil {
			d.bounce(ps, sure, failure)
			return
		}
		w.Queue.measure(withResult(ps, outcomes))
		for i, p := range ps {
			if err := outcomes[i].err; err != nil {
				if err.Code == command.CodeQueueFull {
					w.Queue.Admission.LeaderRefused()
				}
				d.bounce(ps[i:i+1], err.Code != command.CodeUnknownOutcome && err.Code != command.CodeInternal, err)
				continue
			}
			d.settle(p, outcomes[i].Result)
		}
	})
}

// settle gives a proposal its result.
func (d *dispatcher) settle(p *Proposal, r command.Result) {
	d.failures.Store(0)
	again, lost := p.answered(r)
	d.w.loseSession(lost)
	if again {
		d.w.Queue.again([]*Proposal{p})
	}
}

// bounce sends proposals without a result again, or ends them if that is no use.
func (d *dispatcher) bounce(ps []*Proposal, sure bool, why *command.Error) {
	var again []*Proposal
	for _, p := range ps {
		if p.bounced(sure, why) {
			again = append(again, p)
		}
	}
	if len(again) > 0 {
		d.failures.Add(1)
	}
	d.w.Queue.again(again)
}
