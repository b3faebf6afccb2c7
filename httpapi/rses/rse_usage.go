package rses

import (
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/httpapi/storage/rules"
)

func usageRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/rses/:rse/usage", getRSEUsage),
		edge.Put("/rses/:rse/usage", setRSEUsage),
		edge.Get("/rses/:rse/usage/history", listRSEUsageHistory),
		edge.Get("/rses/:rse/limits", getRSELimits),
		edge.Put("/rses/:rse/limits", setRSELimit),
		edge.Delete("/rses/:rse/limits", deleteRSELimit),
	}
}

// usageResponse is the space usage of an RSE as reported by one source, such as the catalogue's own counters.
type usageResponse struct {
	RSEID   string  `json:"rse_id"`
	RSE     string  `json:"rse"`
	Source  string  `json:"source"`
	Used    *uint64 `json:"used"`
	Free    *uint64 `json:"free"`
	Total   uint64  `json:"total"`
	Files   *uint64 `json:"files"`
	Updated string  `json:"updated_at"`
	// Accounts breaks the usage down by account. It is set only if the request has per_account=true.
	Accounts []rules.AccountShare `json:"account_usages,omitzero"`
}

// getRSEUsage responds with an RSE's space usage: first as the catalogue counts it from the replicas, and then as
// each external source, such as the storage system, last reported it.
func getRSEUsage(req *edge.Request) {
	perAccount, err := req.QueryBool("per_account")
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadLines(func(v state.View, line func(any) error) error {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return err
		}
		wanted := req.Query("source")
		if wanted == "" || wanted == rse.UsageSourceCatalogue {
			answer, err := countedUsage(v, r)
			if err != nil {
				return err
			}
			if perAccount {
				if answer.Accounts, err = rules.AccountShares(v, r, answer.Total); err != nil {
					return err
				}
			}
			if err := line(answer); err != nil {
				return err
			}
		}
		reports, err := rse.LatestUsage(v, r.ID)
		if err != nil {
			return err
		}
		for i := range reports {
			if wanted != "" && wanted != reports[i].Source {
				continue
			}
			if err := line(newUsageResponse(r, &reports[i])); err != nil {
				return err
			}
		}
		return nil
	})
}

// countedUsage returns the exact usage of an RSE from the catalogue's own counters.
func countedUsage(v state.View, r *rse.RSE) (usageResponse, error) {
	held, err := rse.GetCounters(v, r.ID)
	if err != nil {
		return usageResponse{}, err
	}
	total := held.Total()
	return newUsageResponse(r, &rse.Usage{
		Source: rse.UsageSourceCatalogue, Used: &total.Bytes, Files: &total.Files, Reported: max(held.Updated, r.Created),
	}), nil
}

func newUsageResponse(r *rse.RSE, u *rse.Usage) usageResponse {
	return usageResponse{
		RSEID: r.UUIDString(), RSE: r.Name, Source: u.Source, Used: u.Used, Free: u.Free, Total: u.Total(), Files: u.Files,
		Updated: rucio.FormatTime(u.Reported),
	}
}

// listRSEUsageHistory lists an RSE's past space usage: first as the catalogue counted it at the end of each day,
// and then as each external source reported it. Each list has the latest entry first.
func listRSEUsageHistory(req *edge.Request) {
	// A page cannot resume at a store key, because the list combines two tables. So each page reads the list from
	// its start.
	req.PageByItem()
	req.ReadLines(func(v state.View, line func(any) error) error {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return err
		}
		if wanted := req.Query("source"); wanted == "" || wanted == rse.UsageSourceCatalogue {
			counted, err := rse.CounterHistory(v, r.ID)
			if err != nil {
				return err
			}
			for i, s := range slices.Backward(counted) {
				if i == 0 && s.Files == 0 {
					break // omit the oldest daily usage sample if it has no files: it is a placeholder that marks when counting began
				}
				u := &rse.Usage{Source: rse.UsageSourceCatalogue, Used: &s.Bytes, Files: &s.Files, Reported: s.Time}
				if err := line(newUsageResponse(r, u)); err != nil {
					return err
				}
			}
		}
		for u, err := range rse.UsageHistory(v, r.ID, req.Query("source")) {
			if err != nil {
				return err
			}
			if err := line(newUsageResponse(r, u)); err != nil {
				return err
			}
		}
		return nil
	})
}

func setRSEUsage(req *edge.Request) {
	body := req.BodyFields()
	report := &command.SetRSEUsage{Rse: req.Param("rse"), Source: body.RequiredString("source")}
	for _, f := range [...]struct {
		key   string
		field **uint64
	}{{"used", &report.Used}, {"free", &report.Free}, {"files", &report.Files}, {"stored", &report.Stored}} {
		if body.Has(f.key) {
			*f.field = new(body.OptionalUint(f.key, math.MaxInt64, 0))
		}
	}
	req.ProposeEmpty(command.TypeSetRSEUsage, report)
}
