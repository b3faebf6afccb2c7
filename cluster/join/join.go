package join

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// joinTime bounds one attempt to join, on a LAN. It allows for the leader to flush its state for a snapshot, and
// for three changes of the membership.
const joinTime = 20 * time.Second

// joinCluster asks members of a cluster to add this node as a learner. It returns true once the node has stored the
// cluster's id in its data folder. It does so only after the leader has committed the new membership, which no
// longer lists any earlier server with this node's name.
func (j *Joiner) joinCluster(cluster string, members []helloMessage) (bool, error) {
	joining := "joining cluster " + cluster
	if !strings.HasPrefix(j.Phase(), joining) {
		j.reportWaiting(joining)
	}
	slices.SortFunc(members, func(a, b helloMessage) int { return strings.Compare(a.Name, b.Name) })
	// Drop duplicates: one member may have responded at two addresses.
	members = slices.CompactFunc(members, func(a, b helloMessage) bool { return a.Name == b.Name })
	var reasons []string
	for _, m := range members {
		a, err := j.AskJoin(m.Address, false)
		if err != nil {
			j.Log.Debug("not taken in yet", "by", m.Name, "error", err)
			reasons = append(reasons, fmt.Sprintf("%s at %s %s", m.Name, m.Address, admission.WhyNotYet(err)))
			continue
		}
		if err := j.permanentRefusal(a); err != nil {
			return false, err
		}
		if a.Renew {
			// The leader knows this node as a member, but the node's data folder is a copy from before it joined.
			// So it must join again under a new server id.
			j.Log.Error("the data folder is an older copy, from before this node was a member: it joins as a new one", "known_to", m.Name)
			return false, j.renewIncarnation()
		}
		j.setMemberHosts(a.Members)
		err = j.UpdateIdentity(func(m *nodefile.Identity) { m.Cluster, m.JoinedForming = a.Cluster, a.Forming })
		return err == nil, err
	}
	j.reportWaiting(joining + ": " + strings.Join(reasons, "; ") + " (retrying)")
	j.Transport.DropIdle() // new connections may present a renewed certificate
	j.Sleep(core.Jitter(JoinPause), nil)
	return false, nil
}

// reportWaiting records and logs the reason why this node is not a member yet.
func (j *Joiner) reportWaiting(phase string) {
	// Log only changes, and rate-limit them too, because the errors of the other nodes may alternate.
	if j.SetPhase(phase) {
		j.Log.Log(j.Ctx, j.repeats.Level(slog.LevelInfo, phase), "not a member yet", "state", phase, "address", j.Config.ClusterAdvertise)
	}
}

// permanentRefusal returns an error if the leader's response says that this node can never join with its data
// folder.
func (j *Joiner) permanentRefusal(a Answer) error {
	switch {
	case a.Duplicate:
		return fmt.Errorf("%w: %s", halt.ErrDuplicate, a.Refused)
	case a.Refused != "":
		return fmt.Errorf("%w: %s", halt.ErrRemoved, a.Refused)
	}
	return nil
}

// JoinPause is the extra time that a node waits after the members have refused its join request, in addition
// to the usual pause between two rounds of contacting them.
const JoinPause = 300 * time.Millisecond

// AskJoin asks a member to add this node or, with hasState, to update its address. A refusal is a
// *command.Error with the member's message.
func (j *Joiner) AskJoin(address string, hasState bool) (Answer, error) {
	return j.askJoin(j.Ctx, address, hasState)
}

// askJoin asks a member to add this node or update its address, as AskJoin does, but gives up when ctx ends.
// Any member can be asked, because it forwards the request to the leader.
func (j *Joiner) askJoin(ctx context.Context, address string, hasState bool) (a Answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, j.TimeFor("", joinTime))
	defer cancel()
	q := Request{
		Name: j.Config.NodeID, ServerID: j.ServerID(), Run: j.Run, Address: j.Config.ClusterAdvertise, HasState: hasState,
		Settings: admission.Digests(j.Config.Settings),
	}
	if j.Config.JoinToken != nil {
		// If the join token cannot be read, fail only for a new node. An existing member that announces its address
		// rarely needs a token.
		if q.Token, err = j.Config.JoinToken(); err != nil && !hasState {
			return a, command.Errorf(command.CodeNotReady, "this node's join token: %v", err)
		}
	}
	body, err := json.Marshal(q)
	if err != nil {
		return a, err
	}
	code, body, err := j.Transport.Call(ctx, address, core.MethodJoin, body)
	switch {
	case err != nil:
		return a, err
	case code != command.CodeOK:
		return a, command.Errorf(code, "%s", body)
	}
	if err := json.Unmarshal(body, &a); err != nil {
		return a, fmt.Errorf("answer of %s: %w", address, err)
	}
	return a, nil
}

// Request asks a member to add a node to the cluster, or to update the node's address.
type Request struct {
	Name     string `json:"name"`
	ServerID string `json:"server_id"`
	Address  string `json:"address"`
	// HasState says that the node is a member already and only announces its address.
	HasState bool `json:"has_state,omitempty"`
	// Run is the random id of the sender's process. It distinguishes two processes that were started from copies of
	// one data folder.
	Run string `json:"run,omitempty"`
	// Settings holds a hash of each of the sender's settings that must be equal on all nodes, by name, for the
	// leader to compare.
	Settings map[string]string `json:"settings,omitempty"`
	// Token is the sender's join token, or empty.
	Token string `json:"token,omitempty"`
	// Passed is set if a follower has forwarded the request to its leader. The request is then not forwarded
	// again.
	Passed bool `json:"passed,omitempty"`
	// Proof holds what the joining node's connection proved to the member that it contacted, such as the hosts for
	// which its certificate is valid. The leader trusts this field only if a member has forwarded the request.
	Proof admission.Proof `json:"proof,omitzero"`
}

// Answer is the leader's response to a Request.
type Answer struct {
	Cluster string `json:"cluster,omitempty"`
	// Members are the addresses of the members.
	Members []string `json:"members,omitempty"`
	// Forming is the number of voters that the cluster waits for before it first accepts writes; 0 if it
	// has already reached that number.
	Forming int `json:"forming,omitempty"`
	// Refused says why the node can never join with its data folder.
	Refused string `json:"refused,omitempty"`
	// Duplicate is set if another process runs with the node's server id.
	Duplicate bool `json:"duplicate,omitempty"`
	// Renew says that the node has lost Raft log entries that it had acknowledged, and must join again under a new
	// server id.
	Renew bool `json:"renew,omitempty"`
}

// Asker returns the node that sent the request.
func (q *Request) Asker() admission.Applicant {
	return admission.Applicant{Name: q.Name, Address: q.Address, HasToken: q.Token != "", Proof: q.Proof}
}
