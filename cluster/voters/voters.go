// Package voters decides who votes in a cluster: which changes of the membership are safe, when a
// learner is promoted, and when a dead server is removed. It also chooses who leads next.
//
// It knows no node, network or clock. Package watch supplies the leader's observations, and package
// members makes the changes.
package voters

import (
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/health"
)

// Server is a member as the leader sees it.
type Server struct {
	ID, Name string
	Voter    bool
	health.Health
	// Away is the time for which the member has responded to no poll, heartbeat or append.
	Away time.Duration
	// Applied is the index up to which the member has applied the log.
	Applied uint64
	// CaughtUp is set if the member keeps up with the log. Stable is the time for which it has done so.
	CaughtUp bool
	Stable   time.Duration
	// Stays is the reason why the member must stay a learner, or empty if it may vote.
	Stays string
	// Preferred is set if the leader's settings name the member as a preferred leader.
	Preferred bool
}

// Find returns the member with a name or server id.
func Find(all []Server, name string) (s Server, found bool) {
	for _, s = range all {
		if s.Name == name || s.ID == name {
			return s, true
		}
	}
	return Server{}, false
}

// Count holds the number of voters, and how many of them are reachable and healthy.
type Count struct {
	Voters    int
	Reachable int
	// Committing counts the voters that acknowledge entries. Writing counts those that also have enough free
	// disk space.
	Committing, Writing int
}

// CountOf counts the voters among servers.
func CountOf(servers []Server) (c Count) {
	for _, s := range servers {
		c.add(s, 1)
	}
	return c
}

func (c *Count) add(s Server, by int) {
	if !s.Voter {
		return
	}
	c.Voters += by
	if s.Answers() {
		c.Reachable += by
	}
	if s.Commits() {
		c.Committing += by
	}
	if s.Writes() {
		c.Writing += by
	}
}

// Needed returns how many voters make a majority.
func (c Count) Needed() int { return c.Voters/2 + 1 }

// Tolerance returns how many more voters the cluster can lose and still accept writes. It is
// negative if it accepts none.
func (c Count) Tolerance() int { return c.Writing - c.Needed() }

// Advice suggests a better number of voters, or is empty.
func (c Count) Advice() string {
	answers := c.Writing == c.Reachable // true if every reachable voter can also write
	switch {
	case c.Tolerance() < 0 && answers:
		return fmt.Sprintf("no majority: writes need %d voters, and %d can be reached", c.Needed(), c.Reachable)
	case c.Tolerance() < 0:
		return fmt.Sprintf("no majority: writes need %d voters, and %d can write", c.Needed(), c.Writing)
	case c.Writing < c.Voters && c.Tolerance() == 0 && answers:
		return "one more loss stops all writes: bring the missing voters back, or replace them"
	case c.Writing < c.Voters && c.Tolerance() == 0:
		return "one more loss stops all writes: mend the voters that cannot write, or replace them"
	case c.Voters == 2:
		return "an even number of voters tolerates no more losses than one voter less: add a voter"
	case c.Voters > 1 && c.Voters%2 == 0:
		return "an even number of voters tolerates no more losses than one voter less: add a voter, or demote one"
	}
	return ""
}

// Faults describes the problems of the voters that cannot currently store writes. It returns "" if there are none.
func Faults(servers []Server) string {
	var all []string
	for _, s := range servers {
		if s.Voter && !s.Writes() {
			all = append(all, s.Fault)
		}
	}
	return strings.Join(all, ", ")
}
