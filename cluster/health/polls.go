package health

import (
	"sync"
	"time"
)

// Poll holds the leader's latest information about a member.
type Poll struct {
	// Applied is the last log index that the member has applied. Match is the last log index that it has
	// acknowledged in the leader's term.
	Applied, Match uint64
	// Features is the newest feature level that the member supports, or 0 if it reports none.
	Features uint64
	Stays    string    // why the member must stay a learner; empty if it may vote
	At       time.Time // when the member last responded
	OK       bool      // the last poll got a response
	// State and Log track whether the member keeps up with the leader. State compares its applied index with the
	// leader's commit index, and Log its last log index with the leader's.
	State, Log Pace
}

// Polls holds the leader's latest Poll of each member, by server id. The zero value is ready. It is
// safe for concurrent use.
type Polls struct {
	mu   sync.Mutex
	byID map[string]Poll
}

// Reset forgets all polls. A new leader calls it.
func (p *Polls) Reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.byID = nil
}

// Get returns the latest information about a member.
func (p *Polls) Get(id string) Poll {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byID[id]
}

// Missed records a poll that got no response.
func (p *Polls) Missed(id string) { p.updatePoll(id, func(m *Poll) { m.OK = false }) }

// Heard records a member's response to the leader's health poll, and updates whether the member keeps up with the
// leader. committed and end are the leader's commit index and last log index when the poll began.
func (p *Polls) Heard(id string, response Poll, committed, end uint64) {
	p.updatePoll(id, func(m *Poll) {
		response.OK, response.At, response.State, response.Log = true, time.Now(), m.State, m.Log
		response.State.Look(response.Applied, committed, response.At)
		response.Log.Look(response.Match, end, response.At)
		*m = response
	})
}

// Doubt sets the reason why a member must stay a learner ("" for none), and counts the member as not caught up
// until it has responded to two more polls. One poll is not enough, because a response that is already in flight
// may predate the member's promotion or demotion.
func (p *Polls) Doubt(id, stays string) {
	p.updatePoll(id, func(m *Poll) { m.State.Target, m.State.CaughtUp, m.Stays = 0, false, stays })
}

func (p *Polls) updatePoll(id string, change func(*Poll)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.byID[id]
	change(&m)
	if p.byID == nil {
		p.byID = map[string]Poll{}
	}
	p.byID[id] = m
}
