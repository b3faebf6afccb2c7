package voters

import "fmt"

// Action is a membership change that concerns one server: its promotion, demotion or removal.
type Action string

// The membership changes that can be made to one server.
const (
	Remove  Action = "remove"  // the server leaves the cluster
	Promote Action = "promote" // a learner gets a vote
	Demote  Action = "demote"  // a voter becomes a learner
)

var doing = map[Action]string{Remove: "removing", Promote: "promoting", Demote: "demoting"}

// afterAction returns the counts of voters as they would be after an action on a server.
func (c Count) afterAction(a Action, s Server) Count {
	c.add(s, -1)
	if a == Promote {
		s.Voter = true
		c.add(s, 1)
	}
	return c
}

// Check returns an error if an operator's change is unsafe. force allows a change after which the cluster
// tolerates no further loss, but never one that could not be committed or that would stop writes. If writes
// have stopped already, Check allows a change that does not make that worse, so that members with full disks
// can be replaced.
func Check(servers []Server, a Action, s Server, force bool) error {
	before := CountOf(servers)
	after := before.afterAction(a, s)
	switch {
	case after.Voters == 0:
		return fmt.Errorf("%s is the only voter: promote another member first", s.Name)
	case a == Promote && !s.Answers():
		return fmt.Errorf("%s cannot be reached: a voter that is away helps no majority", s.Name)
	case a == Promote && !s.CaughtUp:
		return fmt.Errorf("%s is still catching up: promote it when it has", s.Name)
	case after.Committing < after.Needed(), after.Tolerance() < min(before.Tolerance(), 0):
		return fmt.Errorf("%s%s", describeChange(before, after, a, s), faultSuffix(servers))
	case a != Promote && after.Voters > 1 && after.Tolerance() == 0 && before.Tolerance() > 0 && !force:
		return fmt.Errorf("%s, so the next loss would stop all writes: add a voter first, or use force%s", describeChange(before, after, a, s), faultSuffix(servers))
	}
	return nil
}

// describeChange describes the numbers of voters before and after a change, for an error message.
func describeChange(before, after Count, a Action, s Server) string {
	can, left := "reachable", isOrAre(after.Writing)+" reachable"
	if before.Writing < before.Reachable {
		can, left = "can write", "can write"
	}
	return fmt.Sprintf("%d voters, %d %s: %s %s leaves %d voters of which %d %s, %d %s needed",
		before.Voters, before.Writing, can, doing[a], s.Name, after.Voters, after.Writing, left, after.Needed(), isOrAre(after.Needed()))
}

// faultSuffix returns the faults of the voters that cannot write, in brackets for the end of a message, or
// "".
func faultSuffix(servers []Server) string {
	if all := Faults(servers); all != "" {
		return " (" + all + ")"
	}
	return ""
}

func isOrAre(count int) string {
	if count == 1 {
		return "is"
	}
	return "are"
}
