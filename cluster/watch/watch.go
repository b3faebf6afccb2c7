package watch

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// Watcher monitors the other members, and this node's disk. It is safe for concurrent use.
type Watcher struct {
	*core.Core
	*Reach
	Polls health.Polls // the latest poll result of each member, while this node leads
	Own   health.Own   // this node's own health

	Digests   digestComparison
	Restarts  prometheus.Counter
	Repeats   core.RepeatedMessages     // rate-limits log messages about members that do not respond
	LeadSince atomic.Pointer[time.Time] // when this node last began to lead

	StallHandovers prometheus.Counter

	join    *join.Joiner
	disk    diskRefusal
	leaving atomic.Bool // this node has announced its stop to the others

	links  linkChecks
	broken atomic.Pointer[[]voters.BrokenLink] // nil unless this node leads

	fault    atomic.Pointer[confirmedFault] // why this node cannot use a leader; nil if no cause is known
	backoffs [transferReasons]atomic.Pointer[transferBackoff]

	commitWait atomic.Pointer[commitWait] // nil while no entry is pending
}

// New returns a Watcher, which works only after Start.
func New(c *core.Core, j *join.Joiner) *Watcher {
	return &Watcher{
		Core: c, Reach: newReach(), join: j, Restarts: newRestarts(), StallHandovers: newStallHandovers(),
		links: linkChecks{byID: map[string]*linkCheck{}},
	}
}

// Term holds the state with which this node supervises the members during one term as leader. It
// belongs to the goroutine that leads.
type Term struct {
	w      *Watcher
	epoch  context.Context
	stalls *Stalls
	seen   *termNotes

	began time.Time
	// surveyed is the time at which the voters last reported which members they can connect to.
	surveyed time.Time
	polled   bool // set once the leader has polled every member's health in this term
}

// termNotes holds the state that a leader keeps between its periodic checks of the other members.
type termNotes struct {
	members map[string]*memberNotes // by server id
	// unknownPreferred holds the names in --preferred-leaders that were not voters at the last check, so that the
	// warning about them is not repeated.
	unknownPreferred string
	// preferredCut is set once this node has logged that it stays the leader because it is connected with more
	// voters than any node in --preferred-leaders. It prevents repeats of that message.
	preferredCut bool
}

type memberNotes struct {
	polling atomic.Bool // a poll is in flight
	healthy time.Time   // since when it has been healthy; zero if it is not
	// cannotDial is the time since which the member has reported that it cannot connect to this leader, or zero.
	cannotDial time.Time
}

func (t *Term) notesOf(id string) *memberNotes {
	if t.seen.members[id] == nil {
		t.seen.members[id] = &memberNotes{}
	}
	return t.seen.members[id]
}

// Lead returns the state with which this node, as the new leader, monitors the other members during its Raft term.
// Call it once this node has applied all entries of earlier terms.
func (w *Watcher) Lead(epoch context.Context) *Term {
	now := time.Now()
	w.LeadSince.Store(&now)
	w.resetHeartbeats()
	return &Term{
		w: w, epoch: epoch, stalls: NewStalls(w, w.Raft().CurrentTerm()), began: now,
		seen: &termNotes{members: map[string]*memberNotes{}},
	}
}

// Look polls all members, updates the alarms, and transfers leadership if that is needed.
func (t *Term) Look() {
	t.pollMembers()
	t.w.checkDisks()
	t.w.checkLinks()
	t.w.updateBlockedAlarms()
	t.w.WeighClocks(t.epoch)
	t.w.transferIfUnhealthy(t.epoch)
	t.checkUnreachable()
	t.returnToPreferred()
	t.stalls.checkMembers(t.epoch, t.w.Raft().LastIndex())
}

// End is called when this node stops being the leader. It clears the alarms that only a leader can evaluate, such
// as those about replication to members. The next leader makes its own checks.
func (t *Term) End() {
	t.w.Alarms.ClearAll(alarm.Replication)
	t.w.Alarms.ClearAll(alarm.LeaderUnreachable)
	t.w.Alarms.ClearAll(alarm.LinkBroken)
	t.w.Alarms.ClearAll(alarm.LeaderBlocked)
	t.w.broken.Store(nil)
	t.w.compareDigests(t.epoch)
	t.w.WeighClocks(t.epoch)
}

// Hooks returns the callbacks through which Raft gets information about the other members.
func (w *Watcher) Hooks() core.Hooks {
	return core.Hooks{Find: w.Locate, Level: w.RaftLevelOnce, Lost: w.lostConnection, Appended: w.Own.Appended, MayHold: w.mayHold}
}

// Start starts the background monitoring that runs on leaders and followers alike.
func (w *Watcher) Start() {
	w.Tasks.Go(w.watchReach)
	w.Tasks.Go(w.watchHeartbeats)
	w.Tasks.Go(w.watchLinks)
	w.Tasks.Go(w.notifyStart)
}
