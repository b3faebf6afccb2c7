package health

import (
	"sync"
	"time"
)

// Poll holds the leader's latest information about a member.
type Poll struct {
	// Applied is the index up to which the member has applied, Match the end of the log that it has
	// acknowledged in the leader's term.
	Applied, Match uint64
	// Features is the newest feature level that it knows, 0 if it does not tell.
	Features uint64
	Stays    string    // why it is to have no vote
	At       time.Time // of the last answer
	OK       bool      // the last call was answered
	// State follows what is committed, Log the end of the leader's log.
	State, Log Pace
}

// Polls holds the leader's latest Poll of each member, by server id. The zero value is ready. It is
// safe for concurrent use.
type Polls struct {
	mu   sync.Mutex
	byID map[string]Poll
}

// Reset begins a leadership.
func (p *Polls) Reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.byID = nil
}

// Get returns what was last heard of a member.
func (p *Polls) Get(id string) Poll {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byID[id]
}

// Missed takes note of a poll without an answer.
func (p *Polls) Missed(id string) { p.change(id, func(m *Poll) { m.OK = false }) }

// Heard takes note of an answer: its Applied, Match, Features and Stays. When the poll began, the leader had
// committed up to one index, and its log ended at another.
func (p *Polls) Heard(id string, answer Poll, committed, end uint64) {
	p.change(id, func(m *Poll) {
		answer.OK, answer.At, answer.State, answer.Log = true, time.Now(), m.State, m.Log
		answer.State.Look(answer.Applied, committed, answer.At)
		answer.Log.Look(answer.Match, end, answer.At)
		*m = answer
	})
}

// Doubt makes a member count as not caught up until it has answered two more polls: the last answer may be
// from before it was told whether it stays a learner.
func (p *Polls) Doubt(id, stays string) {
	p.change(id, func(m *Poll) { m.State.Target, m.State.CaughtUp, m.Stays = 0, false, stays })
}

func (p *Polls) change(id string, change func(*Poll)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.byID[id]
	change(&m)
	if p.byID == nil {
		p.byID = map[string]Poll{}
	}
	p.byID[id] = m
}
