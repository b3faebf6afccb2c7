package client

import (
	"context"
	"io"
	"net/http"
	"time"
)

// ClusterStatus is one node's view of its cluster, as /cluster/status returns it.
type ClusterStatus struct {
	NodeID    string `json:"node_id"`
	ClusterID string `json:"cluster_id"`
	Version   string `json:"version"`
	Role      string `json:"role"`
	Leader    *struct {
		ID   string `json:"id"`
		HTTP string `json:"http"`
	} `json:"leader"`
	Term    uint64   `json:"term"`
	Commit  uint64   `json:"commit_index"`
	Applied uint64   `json:"applied_index"`
	Members []Member `json:"members"`
	Alarms  []Alarm  `json:"alarms"`
	// Membership identifies the current members and their roles. It changes whenever they change.
	Membership string `json:"membership"`
	Voters     Voters `json:"voters"`
	Writes     Writes `json:"writes"`
	// FeatureLevel is the cluster's feature level, or 0 if the node is not a member yet. It rises
	// at the end of an upgrade.
	FeatureLevel uint64 `json:"feature_level"`
	// NextLevel is the feature level of this node's version while the cluster is below it, and otherwise 0.
	NextLevel uint64 `json:"next_level,omitempty"`
	// IndexedPercent estimates how far the indexes of a new feature level are built. It is nil if they are complete.
	IndexedPercent *int `json:"indexed_percent,omitempty"`
	// LastBackup is the start time of the latest complete backup that any member knows, in the
	// API's time format. It is empty if there is none.
	LastBackup string `json:"last_backup,omitempty"`
	// Warnings lists the members' lasting faults that are not alarms. It is nil if no member has reported its
	// measurements.
	Warnings []MemberWarning `json:"warnings,omitzero"`
	// EndingAPIKeys is nil unless an API key of an active account expires within 14 days.
	EndingAPIKeys *EndingAPIKeys `json:"ending_api_keys,omitempty"`
}

// EndingAPIKeys describes the API keys that expire within 14 days.
type EndingAPIKeys struct {
	Count int `json:"count"`
	// First has up to five of the keys, the earliest end first.
	First []EndingAPIKey `json:"first"`
}

// EndingAPIKey names an API key and its end, which has the API's time format.
type EndingAPIKey struct {
	Account string `json:"account"`
	Name    string `json:"name"`
	Expires string `json:"expires_at"`
}

// Writes reports whether a cluster accepts writes.
type Writes struct {
	Accepted bool `json:"accepted"`
	// Cause is the reason why writes are refused: no_leader, no_majority, disk_low, not_ready or
	// no_member. It is also a label of dapple_cluster_writes_refused. Reason explains it to people.
	Cause  string `json:"cause,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// Voters reports how many lost voters a cluster tolerates.
type Voters struct {
	Total     int `json:"total"`
	Reachable int `json:"reachable"`
	// Writing is the number of voters that can take part in writes: they are reachable, their logs keep up, and their
	// disks have free space.
	Writing int `json:"writing"`
	// Needed is the number of voters that a write needs.
	Needed int `json:"needed"`
	// Tolerates is the number of further voters that can be lost. It is negative if writes have
	// stopped.
	Tolerates int `json:"tolerates"`
	// Advice suggests a better number of voters, or is empty.
	Advice string `json:"advice,omitempty"`
}

// Member is one node of a cluster.
type Member struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// Address is the member's address for other nodes, and HTTP its address for clients.
	Address string `json:"address"`
	HTTP    string `json:"http"`
	// Role is voter or learner.
	Role    string `json:"role"`
	Leader  bool   `json:"leader"`
	Version string `json:"version"`
	// FeatureLevel is the highest level that the member's version supports, or 0 if unknown.
	FeatureLevel uint64 `json:"feature_level,omitempty"`
	// Waits explains why a learner has no vote yet, or will never get one.
	Waits string `json:"waits,omitempty"`
	// Lag is the number of log entries that the member has not applied yet. LastContact is the
	// number of seconds since it last responded to the leader. Each is nil if unknown.
	Lag         *uint64  `json:"lag,omitempty"`
	LastContact *float64 `json:"last_contact_seconds,omitempty"`
	Reachable   bool     `json:"reachable"`
	// Fault describes the member's problem. It is empty for a healthy member.
	Fault              string   `json:"fault,omitempty"`
	UnreachableSince   string   `json:"unreachable_since,omitempty"`
	UnreachableSeconds *float64 `json:"unreachable_seconds,omitempty"`
	// Reads is "refused" while the member refuses default reads, because it cannot catch up with the leader. It is
	// "fall_back" while they fall back, because the member knows no leader. Otherwise it is empty.
	Reads string `json:"reads,omitempty"`
	// RoundTripSeconds is the time of a round trip from the leader to the member. It is nil for the leader, and if unknown.
	RoundTripSeconds *float64 `json:"round_trip_seconds,omitempty"`

	// UptimeSeconds is the time since the member's start. It is nil, and the fields below are unknown, if the member
	// cannot be reached or has not reported them.
	UptimeSeconds *float64 `json:"uptime_seconds,omitempty"`
	// StartedAfterCrash says whether the member's last run ended in a crash or a kill. It is nil if unknown.
	StartedAfterCrash *bool `json:"started_after_crash,omitempty"`
	// DiskFreeBytes is the free space of the data folder's file system, or nil if unknown.
	DiskFreeBytes *uint64 `json:"disk_free_bytes,omitempty"`
	// MemoryBytes is the resident memory of the member's process. MemoryLimitBytes is the limit of its container or
	// service, or else the machine's memory. Each is 0 if unknown.
	MemoryBytes      uint64 `json:"memory_bytes,omitempty"`
	MemoryLimitBytes uint64 `json:"memory_limit_bytes,omitempty"`
	// LogSyncSeconds is the mean time of the member's latest syncs of its log, or nil if unknown.
	LogSyncSeconds *float64 `json:"log_sync_seconds,omitempty"`
	// HTTPSCertificateExpires and ClusterCertificateExpires are the ends of the certificates for clients and for other
	// nodes, or of an authority that ends earlier, in the API's time format. Each is empty without such a certificate,
	// and 1 January 1970 if it cannot be used.
	HTTPSCertificateExpires   string `json:"https_certificate_expires,omitempty"`
	ClusterCertificateExpires string `json:"cluster_certificate_expires,omitempty"`
}

// CertificateEnd returns the earlier end of the member's certificates, or the zero time if none is known. Its Unix
// time is 0 if a certificate cannot be used.
func (m Member) CertificateEnd() (first time.Time) {
	for _, text := range []string{m.HTTPSCertificateExpires, m.ClusterCertificateExpires} {
		end, err := time.Parse(time.RFC1123, text)
		if err != nil {
			continue
		}
		if first.IsZero() || end.Before(first) {
			first = end
		}
	}
	return first
}

// MemberWarning is a fault of a member that has lasted for 30 s, and needs an operator. Unlike an alarm, it does not
// affect which node leads.
type MemberWarning struct {
	// Reason is slow_disk, certificate_ends or failing_requests. Member is the id of the faulty member.
	Reason  string `json:"reason"`
	Member  string `json:"member"`
	Message string `json:"message"`
	Since   string `json:"since"`
}

// Alarm is a fault of a member that needs an operator.
type Alarm struct {
	// Reason is the kind of alarm, as in the labels of the metric dapple_cluster_alarms. Member is the id of the faulty member.
	Reason  string `json:"reason"`
	Member  string `json:"member"`
	Message string `json:"message"`
	Since   string `json:"since"`
}

// statusTime limits how long ClusterStatus waits for the other nodes after the first one has reported that
// writes are refused. Those nodes may be down.
const statusTime = 3 * time.Second

// ClusterStatus returns the status of the cluster. It requires root or an admin. If the first node reports that
// writes are refused, that node may have been removed or be cut off. ClusterStatus then asks the other nodes
// too, and prefers one that reports that writes are accepted, or else one that knows the leader.
func (c *Client) ClusterStatus(ctx context.Context) (ClusterStatus, error) {
	var status ClusterStatus
	r := request{method: http.MethodGet, path: "/cluster/status"}
	if err := c.callJSON(ctx, r, &status); err != nil {
		return status, err
	}
	asked, others := c.next.Load(), make(chan ClusterStatus)
	if status.Writes.Accepted {
		return status, nil
	}
	ctx, cancel := context.WithTimeout(ctx, statusTime)
	defer cancel()
	for i, node := range c.nodes {
		if uint32(i) == asked {
			continue
		}
		go func() {
			other, err := c.statusOf(ctx, node, r)
			if err != nil {
				other = ClusterStatus{}
			}
			select {
			case others <- other:
			case <-ctx.Done():
			}
		}()
	}
	for range len(c.nodes) - 1 {
		select {
		case other := <-others:
			if other.Writes.Accepted {
				return other, nil
			}
			if status.Leader == nil && other.Leader != nil {
				status = other
			}
		case <-ctx.Done():
			return status, nil
		}
	}
	return status, nil
}

// statusOf requests the cluster's status from one node.
func (c *Client) statusOf(ctx context.Context, node string, r request) (status ClusterStatus, err error) {
	r.whole = true
	response, err := c.sendToNode(ctx, node, &r, nil)
	if err != nil {
		return status, err
	}
	body, err := io.ReadAll(response.Body)
	if err == nil {
		err = decodeAnswer(body, &status)
	}
	return status, err
}
