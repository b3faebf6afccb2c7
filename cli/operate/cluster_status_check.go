package operate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
)

// checkStatus returns an ExitUnhealthy error that names everything that needs attention, or nil.
func checkStatus(status client.ClusterStatus) error {
	var problems []string
	if !status.Writes.Accepted {
		problems = append(problems, "no node says that writes are accepted")
	}
	for _, m := range status.Members {
		if isVoterDown(m) {
			problems = append(problems, m.Name+" cannot be reached")
		}
	}
	for _, a := range status.Alarms {
		problems = append(problems, memberName(status, a.Member)+" has the alarm "+a.Reason)
	}
	for _, w := range status.Warnings {
		problems = append(problems, memberName(status, w.Member)+" has the warning "+w.Reason)
	}

	if len(problems) == 0 {
		return nil
	}
	problems = slices.Compact(problems) // a member has a warning for each of its certificates
	return cli.WithCode(cli.ExitUnhealthy, fmt.Errorf("the cluster needs attention: %s", strings.Join(problems, "; ")))
}

func isVoterDown(m client.Member) bool { return m.Role == "voter" && !m.Reachable }

// hasJustGone reports whether a voter has been down for only a moment, or a new leader has yet to poll it.
func hasJustGone(m client.Member) bool {
	isRecent := m.UnreachableSeconds == nil || *m.UnreachableSeconds < electionGracePeriod.Seconds()
	return isVoterDown(m) && isRecent
}

// memberName returns the name of the member with an id, or the id if the status does not list it.
func memberName(status client.ClusterStatus, id string) string {
	for _, m := range status.Members {
		if m.ID == id {
			return m.Name
		}
	}
	return id
}
