package voters

import (
	"fmt"
	"time"
)

// Rules configures the membership changes that the leader makes automatically.
type Rules struct {
	// PromoteAfter is the time that a learner must have kept up before it becomes a voter, if the
	// promotion makes the number of voters even.
	PromoteAfter time.Duration
	// RemoveDeadAfter is the time for which a member must have been unreachable before the leader removes it.
	// 0 disables the removal.
	RemoveDeadAfter time.Duration
	// MinQuorum is the minimum number of voters that the automatic removal of a dead voter must leave.
	MinQuorum int
}

// Defaults are the rules of a cluster that has set none.
var Defaults = Rules{PromoteAfter: time.Minute, RemoveDeadAfter: 72 * time.Hour, MinQuorum: 3}

// Next returns the next automatic membership change (a promotion, demotion or removal) and its server, or false if
// none is due. forming is set while a new cluster still waits for its expected number of voters.
func (r Rules) Next(servers []Server, forming bool) (Action, Server, bool) {
	for _, s := range servers {
		switch {
		case !s.Voter && r.Waits(servers, s, forming) == "":
			return Promote, s, true
		case s.Voter && s.Stays != "" && Check(servers, Demote, s, true) == nil:
			return Demote, s, true
		}
	}
	for _, s := range servers {
		if r.isDead(servers, s) {
			return Remove, s, true
		}
	}
	return "", Server{}, false
}

// Waits returns why a learner is not promoted yet, or "" if its promotion is due.
//
// An even number of voters tolerates no more losses than the odd number below it, and one loss fewer if the new
// voter fails. So a learner that would make the number even must first keep up for PromoteAfter. A learner that
// makes the number odd can only help, and so can two learners that are promoted one right after the other.
func (r Rules) Waits(servers []Server, s Server, forming bool) string {
	c := CountOf(servers)
	switch {
	case s.Stays != "":
		return s.Stays
	case !s.Answers():
		return "it cannot be reached"
	case !s.CaughtUp:
		return "it is still catching up"
	case forming:
		return ""
	case !s.Writes():
		return s.Fault
	case c.Voters%2 == 0:
		return ""
	case c.Reachable < c.Voters:
		return fmt.Sprintf("%d of %d voters cannot be reached: remove the dead ones, and it takes their place", c.Voters-c.Reachable, c.Voters)
	case c.Writing < c.Voters:
		return fmt.Sprintf("%d of %d voters cannot write: mend or remove them first (%s)", c.Voters-c.Writing, c.Voters, Faults(servers))
	case s.Stable < r.PromoteAfter && countReadyLearners(servers) < 2:
		return fmt.Sprintf("it has been stable for %s of %s", s.Stable.Truncate(time.Second), r.PromoteAfter)
	}
	return ""
}

// isDead reports whether a member has been unreachable for long enough to be removed. A voter is removed only
// if a majority of the other voters can write, and if at least MinQuorum voters remain, counting the learners
// that can replace it.
func (r Rules) isDead(servers []Server, s Server) bool {
	if r.RemoveDeadAfter <= 0 || s.Answers() || s.Away < r.RemoveDeadAfter {
		return false
	}
	if !s.Voter {
		return true
	}
	left := CountOf(servers).afterAction(Remove, s)
	return left.Tolerance() >= 0 && left.Voters+countReadyLearners(servers) >= r.MinQuorum
}

// countReadyLearners counts the learners that may vote, can write, and have caught up.
func countReadyLearners(servers []Server) (count int) {
	for _, s := range servers {
		if !s.Voter && s.Stays == "" && s.Writes() && s.CaughtUp {
			count++
		}
	}
	return count
}
