package join

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/addressbook"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

const (
	// While a member does not respond, the pause between two rounds of searching for its new address doubles from
	// firstSearchPause to lastSearchPause. A longer pause is slower to find a member that does not announce where
	// it is, and costs fewer calls while a member is dead.
	firstSearchPause = 250 * time.Millisecond
	lastSearchPause  = 2 * time.Second
	// calmPolls is the pause between two rounds of the search for moved members while all members respond, as a
	// multiple of the poll interval. The search continues then, because it measures round-trip times and notices
	// other clusters.
	calmPolls = 20
)

// locateMessage is both the request and the response of the call in which two members exchange the addresses that
// they know (MethodLocate).
type locateMessage struct {
	ServerID string `json:"server_id"`
	// Addresses holds the sender's own address and those at which it reaches other members, by server id.
	Addresses map[string]string `json:"addresses,omitempty"`
}

// target is an address to call, with the id of the server that is expected there. An empty id accepts any node.
type target struct{ id, address string }

// searchMembers keeps the address book current until the node ends. It needs neither Raft nor a leader.
func (j *Joiner) searchMembers() {
	var busy sync.Map // the addresses, as target values, to which a call is still in flight
	for pause := firstSearchPause; ; {
		allFound := j.searchRound(&busy)
		j.updateOtherClusterAlarm()
		if !j.Sleep(firstSearchPause, nil) {
			return
		}
		wait := j.calmPause()
		if !allFound {
			wait, pause = min(wait, pause-firstSearchPause), min(2*pause, lastSearchPause)
		}
		select {
		case <-j.Addresses.News():
			pause = firstSearchPause
		case <-time.After(wait):
		case <-j.Ctx.Done():
			return
		}
	}
}

func (j *Joiner) calmPause() time.Duration { return calmPolls * j.Config.PollInterval }

// searchRound calls each member, and every other address at which a member may be. It does not wait
// for responses, so a silent address delays no other. It reports whether this node has a membership and
// all members respond at their listed addresses.
func (j *Joiner) searchRound(busy *sync.Map) (allFound bool) {
	once := func(p target, call func()) {
		if _, running := busy.LoadOrStore(p, true); !running {
			j.Tasks.Go(func() {
				defer busy.Delete(p)
				call()
			})
		}
	}
	servers := j.KnownServers()
	j.Addresses.Keep(core.ServerIDs(servers))
	allFound = len(servers) > 0
	var candidates, taken []string
	for _, s := range servers {
		id, listed := string(s.ID), addressbook.Plain(string(s.Address))
		if id == j.ServerID() {
			continue
		}
		at := j.Locate(id, listed)
		once(target{id, at}, func() { j.exchangeAddresses(id) })
		if j.Addresses.Works(id, listed) {
			taken = append(taken, at)
		} else {
			candidates = append(candidates, j.Addresses.Hints(id, listed)...)
			// Also look for the missing member at this node's own advertised address. If that DNS name has just
			// been reassigned from the member to this node, it may still resolve to the member's host.
			candidates = append(candidates, j.Config.ClusterAdvertise)
		}
		allFound = allFound && slices.Contains(taken, at) && at == listed
		candidates = append(candidates, listed)
	}
	ask := func(addresses []string) {
		for _, address := range addresses {
			if !slices.Contains(taken, address) {
				once(target{address: address}, func() { j.probeAddress(address) })
			}
		}
	}
	ask(candidates)
	// Resolve the configured DNS names of the other nodes, and probe those addresses too. Do it in the background,
	// because DNS may be slow.
	once(target{}, func() { ask(j.book.LookUp(j.Ctx)) })
	return allFound
}

// exchangeAddresses exchanges addresses with a member. The call also records in the address book whether the
// member responds.
func (j *Joiner) exchangeAddresses(id string) {
	var a locateMessage
	if code, err := j.AskMember(j.Ctx, id, core.MethodLocate, j.knownAddresses(), &a); err == nil && code == command.CodeOK {
		j.noteAddresses(a)
	}
}

// probeAddress asks which member is at an address, and records the result in the address book. It confirms the
// response on a new connection, because a pooled connection may still lead to the host that a DNS name used to
// resolve to.
func (j *Joiner) probeAddress(address string) {
	var a locateMessage
	code, err := j.Ask(j.Ctx, address, core.MethodLocate, j.knownAddresses(), &a)
	id, listed := a.ServerID, addressbook.Plain(j.AddressOf(a.ServerID))
	if err != nil || code != command.CodeOK || listed == "" || id == j.ServerID() {
		return
	}
	if address == j.Locate(id, listed) || address != listed && j.Addresses.Works(id, listed) {
		return
	}
	// Confirm the member's identity on a new connection. If address is the one that the membership lists for it, a
	// successful dial is enough to update the address book.
	p, err := j.Transport.Meet(j.Ctx, id, address)
	if err != nil {
		return
	}
	// A member has responded at a new address. Accept the address if the peer's certificate is for the member's
	// host in the membership, or for its node name. Accept a certificate for another known host only while this
	// node has no leader.
	if !p.Covers(listed, core.NameOf(id)) && !p.IsNamed() && (j.Leadership.Get().LeaderID != "" || !j.isListed(p)) {
		return
	}
	if j.Addresses.Found(id, j.AddressOf(id), address) {
		j.Log.Info("a member was found at another address", "member", id, "address", address, "listed", listed)
	}
	j.noteAddresses(a)
}

// knownAddresses returns this node's address, and the addresses at which it reaches the other members.
func (j *Joiner) knownAddresses() locateMessage {
	m := locateMessage{ServerID: j.ServerID(), Addresses: map[string]string{}}
	for _, s := range j.KnownServers() {
		if id, listed := string(s.ID), string(s.Address); j.Addresses.Works(id, listed) {
			m.Addresses[id] = j.Locate(id, listed)
		}
	}
	m.Addresses[m.ServerID] = j.Config.ClusterAdvertise
	return m
}

// noteAddresses records the addresses that a member reports.
func (j *Joiner) noteAddresses(m locateMessage) {
	for _, s := range j.KnownServers() {
		if id := string(s.ID); id != j.ServerID() {
			j.Addresses.Told(id, string(s.Address), m.Addresses[id])
		}
	}
}

// HandleLocate exchanges addresses with a member.
func (j *Joiner) HandleLocate(ctx context.Context, body []byte) (command.Code, []byte) {
	var q locateMessage
	if err := json.Unmarshal(body, &q); err != nil {
		return command.CodeInvalidValue, nil
	}
	switch p := transport.PeerOf(ctx); {
	case !p.Is(q.ServerID) || !p.SameCluster:
		return command.CodeAccessDenied, nil
	case j.IsMember(p):
		j.noteAddresses(q)
		return core.Answer(j.knownAddresses())
	// The peer is a member whose certificate is not for its listed host, as after a move. Accept only its own new
	// address, if the certificate covers it, and ignore the addresses that it reports for other members.
	case j.hasMoved(p):
		if address := q.Addresses[q.ServerID]; p.Covers(address, core.NameOf(q.ServerID)) {
			j.Addresses.Told(q.ServerID, j.AddressOf(q.ServerID), address)
		}
		return core.Answer(locateMessage{ServerID: j.ServerID()})
	}
	return command.CodeAccessDenied, nil
}
