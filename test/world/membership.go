package world

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// membershipSteps let a fourth node join, give it a vote, and remove one of the four. If the
// newcomer is a learner, it gets no vote and is the one that goes.
func (w *world) membershipSteps() []step {
	newcomer := w.machines[memberCount]
	newcomer.readReplica = w.rand.IntN(4) == 0
	leaver := newcomer
	return []step{
		{"start a fourth node", func() bool {
			w.members = append(w.members, newcomer)
			newcomer.startAsNew()
			return true
		}},
		{"promote the fourth node", func() bool {
			if newcomer.readReplica {
				return w.operator.caughtUp(newcomer)
			}
			leaver = w.target()
			return w.promote(newcomer)
		}},
		{"remove a member", func() bool { return w.remove(leaver) }},
		{"see the removed member stop", func() bool { return leaver.boot == nil && leaver.mend == nil }},
	}
}

// promote reports whether a member has a vote now.
func (w *world) promote(m *member) bool {
	return outcomeOf(w.operator.ask(w.anyMember(), promoteRequest(m))) == done
}

func promoteRequest(m *member) request {
	return request{method: http.MethodPut, path: "/cluster/members/" + m.name, body: map[string]any{"role": "voter", "force": true}}
}

// remove reports whether the cluster has removed a member. It first gives a vote to a node that has
// joined again after a loss: as a fourth voter, that one would wait for a minute.
func (w *world) remove(m *member) bool {
	if m.joining && !w.operator.caughtUp(m) {
		return false // a node with an empty folder would join after its removal
	}
	m.joining = false
	m.leaving.Store(true)
	status := w.operator.status(w.anyMember())
	for _, other := range w.without(m) {
		if slices.ContainsFunc(status.Members, func(s client.Member) bool { return s.Name == other.name && s.Role != "voter" }) {
			w.promote(other)
		}
	}
	a, err := w.operator.ask(w.anyMember(), request{method: http.MethodDelete, path: "/cluster/members/" + m.name})
	if outcomeOf(a, err) != done && (err != nil || a.status != http.StatusNotFound) {
		return false
	}
	w.members = w.without(m)
	return true
}

// without returns the other members.
func (w *world) without(m *member) []*member {
	return slices.DeleteFunc(slices.Clone(w.members), func(other *member) bool { return other == m })
}

// compareMembers checks that the cluster lists each member once, as a voter, and no other.
func (w *world) compareMembers() {
	var want, got []string
	for _, m := range w.members {
		want = append(want, m.name+" voter")
	}
	if !w.supervise(time.Minute, func() bool {
		status := w.operator.status(w.anyMember())
		got = nil
		for _, m := range status.Members {
			got = append(got, fmt.Sprint(m.Name, " ", m.Role))
		}
		slices.Sort(got)
		return slices.Equal(want, got)
	}) {
		w.fail("members", "the cluster lists %q instead of %q", got, want)
	}
}
