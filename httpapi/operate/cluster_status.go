package operate

import (
	"context"
	"errors"
	"math"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/indexes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// newStatus converts the cluster's status into the API's response type.
func newStatus(s cluster.Status) client.ClusterStatus {
	count := s.Voters()
	status := client.ClusterStatus{
		NodeID: s.NodeID, ClusterID: s.ClusterID, Version: s.Version, Role: s.Role, Term: s.Term, Commit: s.Commit, Applied: s.Applied,
		Members: make([]client.Member, len(s.Members)), Alarms: make([]client.Alarm, len(s.Alarms)), Membership: s.Membership,
		Voters: client.Voters{
			Total: count.Voters, Reachable: count.Reachable, Writing: count.Writing,
			Needed: count.Needed(), Tolerates: s.Spare(), Advice: count.Advice(),
		},
		Writes: client.Writes{Accepted: s.Writes.Accepted(), Cause: s.Writes.Cause, Reason: s.Writes.Reason},
	}
	if s.Unlinked > 0 {
		status.Voters.Advice = "some voters cannot connect to each other: repair the links that the alarms name before you stop a node"
	}
	if s.LeaderID != "" {
		status.Leader = &struct {
			ID   string `json:"id"`
			HTTP string `json:"http"`
		}{s.LeaderID, s.LeaderHTTP}
	}
	if !s.LastBackup.IsZero() {
		status.LastBackup = s.LastBackup.UTC().Format(rucio.TimeLayout)
	}
	for i, m := range s.Members {
		shown := client.Member{
			ID: m.ID, Name: m.Name, Address: m.Address, HTTP: m.HTTP, Role: m.Role, Leader: m.ID == s.LeaderID, Version: m.Version,
			FeatureLevel: m.Features, Reachable: m.Reachable, Waits: m.Waits, Fault: m.Fault, Reads: m.Reads, LastContact: m.Contact,
		}
		if m.Reachable {
			shown.Lag = &m.Lag
		}
		if m.Reachable && m.RoundTrip > 0 {
			shown.RoundTripSeconds = new(m.RoundTrip.Round(time.Microsecond).Seconds())
		}
		if since := m.UnreachableSince; !since.IsZero() {
			seconds := math.Round(time.Since(since).Seconds()*10) / 10
			shown.UnreachableSince, shown.UnreachableSeconds = since.UTC().Format(rucio.TimeLayout), &seconds
		}
		addVitals(&status, &shown, m)
		status.Members[i] = shown
	}
	for i, a := range s.Alarms {
		status.Alarms[i] = client.Alarm{Reason: a.Reason, Member: a.Member, Message: a.Message, Since: a.Since.UTC().Format(rucio.TimeLayout)}
	}
	return status
}

func (o *Operator) statusRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/cluster/status", o.showStatus).Fresh(edge.FreshNever), // operators need it most when no leader responds
		edge.Get("/cluster/digest", o.showDigest),
	}
}

// showStatus describes the cluster as this node sees it.
func (o *Operator) showStatus(req *edge.Request) {
	if err := req.May(account.ActionOperate, "see the state of the cluster"); err != nil {
		req.Fail(err)
		return
	}
	ctx, cancel := context.WithTimeout(req.Context(), o.probeTimeout())
	defer cancel()
	status := newStatus(o.Cluster.Status(ctx))
	if level, err := req.FeatureLevel(); err == nil { // a node whose state cannot be read still reports the rest
		status.FeatureLevel = level
		if level < kv.NewestFeatureLevel && status.ClusterID != "" {
			status.NextLevel = kv.NewestFeatureLevel
		}
		status.IndexedPercent, _ = req.ReadLocal(indexes.Percent)
		status.EndingAPIKeys, _ = req.ReadLocal(endingKeys)
	}

	if err := req.Shared.CheckLevel(); err != nil && status.Writes.Accepted {
		status.Writes = client.Writes{Cause: health.NotReady, Reason: err.Error()}
	}
	req.WriteJSON(http.StatusOK, status)
}

// showDigest responds with this node's digest of the state at a log index. Without the index parameter, it
// first makes all nodes compute a digest, so that their responses for the same index can be compared.
func (o *Operator) showDigest(req *edge.Request) {
	index, err := req.QueryUint("index", 1<<63)
	if err != nil {
		req.Fail(err)
		return
	}
	if err := req.May(account.ActionOperate, "digest the state"); err != nil {
		req.Fail(err)
		return
	}

	isNew := index == 0
	if isNew {
		result, ok := req.Propose(command.TypeDigest, &command.Digest{})
		if !ok {
			return
		}
		index = result.Index
	}

	ctx, cancel := context.WithTimeout(req.Context(), req.Limits().Stall)
	defer cancel()
	_ = req.WaitApplied(index) // it finds out whether the client has asked for an index that the log lacks
	digest, err := o.StateDigest(ctx, index)
	// The state hash for this log index is not ready yet. Tell the client to retry with the index, because a
	// request without it would start computing a new hash.
	if errors.Is(err, context.DeadlineExceeded) {
		err = command.Errorf(command.CodeDeadline, "the digest is not ready yet: ask again with ?index=%d", index)
	}
	wasLeftOut := isNew && err != nil && edge.CodeOf(err) == command.CodeInternal
	if wasLeftOut {
		err = command.Errorf(command.CodeOverloaded, "the node has made no digest, because too many were requested at once or for a reason in its log: try again")
	}
	if err != nil {
		req.Fail(err)
		return
	}
	req.WriteJSON(http.StatusOK, map[string]any{"node_id": o.node, "index": index, "digest": digest})
}
