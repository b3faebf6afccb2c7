package operate

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

// topWait is the time for which an overloaded member may delay its report of the load.
const topWait = 2 * time.Second

// noLogin stands for the account of requests without a valid login. No account can have this name.
const noLogin = "(no login)"

// showTop responds with the load of the last minute on all members.
func (o *Operator) showTop(req *edge.Request) {
	if err := req.May(account.ActionOperate, "see the load of the cluster"); err != nil {
		req.Fail(err)
		return
	}

	resume := pauseForMembers(req)
	reports, missed := collectReports[[]diagnosis.Load](req.Context(), o, diagnosis.TopicLoad, topWait)
	resume()

	accounts, routes, members := ranking{}, ranking{}, ranking{}
	for _, report := range reports {
		members.add(report.member, "", diagnosis.Counts{}) // an idle member has a row too
		for _, load := range report.content {
			name, route := cmp.Or(load.Account, noLogin), load.Method+" "+load.Route
			accounts.add(name, route, load.Counts)
			routes.add(route, name, load.Counts)
			members.add(report.member, name, load.Counts)
		}
	}
	req.WriteJSON(http.StatusOK, client.ClusterTop{Accounts: accounts.rows(), Routes: routes.rows(), Members: members.rows(), Missed: missed})
}

// ranking sums up requests by the name of an account, a route or a member.
type ranking map[string]*rankingRow

type rankingRow struct {
	diagnosis.Counts
	// parts has the row's time by route for an account, and otherwise by account.
	parts map[string]time.Duration
}

func (r ranking) add(name, part string, counts diagnosis.Counts) {
	row := r[name]
	if row == nil {
		row = &rankingRow{parts: map[string]time.Duration{}}
		r[name] = row
	}

	row.Add(counts)
	if part != "" {
		row.parts[part] += counts.Time
	}
}

// rows returns the sums, with the most time first.
func (r ranking) rows() []client.Load {
	rows := make([]client.Load, 0, len(r))
	for name, row := range r {
		rows = append(rows, client.Load{
			Name: name, Requests: row.Requests, Failed: row.Failed, ClientErrors: row.ClientErrors, Running: row.Running,
			Seconds: float64(row.Time.Microseconds()) / 1e6, Bytes: row.Bytes, Busiest: row.busiestPart(),
		})
	}
	slices.SortFunc(rows, func(a, b client.Load) int {
		return cmp.Or(cmp.Compare(b.Seconds, a.Seconds), cmp.Compare(b.Requests, a.Requests), cmp.Compare(a.Name, b.Name))
	})
	return rows
}

func (row *rankingRow) busiestPart() (busiest string) {
	most := time.Duration(-1)
	for part, spent := range row.parts {
		if spent > most || (spent == most && part < busiest) {
			busiest, most = part, spent
		}
	}
	return busiest
}
