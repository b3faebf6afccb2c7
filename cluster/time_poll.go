package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/clock"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// timeCallLimit is the timeout of a call that asks another node for its clock (core.MethodTime). It allows for the
// connection handshakes with a distant node.
const timeCallLimit = 3 * time.Second

// timeMessage is a node's response to a request for its clock (core.MethodTime). The response to a status poll
// (core.MethodPoll) also has the fields ServerID and Clock.
type timeMessage struct {
	ServerID string `json:"server_id"`
	Clock    int64  `json:"clock,omitempty"` // the wall clock, in microseconds since 1970
	// Trusted is the node's estimate of the correct time, from comparing its clock with the voters' clocks. It is
	// in microseconds since 1970, or 0 if the node has none.
	Trusted int64 `json:"trusted,omitempty"`
	Sure    bool  `json:"sure,omitempty"`
	Learner bool  `json:"learner,omitempty"` // the node will never vote
}

func (t *timekeeper) handleTime(context.Context, []byte) (command.Code, []byte) {
	r := t.Read()
	m := timeMessage{ServerID: t.core.ServerID(), Clock: r.Wall.UnixMicro(), Sure: r.Sure(), Learner: t.core.Config.Learner}
	if r.Known {
		m.Trusted = r.Now.UnixMicro()
	}
	return core.Answer(m)
}

// timeResponse is the outcome of asking one node for its clock.
type timeResponse struct {
	id   string // the server id of the node that responded; empty if the call has failed
	vote clock.Vote
}

// compareClocks asks the other voters for their clocks, and updates the trusted time. It evaluates each
// response as it arrives, so a silent voter does not delay a majority's decision.
func (t *timekeeper) compareClocks() {
	running, own := t.core.Raft() != nil, t.core.ServerID()
	var (
		poll  clock.Poll
		calls []func() timeResponse
	)
	for _, s := range t.core.KnownServers() {
		if s.Suffrage != raft.Voter {
			continue
		}
		poll.Voters++
		if id := string(s.ID); id == own {
			poll.Voter = true
		} else {
			calls = append(calls, func() timeResponse { return t.askMember(id) })
		}
	}
	if poll.Voters == 0 {
		return
	}
	// A node that forms a new cluster is its only voter at first, so it has no other voter's clock to compare with.
	// It asks the nodes that wait to join instead.
	forming := len(calls) == 0 && t.core.Identity().Forming > 1
	if forming {
		for _, address := range t.join.JoinAddresses(t.core.Ctx) {
			calls = append(calls, func() timeResponse { return t.askAddress(address) })
		}
	}
	responses := make(chan timeResponse, len(calls))
	for _, call := range calls {
		go func() { responses <- call() }()
	}
	counted := map[string]bool{"": true, own: true}
	for range calls {
		a := <-responses
		if counted[a.id] {
			continue
		}
		counted[a.id] = true
		poll.Votes = append(poll.Votes, a.vote)
		if forming {
			poll.Voters++
			continue
		}
		t.Weigh(poll)
		t.wakeIfKnown()
	}
	poll.Complete = true
	switch {
	case poll.Voters > 1 || poll.Voters == 1 && !poll.Voter:
		t.Weigh(poll)
	// This node is the only voter, so it judges its clock alone. It does so only once Raft runs: until then, the
	// saved membership may be stale, and other voters may exist.
	case running:
		t.WeighAlone(t.logTime())
	}
}

// askMember asks a voting member for its clock.
func (t *timekeeper) askMember(id string) timeResponse {
	ctx, cancel := context.WithTimeout(t.core.Ctx, t.core.TimeFor(id, timeCallLimit))
	defer cancel()
	var m timeMessage
	code, err := t.core.AskMemberLong(ctx, id, core.MethodTime, nil, &m)
	if err != nil {
		return timeResponse{}
	}
	if code != command.CodeOK || m.ServerID != id {
		return timeResponse{}
	}

	return timeResponse{id, t.toVote(m)}
}

// askAddress asks the node at an address for its clock. That node may not be a member yet.
func (t *timekeeper) askAddress(address string) timeResponse {
	ctx, cancel := context.WithTimeout(t.core.Ctx, timeCallLimit)
	defer cancel()
	var m timeMessage
	code, err := t.core.AskLong(ctx, address, core.MethodTime, nil, &m)
	if err != nil || code != command.CodeOK || m.Learner {
		return timeResponse{}
	}
	return timeResponse{m.ServerID, t.toVote(m)}
}

// toVote converts a node's clock readings, which have just arrived, into a clock.Vote. It adds nothing for the
// network delay, so a slow response makes a clock look behind, never ahead.
func (t *timekeeper) toVote(m timeMessage) clock.Vote {
	v := clock.Vote{Wall: t.Origin(time.UnixMicro(m.Clock))}
	if m.Trusted != 0 {
		v.Trusted, v.Sure = t.Origin(time.UnixMicro(m.Trusted)), m.Sure
	}
	return v
}
