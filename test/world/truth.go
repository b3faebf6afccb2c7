package world

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// The checks in this file compare what nodes do and report with what the simulation knows of its machines and links.

// slack is the time that distance and slow disks may add to recoveryTime. A new leader needs a few connections of five
// round trips each. A vote takes up to 16 syncs, and several elections may fail before their timeout is long enough.
func (w *world) slack() time.Duration {
	if w.plan.field == nil {
		return 0
	}
	return 30*w.plan.field.roundTrip + 100*time.Duration(w.syncTime.Load())
}

// bound is how long a majority of voters that can talk may take until it accepts writes.
func (w *world) bound() time.Duration { return recoveryTime + w.slack() }

// isSound reports whether a node runs, and its disk and its clock work.
func (m *member) isSound() bool {
	return m.boot != nil && !m.disk.full.Load() && m.clockError.Load() == 0
}

// talksTo reports whether two nodes run and can dial each other.
func (m *member) talksTo(other *member) bool {
	n := m.world.network
	return m.boot != nil && other.boot != nil && n.canDial(m.host, other.host) && n.canDial(other.host, m.host)
}

// isCutOff reports whether a node and the other members cannot dial each other in either direction.
func (m *member) isCutOff() bool {
	n := m.world.network
	return m.boot == nil || len(m.world.members) > 1 && !slices.ContainsFunc(m.world.without(m), func(other *member) bool {
		return other.boot != nil && (n.canDial(m.host, other.host) || n.canDial(other.host, m.host))
	})
}

// working returns the members that must serve: the sound ones that are in each largest group of members that all talk to
// each other. If one link is cut, either of its ends may be left out.
func (w *world) working() []*member {
	sound := slices.DeleteFunc(slices.Clone(w.members), func(m *member) bool { return !m.isSound() })
	var common []*member
	largest := 0
	for set := range 1 << len(sound) {
		var group []*member
		for i, m := range sound {
			if set>>i&1 == 1 && !slices.ContainsFunc(group, func(other *member) bool { return !m.talksTo(other) }) {
				group = append(group, m)
			}
		}
		if len(group) > largest {
			largest, common = len(group), group
		} else if len(group) == largest {
			common = slices.DeleteFunc(common, func(m *member) bool { return !slices.Contains(group, m) })
		}
	}
	if 2*largest <= len(w.members) {
		w.abort("harness", "only %d of %d members can talk", largest, len(w.members))
	}
	return common
}

// expectService checks the cluster after an event that has left a majority of the voters able to talk. Each working node
// must accept writes. Then each node must soon report the truth.
func (w *world) expectService(event string) {
	working := w.working()
	if !w.acceptWrites(working, event) {
		for _, m := range working {
			if err := candidateWithLeader(w.operator.status(m)); err != nil {
				w.fail("candidate", "%s after %s: %v", m.name, event, err)
			}
		}
		runtime.Goexit()
	}
	end := time.Now().Add(w.bound())
	for _, m := range w.members {
		w.expect(end, "readiness", m, event, func() error { return w.compareReadiness(m, working) })
		w.expect(end, "status", m, event, func() error { return w.compareStatus(m, working) })
	}
	w.expect(end, "early expiry", working[0], event, func() error { return w.findCanary(working[0]) })
}

// expect ends the run unless a comparison at a node succeeds before some time.
func (w *world) expect(end time.Time, check string, m *member, event string, compare func() error) {
	var err error
	if !w.supervise(time.Until(end), func() bool {
		if err = compare(); err != nil {
			time.Sleep(200 * time.Millisecond)
		}
		return err == nil
	}) {
		w.abort(check, "%s after %s: %v", m.name, event, err)
	}
}

// compareReadiness returns an error unless /readyz of a node says what the node can do.
func (w *world) compareReadiness(m *member, working []*member) error {
	if m.boot == nil {
		return nil
	}
	a, err := w.operator.send(m, request{method: http.MethodGet, path: "/readyz"})
	switch ready := outcomeOf(a, err) == done; {
	case err != nil:
		return err
	case !ready && slices.Contains(working, m):
		return fmt.Errorf("it works, and /readyz answers %s", a)
	case ready && m.clockError.Load() != 0:
		return errors.New("it is ready, and its clock is wrong")
	case ready && !w.operator.caughtUp(m):
		return errors.New("it is ready, and answers no linearizable read")
	}
	return nil
}

// compareStatus returns an error unless the status of a node agrees with the machines, the links and the last election.
func (w *world) compareStatus(m *member, working []*member) error {
	if !slices.Contains(working, m) {
		if m.boot != nil && m.isCutOff() && w.operator.status(m).Writes.Accepted {
			return errors.New("it is cut off, and reports that writes are accepted")
		}
		return nil
	}
	status := w.operator.status(m)
	if !status.Writes.Accepted {
		return fmt.Errorf("it accepts writes, and reports %+v", status.Writes)
	}
	if len(status.Members) != len(w.members) {
		return fmt.Errorf("it lists %d members instead of %d", len(status.Members), len(w.members))
	}
	if !slices.ContainsFunc(status.Members, func(listed client.Member) bool { return listed.Leader }) {
		return errors.New("it lists no leader")
	}
	for _, other := range w.members {
		at := slices.IndexFunc(status.Members, func(listed client.Member) bool { return listed.Name == other.name })
		if at < 0 {
			return fmt.Errorf("it does not list %s", other.name)
		}
		switch listed, works := status.Members[at], slices.Contains(working, other); {
		case listed.Leader && !w.mayLead(other):
			return fmt.Errorf("%s has not won the last election, and it lists %+v", other.name, listed)
		case works && (!listed.Reachable || listed.Address != other.clusterAddress()):
			return fmt.Errorf("%s works at %s, and it lists %+v", other.name, other.clusterAddress(), listed)
		case other.isCutOff() && listed.Reachable:
			return fmt.Errorf("%s is down or cut off, and it lists %+v", other.name, listed)
		}
	}
	return candidateWithLeader(status)
}

// candidateWithLeader returns an error if a node stands for election and knows a leader. It then refuses its vote to
// all others, however long that leader has been dead.
func candidateWithLeader(status client.ClusterStatus) error {
	if status.Role == "candidate" && status.Leader != nil {
		return fmt.Errorf("it is a candidate, and takes %s for the leader", status.Leader.ID)
	}
	return nil
}

// The canary is a dataset whose lifetime is far longer than a run, and shorter than the jumps of clocks.
const (
	canaryPath     = "/dids/" + scope + "/" + canaryName
	canaryName     = "canary"
	canaryLifetime = 180 * 24 * time.Hour
)

func (w *world) findCanary(m *member) error {
	a, err := w.operator.send(m, request{method: http.MethodGet, path: canaryPath})
	if outcomeOf(a, err) != done {
		return cmp.Or(err, fmt.Errorf("a dataset with a lifetime of %s: %s", canaryLifetime, a))
	}
	return nil
}

// expectCalm checks that a cluster without faults holds no election.
func (w *world) expectCalm() {
	_, before := w.lastElected()
	time.Sleep(5*time.Second + w.slack())
	if name, term := w.lastElected(); term != before {
		w.abort("calm", "%s has won term %d, and there was no fault", name, term)
	}
}
