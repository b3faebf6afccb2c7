package world

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"time"
)

// action is something that the runbook lets an operator do. run calls begin once, which begins a fault of the node faulty.
type action struct {
	name string
	run  func(w *world, faulty *member, begin func())
}

var actions = []action{
	{"move", (*world).move},
	{"permute addresses", (*world).permute},
	{"transfer the leadership", (*world).transfer},
	{"add, promote and remove", (*world).replace},
}

// move takes a node to a new address. The fault begins while its folder is copied.
func (w *world) move(faulty *member, begin func()) {
	m := w.anyOf(w.without(faulty))
	m.stop()
	time.Sleep(upTo(w.rand, 3*time.Second) + w.slack()/4)
	begin()
	old := m.peerAddress
	w.readdress([]*member{m}, []netip.Addr{w.newAddress()}, nil)
	if w.rand.IntN(2) == 0 {
		w.network.start("nowhere", old).stop(unplugged)
	}
}

// permute restarts two or more nodes, each at the address of the next one, as hosts with addresses from a pool do.
func (w *world) permute(faulty *member, begin func()) {
	begin()
	moved := w.shuffled(w.members)
	if w.rand.IntN(2) == 0 {
		moved = moved[:2]
	}
	var addresses []netip.Addr
	var down *member
	for i, m := range moved {
		addresses = append(addresses, moved[(i+1)%len(moved)].peerAddress)
		switch {
		case m.boot == nil:
			down = m
		case m == faulty || w.rand.IntN(2) == 0:
			m.crash(killed, 100)
		default:
			m.stop()
		}
	}
	w.readdress(moved, addresses, down)
}

// healTime is how long nodes may take to find each other at new addresses, beyond recoveryTime.
const healTime = 5 * time.Second

// readdress starts nodes at other addresses. The node down, if any, starts there when its fault ends. DNS follows late.
func (w *world) readdress(moved []*member, addresses []netip.Addr, down *member) {
	for i, m := range moved {
		w.log.Info("STEP", "what", "new address", "at", m.name, "from", m.peerAddress, "to", addresses[i])
		m.peerAddress = addresses[i]
	}
	for _, m := range moved {
		m.join = clusterAddresses(w.members)
		if m != down {
			m.start()
		}
	}
	if w.plan.field.names {
		time.Sleep(upTo(w.rand, 8*time.Second))
	}
	for _, m := range moved {
		w.network.publish(m.hostName(), m.peerAddress)
	}
	time.Sleep(healTime)
}

// transfer makes a working node the leader. Before that, the operator may try the faulty node, which may be refused.
func (w *world) transfer(faulty *member, begin func()) {
	begin()
	if w.rand.IntN(2) == 0 {
		_, _ = w.operator.ask(w.anyOf(w.working()), transferRequest(faulty))
	}
	w.expectService("the fault of " + faulty.name)
	m := w.anyOf(w.working())
	w.require("operator", "the transfer of the leadership to "+m.name, func() bool {
		return outcomeOf(w.operator.send(w.anyOf(w.working()), transferRequest(m))) == done && w.mayLead(m)
	})
}

func transferRequest(to *member) request {
	return request{method: http.MethodPut, path: "/cluster/leader", body: map[string]any{"member": to.name}}
}

// replace lets the spare machine join, gives it a vote, and removes one member.
func (w *world) replace(faulty *member, begin func()) {
	begin()
	w.expectService("the fault of " + faulty.name)
	newcomer := w.machines[len(w.machines)-1]
	newcomer.join, newcomer.joinToken = clusterAddresses(w.members), w.newJoinToken(w.anyOf(w.working()))
	w.members = append(w.members, newcomer)
	newcomer.start()
	time.Sleep(w.slack()) // in which it finds the leader and gets the state
	w.expectService("the start of " + newcomer.name + " beside the fault of " + faulty.name)
	w.require("operator", "the promotion of "+newcomer.name, func() bool {
		return outcomeOf(w.operator.send(w.anyOf(w.working()), promoteRequest(newcomer))) == done
	})
	leaver := faulty
	if w.rand.IntN(2) == 0 && len(w.working()) >= len(w.members)-1 { // beside a cut link, the leader may miss another voter
		leaver = w.anyMember()
	}
	leaver.leaving.Store(true)
	staying := slices.DeleteFunc(w.working(), func(m *member) bool { return m == leaver })
	w.require("operator", "the removal of "+leaver.name, func() bool {
		a, err := w.operator.send(w.anyOf(staying), request{method: http.MethodDelete, path: "/cluster/members/" + leaver.name})
		return outcomeOf(a, err) == done || err == nil && a.status == http.StatusNotFound
	})
	w.members = w.without(leaver)
}

// newJoinToken returns a token that a node has accepted.
func (w *world) newJoinToken(at *member) string {
	token := fmt.Sprintf("%016x%016x", w.rand.Uint64(), w.rand.Uint64())
	digest := sha256.Sum256([]byte(token))
	w.require("operator", "a join token from "+at.name, func() bool {
		a, err := w.operator.send(at, post("/cluster/join-tokens", map[string]any{"digest": hex.EncodeToString(digest[:]), "lifetime": 3600}))
		return outcomeOf(a, err) == done || err == nil && a.status == http.StatusConflict
	})
	return token
}
