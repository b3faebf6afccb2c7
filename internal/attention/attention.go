// Package attention lists what needs an operator in a cluster's status. It is the one verdict on the cluster's health,
// for 'dapple cluster status --check' and for the console.
package attention

import (
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// Kind is the type of a problem.
type Kind int

// The kinds of problems, in the order in which List returns them.
const (
	WritesRefused Kind = iota
	VoterDown
	CannotWrite // a voter responds, but its log lags or its disk is nearly full
	StaleReads  // a member refuses default reads, or lets them fall back
	Alarm
	Warning
)

// Problem is one fault that needs an operator.
type Problem struct {
	Kind Kind
	// Member is the name of the faulty member, or "" if the status does not tell.
	Member string
	// Text completes a sentence that begins with Member.
	Text string
	// Reason is that of an alarm or a warning. Message has the details, and Since is the start in the API's time
	// format. Each may be empty.
	Reason, Message, Since string
}

// String describes the problem without its details.
func (p Problem) String() string { return strings.TrimSpace(p.Member + " " + p.Text) }

// List returns the problems in a status. A learner that is down is not one, because no write or read depends on it.
func List(status client.ClusterStatus) (problems []Problem) {
	if !status.Writes.Accepted {
		problems = append(problems, Problem{Kind: WritesRefused, Text: "no node says that writes are accepted", Message: status.Writes.Reason})
	} else if level := status.FeatureLevel; level > 0 && level < apicheck.MinLevel {
		// A node of an older release has responded, and does not know that newer members refuse.
		text := fmt.Sprintf("the cluster has feature level %d, at which nodes of this version refuse the catalogue", level)
		problems = append(problems, Problem{Kind: WritesRefused, Text: text, Message: "See docs/operate/upgrading.md."})
	}
	for _, m := range status.Members {
		if m.Role == "voter" && !m.Reachable {
			problems = append(problems, Problem{Kind: VoterDown, Member: m.Name, Text: "cannot be reached", Since: m.UnreachableSince})
		}
	}

	if status.Voters.Writing < status.Voters.Reachable {
		problems = append(problems, cannotWrite(status))
	}
	for _, m := range status.Members {
		if m.Reachable && m.Reads != "" {
			problems = append(problems, staleReads(m))
		}
	}

	for _, a := range status.Alarms {
		problems = append(problems, Problem{
			Kind: Alarm, Member: MemberName(status, a.Member), Text: "has the alarm " + a.Reason, Reason: a.Reason, Message: a.Message, Since: a.Since,
		})
	}
	for _, w := range status.Warnings {
		problems = append(problems, Problem{
			Kind: Warning, Member: MemberName(status, w.Member), Text: "has the warning " + w.Reason, Reason: w.Reason, Message: w.Message, Since: w.Since,
		})
	}
	return problems
}

// cannotWrite names no member, because the status only counts the voters that can write. Their faults say which.
func cannotWrite(status client.ClusterStatus) Problem {
	var faults []string
	for _, m := range status.Members {
		if m.Role == "voter" && m.Reachable && m.Fault != "" {
			faults = append(faults, m.Fault)
		}
	}

	text := fmt.Sprintf("only %d of %d voters can write", status.Voters.Writing, status.Voters.Total)
	return Problem{Kind: CannotWrite, Text: text, Message: strings.Join(faults, "; ")}
}

func staleReads(m client.Member) Problem {
	if m.Reads == "fall_back" {
		return Problem{Kind: StaleReads, Member: m.Name, Text: "serves reads that may miss recent writes", Message: "It knows no leader."}
	}
	return Problem{Kind: StaleReads, Member: m.Name, Text: "is refusing reads", Message: "It cannot catch up with a leader."}
}

// MemberName returns the name of the member with an id, or the id if the status does not list it.
func MemberName(status client.ClusterStatus, id string) string {
	for _, m := range status.Members {
		if m.ID == id {
			return m.Name
		}
	}
	return id
}
