package members

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/addressbook"
	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

// HandleJoin serves a node's request to join the cluster. The leader admits or refuses the node. A follower
// forwards the request to the leader, unless it has already been forwarded.
func (m *Members) HandleJoin(ctx context.Context, body []byte) (command.Code, []byte) {
	var q join.Request
	if err := json.Unmarshal(body, &q); err != nil || nodefile.ValidateName(q.Name) != nil || core.NameOf(q.ServerID) != q.Name || q.Address == "" {
		return command.CodeInvalidValue, nil
	}
	peer := transport.PeerOf(ctx)
	switch {
	case !q.Passed:
		q.Proof = m.join.ProofOf(peer, q)
		// Record a member's new address even if there is no leader: electing one may need that member's vote.
		if q.Proof.Self && peer.Covers(q.Address, q.Name) {
			m.Addresses.Told(q.ServerID, m.AddressOf(q.ServerID), q.Address)
		}
	case !peer.SameCluster || !m.join.IsMember(peer):
		return command.CodeAccessDenied, []byte(notPassedOn)
	}
	v := m.Leadership.Get()
	switch {
	case v.Leading && v.Ready:
		a, err := m.TakeIn(ctx, q)
		if err != nil {
			m.Log.Log(ctx, m.repeats.Level(slog.LevelWarn, q.ServerID+err.Error()), "a node was not taken in",
				"node", q.ServerID, "address", q.Address, "error", err)
			return command.CodeOf(err), []byte(err.Error())
		}
		return core.Answer(a)
	case v.Leading:
		return command.CodeNotReady, nil
	case q.Passed:
		return command.CodeNotLeader, nil
	case v.LeaderAddr == "":
		return command.CodeNoLeader, nil
	}
	q.Passed = true
	passed, err := json.Marshal(q)
	if err != nil {
		return command.CodeInternal, nil
	}
	code, body, err := m.CallMember(ctx, v.LeaderID, core.MethodJoin, passed)
	// This node has forwarded a join request. The leader responds with notPassedOn if it does not accept this node as
	// a member. That is no fault of the joining node, so report an unreachable leader instead.
	if err != nil || string(body) == notPassedOn {
		return command.CodeNoLeader, []byte("the leader cannot be reached")
	}
	return code, body
}

// notPassedOn is the error message for a join request that was forwarded by a node that is not a member.
const notPassedOn = "only members pass on what others ask"

// TakeIn handles a join request as the leader: it adds the node, updates its address, or refuses it. It
// returns when the new membership is committed.
func (m *Members) TakeIn(ctx context.Context, q join.Request) (join.Answer, error) {
	move := m.checkMove(ctx, q)
	if err := m.membership.lock(ctx); err != nil {
		return join.Answer{}, err
	}
	defer m.membership.unlock()
	id, address := raft.ServerID(q.ServerID), raft.ServerAddress(q.Address)
	var old []raft.Server
	for _, s := range m.Servers() {
		switch {
		case s.ID == id && !q.HasState && m.join.Remembered()[q.ServerID].Index > 0:
			// The member has lost log entries that it had acknowledged, so it must rejoin under a new server id.
			// Omit the cluster id from the response, because the node has not been authorized yet.
			return join.Answer{Renew: true}, nil
		case s.ID == id && s.Address == address:
			return m.acceptKnownMember(ctx, q, s)
		case s.ID == id:
			return m.changeAddress(ctx, q, s, move)
		case core.NameOf(string(s.ID)) == q.Name:
			old = append(old, s)
		}
	}
	if q.HasState {
		if _, err := m.read.Confirm(ctx); err != nil {
			// This node could not confirm that it is still the leader. Do not tell the joining node that it was removed,
			// because a newer leader may have admitted it.
			return join.Answer{}, err
		}
		return join.Answer{Refused: admission.Removed(q.Name, q.ServerID, len(old) > 0)}, nil
	}
	return m.admitLearner(ctx, q, old)
}

// admitLearner adds a new server as a learner. It replaces old, the members with the same node name but earlier
// server ids.
func (m *Members) admitLearner(ctx context.Context, q join.Request, old []raft.Server) (join.Answer, error) {
	token, refusal := m.authorizeJoin(q, old)
	if refusal != nil {
		return join.Answer{}, refusal
	}
	for _, s := range old {
		if m.Alive(ctx, s) {
			return join.Answer{}, command.Errorf(command.CodeNotReady, "a node named %s is running at %s", q.Name, s.Address)
		}
	}
	if err := m.checkAddress(ctx, q); err != nil {
		return join.Answer{}, err
	}
	if token {
		if err := m.useToken(q); err != nil {
			return join.Answer{}, err
		}
	}
	if err := m.removeIncarnations(old); err != nil {
		return join.Answer{}, err
	}
	if err := m.freeAddress(q); err != nil {
		return join.Answer{}, err
	}
	m.CutLog()
	m.Log.Info("taking in a learner", "member", q.ServerID, "address", q.Address)
	if err := m.awaitJoinChange(m.Raft().AddServer(raft.ServerID(q.ServerID), raft.ServerAddress(q.Address), raft.Nonvoter)); err != nil {
		return join.Answer{}, err
	}
	return m.acceptMember(q), nil
}

// acceptKnownMember responds to a server that the membership already lists at the requested address.
func (m *Members) acceptKnownMember(ctx context.Context, q join.Request, member raft.Server) (join.Answer, error) {
	if err := m.authorizeRepeatedJoin(q, member); err != nil {
		return join.Answer{}, err
	}
	// The joining node has no data yet, so the membership change that added it may still be uncommitted. Before
	// accepting it, have a majority confirm that this node is still the leader.
	if !q.HasState {
		if _, err := m.read.Confirm(ctx); err != nil {
			return join.Answer{}, err
		}
	}
	return m.acceptMember(q), nil
}

// removeIncarnations removes the servers in old from the membership. They have the name of a joining node, but the
// server ids that it had before it lost or emptied its data folder.
func (m *Members) removeIncarnations(old []raft.Server) error {
	for _, s := range old {
		m.Log.Info("removing an earlier incarnation", "member", s.ID, "address", s.Address)
		if err := m.awaitJoinChange(m.Raft().RemoveServer(s.ID, 0, core.EnqueueTime)); err != nil {
			return err
		}
	}
	return nil
}

// awaitJoinChange waits until a membership change for a joining node is committed.
func (m *Members) awaitJoinChange(f raft.Future) error {
	if err := m.Change(f); err != nil {
		return command.Errorf(command.CodeNotLeader, "%v", err)
	}
	return nil
}

// checkAddress refuses a node that claims an address at which another member is running.
func (m *Members) checkAddress(ctx context.Context, q join.Request) *command.Error {
	for _, s := range m.Servers() {
		id := string(s.ID)
		if id == q.ServerID || addressbook.Plain(string(s.Address)) != q.Address {
			continue
		}
		there := q.Address == m.Config.ClusterAdvertise
		if id != m.ServerID() {
			_, there = m.RunOf(ctx, id, q.Address)
		}
		if there {
			return command.Errorf(command.CodeAccessDenied, "%s is running at %s: check --cluster-advertise of %s", core.NameOf(id), q.Address, q.Name)
		}
	}
	return nil
}

// freeAddress makes a joining node's address available if the membership still lists it for another member, because
// Raft refuses duplicate addresses. It gives that member a different spelling of the same address
// (addressbook.Placeholder), until the member announces its new one.
func (m *Members) freeAddress(q join.Request) error {
	servers := m.Servers()
	listedAt := func(address string) int {
		return slices.IndexFunc(servers, func(s raft.Server) bool { return string(s.Address) == address })
	}
	i := listedAt(q.Address)
	if i < 0 {
		return nil
	}
	placeholder := addressbook.Placeholder(q.Address, func(address string) bool { return listedAt(address) >= 0 })
	m.Log.Info("a member has left its address to another node", "member", servers[i].ID, "address", q.Address, "node", q.ServerID)
	return m.awaitJoinChange(m.Raft().AddServer(servers[i].ID, raft.ServerAddress(placeholder), servers[i].Suffrage))
}

// updateSettingsAlarm compares the settings that must be equal on all nodes between a joining member and this
// leader. It raises an alarm for the member if they differ, and otherwise clears it.
func (m *Members) updateSettingsAlarm(q join.Request) {
	names := admission.Differing(admission.Digests(m.Config.Settings), q.Settings)
	if len(names) == 0 {
		m.Alarms.Clear(alarm.Settings, q.ServerID)
		return
	}
	m.Alarms.Raise(alarm.Settings, q.ServerID, fmt.Sprintf("%s and the leader %s have different values of --%s; give all nodes the same, and restart those that change",
		q.Name, m.Config.NodeID, strings.Join(names, ", --")))
}

// acceptMember compares a member's settings with the leader's, and returns the response that confirms its
// membership.
func (m *Members) acceptMember(q join.Request) join.Answer {
	m.updateSettingsAlarm(q)
	a := join.Answer{Cluster: m.Identity().Cluster, Forming: m.FirstVoters()}
	for _, s := range m.Servers() {
		a.Members = append(a.Members, string(s.Address))
	}
	return a
}
