package watch

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/clock"
	"github.com/dapple-catalogue/dapple/cluster/core"
)

// ReadClock records how far a member's clock is from this node's. showed is the member's time, in microseconds
// since 1970, and own is this node's time at the same moment. It ignores a showed of 0, which is no reading.
func (r *Reach) ReadClock(id string, showed int64, own time.Time) {
	if showed == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.peerLocked(id)
	p.clock, p.ahead = true, time.UnixMicro(showed).Sub(own)
}

// wrongClocks returns a message for each member, including this node, whose clock disagrees with a majority of the
// responding members. If no majority agrees on the time, every responding member gets a message.
func (r *Reach) wrongClocks(own string, members []string) map[string]string {
	r.mu.Lock()
	ahead := map[string]time.Duration{}
	for _, id := range members {
		if p := r.peers[id]; id == own {
			ahead[id] = 0
		} else if p != nil && p.Answered && p.clock {
			ahead[id] = p.ahead
		}
	}
	r.mu.Unlock()
	wrong := map[string]string{}
	for id, a := range ahead {
		agree, others := 1, []time.Duration(nil)
		for other, b := range ahead {
			if other == id {
				continue
			}
			others = append(others, b)
			if (a - b).Abs() <= clock.Limit {
				agree++
			}
		}
		if 2*agree <= len(ahead) {
			slices.Sort(others)
			wrong[id] = "its clock is " + clock.Describe(a-others[len(others)/2]) + " those of other members: set it before this node becomes the leader"
		}
	}
	return wrong
}

// findWrongClocks returns a message for each member whose clock is wrong. Voters are compared with each
// other. A learner is compared with this node, unless this node's clock is wrong.
func (r *Reach) findWrongClocks(own string, servers []raft.Server) map[string]string {
	var voters, learners []string
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, string(s.ID))
		} else {
			learners = append(learners, string(s.ID))
		}
	}
	wrong := r.wrongClocks(own, voters)
	if wrong[own] != "" {
		return wrong
	}
	for _, id := range learners {
		if fault := r.wrongClocks(own, []string{own, id})[id]; fault != "" {
			wrong[id] = fault
		}
	}
	return wrong
}

// WeighClocks raises and clears the alarms for members with wrong clocks. The context epoch lasts as long as this
// node's leadership; once it has ended, WeighClocks clears all these alarms.
func (w *Watcher) WeighClocks(epoch context.Context) {
	servers := w.Servers()
	wrong := w.findWrongClocks(w.ServerID(), servers)
	// If this node's own clock has jumped, comparisons with it are unreliable, so report no member's clock as
	// wrong.
	if w.Alarms.Count(alarm.ClockJump) > 0 {
		clear(wrong)
	}
	for _, id := range core.ServerIDs(servers) {
		if wrong[id] == "" || epoch.Err() != nil {
			w.Alarms.Clear(alarm.Clock, id)
			continue
		}
		w.Alarms.Raise(alarm.Clock, id, core.NameOf(id)+": "+wrong[id])
	}
}
