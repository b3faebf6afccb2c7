package join

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/addressbook"
	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/transport"
)

// A member that starts from an older copy of its folder lacks entries that it has acknowledged, and
// its vote may elect a leader that never had them. So a member asks the others, before it runs Raft,
// which progress they remember for it.

const (
	// RecallGrace is the time that a starting node waits for the remaining members once a majority has reported
	// how much of the log it had acknowledged. It is short, so that a member that is down does not delay the
	// start.
	RecallGrace = 300 * time.Millisecond
	// recallPause is the pause before a starting node repeats its RecallQuestion to a member that does not respond.
	recallPause = 100 * time.Millisecond
	// recallTrips extends, in network round trips, the time (Config.RecallTime) for which a starting node waits
	// for the other members to report how much of the log it had acknowledged. It covers two connection setups:
	// one for the request, and one for the other member's check for a second process with the same server id.
	recallTrips = 12
)

// checkOwnProgress detects a start from an outdated data folder: it asks the other members how much of the log
// this node had acknowledged. If the node now lacks such entries, it gets a new server id and must rejoin. It
// returns an error if another process runs as this node, or if the cluster has another history. The wait ends when
// the responding members and this node are a majority, or after Config.RecallTime plus an allowance for latency.
func (j *Joiner) checkOwnProgress() error {
	q, err := j.RecallQuestion()
	if err != nil {
		return err
	}
	responses, held := j.AskRecall(q), q.Held
	if err := j.Displaced(responses); err != nil {
		return err
	}
	if err := j.checkHistory(responses); err != nil {
		return err
	}
	for _, a := range responses {
		_, forked := j.forkOf(a)
		switch {
		case forked:
			// That member is in a minority so far, and its log and memory belong to another history. If this node
			// stopped or gave up its vote for that, the majority might never elect a leader.
		case a.Contradicts, j.logContradicts(a.Last):
			return errTwoHistories(a.ServerID)
		case nodefile.IsLost(held, a.Had, a.Voters):
			j.Log.Error("the data folder is an older copy: this node rejoins as a new member, which votes when it has caught up",
				"acknowledged", a.Had.String(), "has", held.String(), "known_to", a.ServerID)
			return j.renewIncarnation()
		case a.Voters == 1 && held.Term < a.Had.Term:
			// An only voter elects itself, so restore its lost term first. If it reused a term that it has led before,
			// learners could not tell its new entries from the lost ones.
			if err := j.Store.SetUint64([]byte("CurrentTerm"), a.Had.Term); err != nil {
				return err
			}
			held.Term = a.Had.Term
		}
	}
	return nil
}

// Held returns this node's current Raft term and the index of its last entry. It reads the term last: if a new
// leader truncates the log meanwhile, the result has that leader's term, and not the old term with the shorter
// log.
func (j *Joiner) Held() (replication.Mark, error) {
	last, err := j.Store.LastIndex()
	if err != nil {
		return replication.Mark{}, err
	}
	durable, err := j.DurableIndex()
	if err != nil {
		return replication.Mark{}, err
	}
	term, err := j.Store.Term()
	return replication.Mark{Term: term, Index: max(last, durable, j.Config.Machine.AppliedIndex())}, err
}

// RecallQuestion returns the request in which this node tells other members how far its stored log reaches, so that
// they can detect whether it has lost entries that it had acknowledged.
func (j *Joiner) RecallQuestion() (q RecallQuestion, err error) {
	q = RecallQuestion{ServerID: j.ServerID(), Run: j.Run, Running: j.Raft() != nil, Marks: j.Remembered()}
	if q.Held, err = j.Held(); err == nil {
		q.Last, err = j.lastEntry()
	}
	return q, err
}

// AskRecall asks all other members how much of the log they remember this node acknowledging. It returns their
// responses once the responders and this node are a majority, or after a timeout.
func (j *Joiner) AskRecall(q RecallQuestion) (all []RecallAnswer) {
	addresses, enough := j.recallAddresses()
	ctx, cancel := context.WithCancel(j.Ctx)
	responses := make(chan RecallAnswer, len(addresses))
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	for _, address := range addresses {
		asking.Go(func() { j.askMember(ctx, address, q, responses) })
	}
	// endAfter cancels the requests to the other members after the wait onLAN plus trips network round trips. It
	// reads the round-trip time only after onLAN has passed, because connecting for these requests measures it.
	endAfter := func(onLAN time.Duration, trips time.Duration) {
		asking.Go(func() {
			j.Sleep(onLAN, ctx.Done())
			j.Sleep(trips*j.Addresses.Farthest(addresses), ctx.Done())
			cancel()
		})
	}
	endAfter(j.Config.RecallTime, recallTrips)
	members := map[string]bool{} // server ids of the members that have responded
	defer func() { j.keepLaterMembership(all) }()
	for range addresses {
		select {
		case a := <-responses:
			if a.Run == j.Run {
				continue // this process has reached itself under another address
			}
			all = append(all, a)
			if a.replacedBy != "" {
				// The responder has left for a new cluster, which a disaster recovery made from this one. It does
				// not count towards this cluster's majority.
				continue
			}
			j.Addresses.Told(a.ServerID, j.AddressOf(a.ServerID), a.at)
			if members[a.ServerID] = true; len(members) == enough {
				endAfter(RecallGrace, recallTrips/2)
			}
		case <-ctx.Done():
			return all
		}
	}
	return all
}

// askMember asks the member at one address how much of the log it remembers this node acknowledging. It retries
// until it gets a response, or ctx ends.
func (j *Joiner) askMember(ctx context.Context, address string, q RecallQuestion, responses chan<- RecallAnswer) {
	for ctx.Err() == nil {
		var a RecallAnswer
		code, err := j.AskLong(ctx, address, core.MethodRecall, q, &a)
		if refused, ok := errors.AsType[*transport.Refusal](err); ok && refused.Code == command.CodeReplaced {
			responses <- RecallAnswer{replacedBy: address}
			return
		}
		// A refusal is retried, because that node may not have joined its cluster yet.
		if err == nil && code == command.CodeOK {
			if a.ServerID == j.ServerID() && a.Run != j.Run {
				a.Elsewhere = address
			}
			a.at, a.ServerID = address, cmp.Or(a.ServerID, address)
			j.Log.Debug("asked what is remembered of this node", "of", address, "code", code, "had", a.Had)
			responses <- a
			return
		}
		j.Sleep(recallPause, ctx.Done())
	}
}

// Displaced returns an error if this node must not run: another process with a copy of its data folder runs as
// this node, or a disaster recovery on another member has formed a new cluster without it. If a member of the old
// cluster still has a leader, that cluster works and the recovery was a mistake, so this node may continue.
func (j *Joiner) Displaced(responses []RecallAnswer) error {
	replacedBy, led := "", false
	for _, a := range responses {
		if a.Elsewhere != "" {
			return fmt.Errorf("%w: %s answers at %s; of two processes with copies of one data folder only the first may run",
				halt.ErrDuplicate, j.ServerID(), a.Elsewhere)
		}
		replacedBy, led = cmp.Or(a.replacedBy, replacedBy), led || a.Led || a.Last != nil
	}
	if replacedBy == "" || led {
		return nil
	}
	return fmt.Errorf("%w: the node at %s now belongs to the recovered cluster", halt.ErrReplaced, replacedBy)
}

// recallAddresses returns the addresses of the other members, and how many of them must respond to form a majority
// together with this node.
func (j *Joiner) recallAddresses() (addresses []string, enough int) {
	addresses = j.book.LookUp(j.Ctx)
	for _, s := range j.KnownServers() {
		id, listed := string(s.ID), string(s.Address)
		addresses = append(addresses, addressbook.Plain(listed), j.Locate(id, listed))
	}
	slices.Sort(addresses)
	addresses = slices.DeleteFunc(slices.Compact(addresses), func(a string) bool { return a == j.Config.ClusterAdvertise })
	return addresses, max(1, j.KnownVoters()/2)
}

// HandleRecall tells a starting member how much of the Raft log this node remembers it acknowledging, and whether
// a second process runs under that member's server id.
func (j *Joiner) HandleRecall(ctx context.Context, body []byte) (command.Code, []byte) {
	var q RecallQuestion
	if err := json.Unmarshal(body, &q); err != nil || q.ServerID == "" {
		return command.CodeInvalidValue, nil
	}
	if p := transport.PeerOf(ctx); !p.Is(q.ServerID) || !p.SameCluster || !j.IsMember(p) && !j.hasMoved(p) {
		return command.CodeAccessDenied, nil
	}
	a := RecallAnswer{
		ServerID: j.ServerID(), Run: j.Run, Had: j.Remembered()[q.ServerID], Voters: j.KnownVoters(), Address: j.AddressOf(q.ServerID),
		Elsewhere: j.Elsewhere(ctx, q.ServerID, q.Run), History: hex.EncodeToString(j.Config.Machine.History()),
	}
	// Compare the logs only if there is a leader: without one, it is not known which log is the right one.
	if j.Leadership.Get().LeaderID != "" {
		a.Led, a.Contradicts = true, j.logContradicts(q.Last)
		a.Last, _ = j.lastEntry()
	}
	if last := j.logEnd(); j.Raft() != nil && q.Last.isBefore(last) {
		a.Later = &LaterMembership{last, j.Servers()}
	}
	if a.Elsewhere == "" && !q.Running && nodefile.IsLost(q.Held, a.Had, a.Voters) {
		j.Alarms.Raise(alarm.RolledBack, q.ServerID, fmt.Sprintf("%s had acknowledged %s and has %s: its folder is an older copy; it may not vote, and rejoins as a new member",
			core.NameOf(q.ServerID), a.Had, q.Held))
	}
	j.Reconsider(q.Marks[j.ServerID()], q.ServerID)
	return core.Answer(a)
}

// Reconsider raises an alarm if this running node's log ends before had, the progress that another member
// remembers for it. by is that member's server id. The node keeps running: it may have voted already, so leaving
// would undo nothing and would cost the cluster a voter.
func (j *Joiner) Reconsider(had replication.Mark, by string) {
	c := j.Raft()
	if c == nil || !(replication.Mark{Term: c.CurrentTerm(), Index: c.LastIndex()}).Before(had) {
		return
	}
	// This node seems to have lost log entries that it had acknowledged. Confirm that with the term and last index
	// on disk, which is slower than asking the running Raft, but exact.
	held, err := j.Held()
	if err != nil || !nodefile.IsLost(held, had, j.KnownVoters()) {
		return
	}
	j.Alarms.Raise(alarm.RolledBack, j.ServerID(), fmt.Sprintf("%s remembers that %s had acknowledged %s, and it had %s while it was a voter: its folder is an older copy",
		core.NameOf(by), j.Config.NodeID, had, held))
}

// renewIncarnation gives a new server id to a node that lacks entries that it had acknowledged, so that it
// rejoins as a new member. The log and the state stay, because their entries are still those of the cluster.
func (j *Joiner) renewIncarnation() error {
	fresh, err := nodefile.NewIdentity(j.Config.NodeID)
	if err != nil {
		return err
	}
	err = j.UpdateIdentity(func(m *nodefile.Identity) {
		m.Incarnation, m.Rejoining, m.Forming = fresh.Incarnation, m.Cluster != "", 0
	})
	if err != nil {
		return err
	}
	j.Transport.Identify(j.ServerID())
	return nil
}

// rejoinCluster asks the members to add this node again under its new server id, until one does.
func (j *Joiner) rejoinCluster() error {
	own := nodefile.PublicName(j.Identity().ClusterID())
	for _, s := range j.KnownServers() {
		j.book.Hear(addressbook.Plain(string(s.Address)))
	}
	for j.Ctx.Err() == nil {
		var members []helloMessage
		responses, _ := j.greetAll()
		// Collect the other members of this cluster. Skip this node's own response: a DNS name of the cluster may
		// resolve to its address too.
		for _, a := range responses {
			if a.Cluster != "" && a.Cluster == own && a.Name != j.Config.NodeID {
				members = append(members, a)
			}
		}
		joined, err := j.joinCluster(own, members)
		if err != nil {
			return err
		}
		if joined {
			return j.UpdateIdentity(func(m *nodefile.Identity) { m.Rejoining = false })
		}
	}
	return j.Ctx.Err()
}

// RecallQuestion is the request that a starting member sends to all others before it runs Raft, and
// later while it has no leader.
type RecallQuestion struct {
	ServerID string `json:"server_id"`
	Run      string `json:"run"`
	// Running is set if the sender is already running Raft. It may then acknowledge more entries while this
	// request is in flight, so acknowledged entries beyond the field Held do not mean that it has lost data.
	Running bool `json:"running,omitempty"`
	// Held is the sender's current term and the index of its last stored entry.
	Held replication.Mark `json:"held"`
	// Last identifies the last entry of the sender's log.
	Last *EntryMark `json:"last,omitempty"`
	// Marks holds, for each other member, the position in the Raft log up to which the sender knows that member to
	// have acknowledged entries.
	Marks map[string]replication.Mark `json:"marks,omitempty"`
}

// RecallAnswer holds the facts that a member remembers about the sender of a RecallQuestion.
type RecallAnswer struct {
	ServerID string `json:"server_id"`
	Run      string `json:"run"`
	// Had is the position in the Raft log up to which the asking member is known to have acknowledged entries.
	Had replication.Mark `json:"had,omitzero"`
	// Voters is the number of voters in the membership.
	Voters int `json:"voters,omitempty"`
	// Address is the address that the membership lists for the asking member; empty if unknown.
	Address string `json:"address,omitempty"`
	// Led is set if the responding member has a leader, and Last is then the last entry of its log. Earlier
	// releases do not send Led, so a non-nil Last also means that the member has a leader.
	Led  bool       `json:"led,omitempty"`
	Last *EntryMark `json:"last,omitempty"`
	// Later is the cluster's list of members as the responding member knows it. It is set only if that member's
	// Raft log ends later than the asking member's.
	Later *LaterMembership `json:"later,omitempty"`
	// Contradicts is set if the responding member's log conflicts with the last entry of the asking member's log.
	Contradicts bool `json:"contradicts,omitempty"`
	// History describes the entries that the responding member has applied (Core.History), in hexadecimal. Earlier
	// releases send none.
	History string `json:"history,omitempty"`
	// Elsewhere is the address at which another process responds with the asking member's server id, or empty.
	Elsewhere string `json:"elsewhere,omitempty"`
	// replacedBy is the address of a node that refused the request because it now belongs to a new cluster, which
	// a disaster recovery made from this one. No other field is set then.
	replacedBy string
	// at is the address to which this node sent the request.
	at string
}
