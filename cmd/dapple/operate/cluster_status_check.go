package operate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/attention"
)

// checkStatus returns an ExitUnhealthy error that names everything that needs attention, or nil.
func checkStatus(status client.ClusterStatus) error {
	var problems []string
	for _, problem := range attention.List(status) {
		problems = append(problems, problem.String())
	}

	if len(problems) == 0 {
		return nil
	}
	problems = slices.Compact(problems) // a member has a warning for each of its certificates
	return cli.WithCode(cli.ExitUnhealthy, fmt.Errorf("the cluster needs attention: %s", strings.Join(problems, "; ")))
}

// mayRecoverSoon reports whether a member has a fault that a healthy one shows for a moment, as after its restart.
func mayRecoverSoon(status client.ClusterStatus) bool {
	isBehind := func(p attention.Problem) bool {
		return p.Kind == attention.CannotWrite || p.Kind == attention.StaleReads
	}
	return slices.ContainsFunc(status.Members, hasJustGone) || slices.ContainsFunc(attention.List(status), isBehind)
}

// hasJustGone reports whether a voter has been down for only a moment, or a new leader has yet to poll it.
func hasJustGone(m client.Member) bool {
	isRecent := m.UnreachableSeconds == nil || *m.UnreachableSeconds < electionGracePeriod.Seconds()
	return m.Role == "voter" && !m.Reachable && isRecent
}
