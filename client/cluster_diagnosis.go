package client

import (
	"context"
	"io"
	"net/http"
)

// ClusterTop is the load of the last minute on all members that have responded. Each list has the most time first.
type ClusterTop struct {
	Accounts []Load `json:"accounts"`
	Routes   []Load `json:"routes"`
	Members  []Load `json:"members"`
	// Missed lists the members whose requests the lists lack.
	Missed []MissedMember `json:"missed"`
}

// Load sums up the requests of one account, route or member.
type Load struct {
	// Name is the account, the method and path template of the route, or the member. The account "(no login)" has
	// the requests without a valid login, and "(others)" sums up the least busy of very many accounts.
	Name string `json:"name"`
	// Requests counts the finished requests. Of these, Failed are the fault of the cluster, and ClientErrors are
	// mistakes of clients, or were refused because a client exceeded its share.
	Requests     int64 `json:"requests"`
	Failed       int64 `json:"failed"`
	ClientErrors int64 `json:"client_errors"`
	// Running counts the requests that have not finished.
	Running int64 `json:"running"`
	// Seconds is the time of all these requests, without their waits for clients and for events.
	Seconds float64 `json:"seconds"`
	// Busiest is the route on which an account has spent the most time. For a route or a member, it is the account
	// with the most time.
	Busiest string `json:"busiest"`
	// Bytes is the size of the bodies of the finished requests and their responses, as they were transferred.
	Bytes int64 `json:"bytes"`
}

// MostBytes returns the account with the most bytes, or false if none has any. Its large requests may delay the
// accounts that have the most time.
func (t ClusterTop) MostBytes() (most Load, found bool) {
	for _, account := range t.Accounts {
		if account.Bytes > most.Bytes {
			most = account
		}
	}
	return most, most.Bytes > 0
}

// MissedMember is a member that has sent no report.
type MissedMember struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// ClusterTop returns the busiest accounts and routes. It requires root or an admin, and needs no leader.
func (c *Client) ClusterTop(ctx context.Context) (top ClusterTop, err error) {
	err = c.callJSON(ctx, request{method: http.MethodGet, path: "/cluster/top"}, &top)
	return top, err
}

// DebugArchive returns a gzipped tar archive for a bug report, with the state of every member that responds. It takes
// several seconds. It requires the login of root or an admin, and needs no leader.
func (c *Client) DebugArchive(ctx context.Context) ([]byte, error) {
	response, err := c.sendWithRetries(ctx, request{method: http.MethodGet, path: "/cluster/debug", whole: true})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	return io.ReadAll(response.Body)
}
