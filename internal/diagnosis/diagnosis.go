// Package diagnosis defines the reports that one member collects from all members for an operator: the load of the
// last minute, and the files for a bug report.
package diagnosis

import (
	"cmp"
	"slices"
	"time"
)

// Topic names a report. Topics are part of the protocol between nodes.
type Topic string

const (
	// TopicLoad asks for a JSON array of Load.
	TopicLoad Topic = "load"
	// TopicDebug asks for a JSON object that maps file names to their contents.
	TopicDebug Topic = "debug"
)

// Report is one member's response.
type Report struct {
	// Member is the member's name.
	Member string
	Body   []byte
	// Missed says why the member has sent no report, or is "".
	Missed string
}

// Window is the period that a report of the load covers.
const Window = time.Minute

// OtherAccounts is the account of a row that sums up the accounts with the least load. No account can have this name.
const OtherAccounts = "(others)"

// Source is the account and the route of requests. Account is "" for requests without a valid login.
type Source struct {
	Account string `json:"account"`
	Method  string `json:"method"`
	Route   string `json:"route"`
}

// Counts sums up requests.
type Counts struct {
	// Requests counts the finished requests. Failed and ClientErrors are parts of it.
	Requests     int64 `json:"requests"`
	Failed       int64 `json:"failed"`
	ClientErrors int64 `json:"client_errors"`
	// Running counts the requests that have not finished.
	Running int64 `json:"running"`
	// Time is the time that finished and running requests have taken, without their waits for clients.
	Time time.Duration `json:"time"`
	// Bytes is the size of the bodies of the finished requests and their responses, as they were transferred.
	Bytes int64 `json:"bytes"`
}

// Add adds other to c.
func (c *Counts) Add(other Counts) {
	c.Requests += other.Requests
	c.Failed += other.Failed
	c.ClientErrors += other.ClientErrors
	c.Running += other.Running
	c.Time += other.Time
	c.Bytes += other.Bytes
}

// Load is the load that one account causes on one route.
type Load struct {
	Source
	Counts
}

// SortLoads puts the loads with the most time first.
func SortLoads(loads []Load) {
	slices.SortFunc(loads, func(a, b Load) int {
		return cmp.Or(
			cmp.Compare(b.Time, a.Time), cmp.Compare(b.Requests, a.Requests),
			cmp.Compare(a.Account, b.Account), cmp.Compare(a.Route, b.Route), cmp.Compare(a.Method, b.Method),
		)
	})
}
