package reports

import (
	"cmp"
	"iter"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/report"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// Routes returns the routes of the package.
func Routes() []edge.Route {
	return []edge.Route{
		edge.Get("/reports/usage", reportUsage).Long(),
		edge.Get("/reports/growth", reportGrowth).Long(),
		edge.Get("/reports/moved", reportMoved).Long(),
		edge.Get("/reports/transfers", reportTransfers).Long(),
		edge.Get("/reports/links", reportLinks).Long(),
		edge.Get("/reports/datasets", reportDatasets).OwnLimit().Long(),
		edge.Get("/reports/space", reportSpace).Long(),
	}
}

// defaultWeeks is the number of weeks in a report if the request gives none.
const defaultWeeks = 12

// selectedRSEs returns the RSEs of the parameter rse_expression. Without that parameter it returns all RSEs,
// which may be none.
func selectedRSEs(req *edge.Request, v state.View) ([]*rse.RSE, error) {
	expression := req.Query("rse_expression")
	all, err := rse.ResolveExpression(v, cmp.Or(expression, "*"))
	if expression == "" && command.CodeOf(err) == command.CodeInvalidRSEExpression {
		return nil, nil
	}
	return all, err
}

// readWeeks reads the number of weeks that a report covers.
func readWeeks(req *edge.Request) (int, error) {
	n, err := req.QueryCount("weeks", defaultWeeks)
	if err == nil && (n < 1 || n > report.MaxWeeks) {
		err = command.Errorf(command.CodeInvalidValue, "'weeks' must be a number from 1 to %d", report.MaxWeeks)
	}
	return n, err
}

func dateOf(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.DateOnly) }

type usageLine struct {
	Account string `json:"account"`
	RSE     string `json:"rse"`
	Files   uint64 `json:"files"`
	Bytes   uint64 `json:"bytes"`
	// Limit is the account's quota at the RSE in bytes: nil if it has none, and -1 if it is unlimited.
	Limit *int64 `json:"bytes_limit"`
	// Unlocked is the size of the account's registered replicas that no rule locks. It is not part of Bytes.
	Unlocked uint64 `json:"bytes_unlocked,omitempty"`
}

// reportUsage lists the space that counts against the quota of each account at each RSE. It omits accounts whose
// usage the issuer may not read.
func reportUsage(req *edge.Request) {
	req.ReadLines(func(v state.View, line func(any) error) error {
		elements, err := selectedRSEs(req, v)
		if err != nil {
			return err
		}
		selected := map[uint32]*rse.RSE{}
		for _, r := range elements {
			selected[r.ID] = r
		}
		all := limit.InUse(v, 0)
		if name := req.Query("account"); name != "" {
			a, err := readableAccount(req, v, name)
			if err != nil {
				return err
			}
			all = limit.InUse(v, a.ID)
		}
		last, readable := "", false
		for u, err := range all {
			if err != nil {
				return err
			}
			r := selected[u.RSE]
			if r == nil {
				continue
			}
			answer := usageLine{RSE: r.Name, Files: u.Files, Bytes: u.Bytes, Unlocked: u.Unlocked}
			if answer.Account, err = kv.AccountName(v, u.Account); err != nil {
				return err
			}
			if answer.Account != last {
				last = answer.Account
				if readable, err = account.May(v, req.Issuer(), account.ActionReadAccountUsage, nil, last); err != nil {
					return err
				}
			}
			if !readable {
				continue
			}
			if u.Limited {
				answer.Limit = &u.Limit
			}
			if err := line(answer); err != nil {
				return err
			}
		}
		return nil
	})
}

// readableAccount returns an account if the issuer may read its usage.
func readableAccount(req *edge.Request, v state.View, name string) (*account.Account, error) {
	a, err := account.Get(v, name)
	if err != nil {
		return nil, err
	}
	return a, account.Authorize(v, req.Issuer(), account.ActionReadAccountUsage, name)
}

type growthLine struct {
	Week  string `json:"week"`
	Files uint64 `json:"files"`
	Bytes uint64 `json:"bytes"`
	// GrownBytes is the change since the previous week, or nil if that week is unknown.
	GrownBytes *int64 `json:"grown_bytes"`
	Complete   bool   `json:"complete"`
}

// reportGrowth responds with the amount of data at the end of each week: all stored data or, if the request names
// an account, the data that its rules lock.
func reportGrowth(req *edge.Request) {
	n, err := readWeeks(req)
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadJSON(func(v state.View) (any, error) {
		histories, err := selectedHistories(req, v)
		if err != nil {
			return nil, err
		}
		all, err := report.Growth(v, histories, n+1)
		answer := []growthLine{}
		for i := 1; i < len(all); i++ {
			w, before := all[i], all[i-1]
			line := growthLine{Week: dateOf(w.Start), Files: w.Files, Bytes: w.Bytes, Complete: w.Complete}
			if before.Complete {
				line.GrownBytes = new(int64(w.Bytes - before.Bytes))
			}
			answer = append(answer, line)
		}
		return answer, err
	})
}

// selectedHistories returns the usage histories that the request selects by account and RSE expression. If it names
// neither, those of deleted RSEs are included.
func selectedHistories(req *edge.Request, v state.View) (iter.Seq2[[]rse.Sample, error], error) {
	name := req.Query("account")
	if name == "" && req.Query("rse_expression") == "" {
		return rse.CounterHistories(v), nil
	}
	elements, err := selectedRSEs(req, v)
	if err != nil || name == "" {
		return report.HistoriesAt(v, elements), err
	}
	a, err := readableAccount(req, v, name)
	if err != nil {
		return nil, err
	}
	return report.HistoriesOf(v, a.ID, elements), nil
}

type movedLine struct {
	Week string `json:"week"`
	// Source is the RSE that was copied from, or nil if the mover did not name it. A site is the RSE's attribute "site", or nil.
	Source          *string `json:"source"`
	SourceSite      *string `json:"source_site"`
	Destination     *string `json:"destination"`
	DestinationSite *string `json:"destination_site"`
	Files           uint64  `json:"files"`
	Bytes           uint64  `json:"bytes"`
}

// reportMoved lists the files and bytes that movers copied in each week, per pair of source and destination RSE.
func reportMoved(req *edge.Request) {
	n, err := readWeeks(req)
	if err != nil {
		req.Fail(err)
		return
	}
	// A page cannot resume at a store key, because one stored record yields several response lines. So each page
	// reads the list from its start.
	req.PageByItem()
	req.ReadLines(func(v state.View, line func(any) error) error {
		_, now, err := kv.Clock(v)
		if err != nil {
			return err
		}
		first := rse.WeekOf(now) - int64(n-1)*rse.Week
		for traffic, err := range transfer.AllTraffic(v) {
			if err != nil {
				return err
			}
			for _, week := range traffic.Weeks {
				if week.Start < first {
					continue
				}
				answer := movedLine{Week: dateOf(week.Start), Files: week.Files, Bytes: week.Bytes}
				if answer.Source, answer.SourceSite, err = rseAndSite(v, traffic.Source); err != nil {
					return err
				}
				if answer.Destination, answer.DestinationSite, err = rseAndSite(v, traffic.Destination); err != nil {
					return err
				}
				if err := line(answer); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// rseAndSite returns the name and the site of an RSE, even a deleted one. It returns nil for both if id is 0.
func rseAndSite(v state.View, id uint32) (name, site *string, err error) {
	if id == 0 {
		return nil, nil, nil
	}
	r, err := rse.SharedByID(v, id)
	if err != nil {
		return nil, nil, err
	}
	if value, has := r.Attribute(rse.AttributeSite); has {
		site = &value
	}
	return &r.Name, site, nil
}
