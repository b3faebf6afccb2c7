package watch

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
)

// clockLimit is how far clocks of members may be apart. The leader's clock dates what the log has, and ends
// lifetimes, so a wrong one does harm as soon as its node leads. A lower value finds clocks that only drift.
const clockLimit = 10 * time.Second

// ReadClock records what the clock of a member showed, in microseconds since 1970, when this node's showed
// own. 0 is that of a member that does not tell.
func (r *Reach) ReadClock(id string, showed int64, own time.Time) {
	if showed == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.of(id)
	p.clock, p.ahead = true, time.UnixMicro(showed).Sub(own)
}

// wrongClocks returns the members, this node among them, whose clocks do not agree with those of a majority of
// the members that answer, each with what is wrong. If no majority agrees, that is all of them. Members that do
// not answer are left out.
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
			if (a - b).Abs() <= clockLimit {
				agree++
			}
		}
		if 2*agree <= len(ahead) {
			slices.Sort(others)
			wrong[id] = describeClock(a - others[len(others)/2])
		}
	}
	return wrong
}

func describeClock(ahead time.Duration) string {
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("its clock is %s %s those of other members: set it before this node leads", ahead.Abs().Round(time.Second), direction)
}

// WeighClocks raises the alarms of members with wrong clocks, which end with this node's leadership.
func (w *Watcher) WeighClocks(epoch context.Context) {
	members := core.ServerIDs(w.Servers())
	wrong := w.wrongClocks(w.ServerID(), members)
	for _, id := range members {
		if wrong[id] == "" || epoch.Err() != nil {
			w.Alarms.Clear(alarm.Clock, id)
			continue
		}
		w.Alarms.Raise(alarm.Clock, id, core.NameOf(id)+": "+wrong[id])
	}
}
