package rules

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func usageRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/accounts/:account/usage", listLocalUsage),
		edge.Get("/accounts/:account/usage/local", listLocalUsage),
		edge.Get("/accounts/:account/usage/:rse", getLocalUsage),
		edge.Get("/accounts/:account/usage/local/:rse", getLocalUsage),
		edge.Get("/accounts/:account/usage/global", listGlobalUsage),
		edge.Get("/accounts/:account/usage/global/:expression", getGlobalUsage),
		edge.Get("/accounts/:account/usage/history/:rse", listUsageHistory),
		edge.Get("/rses/:rse/accounts/usage", listHolders),
	}
}

// localUsage is the amount of data that an account locks at an RSE.
type localUsage struct {
	RSEID string `json:"rse_id"`
	RSE   string `json:"rse"`
	usage
}

// globalUsage is the amount of data that an account locks at all RSEs of an expression together.
type globalUsage struct {
	Expression string `json:"rse_expression"`
	usage
}

type usage struct {
	Bytes     uint64 `json:"bytes"`
	Files     uint64 `json:"files"`
	Limit     any    `json:"bytes_limit"`
	Remaining any    `json:"bytes_remaining"`
	// Unlocked is the size of the account's registered replicas that no rule locks. It counts against the quota too, but
	// is not part of Bytes or Remaining.
	Unlocked uint64 `json:"bytes_unlocked,omitempty"`
}

// newUsage returns the usage of the account with the number holder at the RSEs at. used is the data that the
// account's rules lock there, and bytes is its quota, or negative for no limit.
func newUsage(v state.View, holder uint32, used rse.Tally, bytes int64, at ...*rse.RSE) (usage, error) {
	u := usage{Bytes: used.Bytes, Files: used.Files, Limit: limitAsJSON(bytes), Remaining: limitAsJSON(bytes)}
	if bytes >= 0 {
		u.Remaining = bytes - int64(min(used.Bytes, math.MaxInt64))
	}
	for _, r := range at {
		claims, err := rse.GetClaims(v, holder, r.ID)
		if err != nil {
			return u, err
		}
		u.Unlocked += claims.Unlocked
	}
	return u, nil
}

func newLocalUsage(v state.View, holder uint32, h *limit.Holding) (localUsage, error) {
	r, err := rse.SharedByID(v, h.RSE)
	if err != nil {
		return localUsage{}, err
	}
	u, err := newUsage(v, holder, h.Tally, h.Limit, r)
	return localUsage{r.UUIDString(), r.Name, u}, err
}

func newGlobalUsage(v state.View, holder uint32, expression string, selected []*rse.RSE, bytes int64) (globalUsage, error) {
	used, err := limit.Sum(v, holder, selected)
	if err != nil {
		return globalUsage{}, err
	}
	u, err := newUsage(v, holder, used, bytes, selected...)
	return globalUsage{expression, u}, err
}

// usageHolder returns the internal number of the account that a request is about. It fails unless the caller may see
// that account's usage.
func usageHolder(req *edge.Request, v state.View) (uint32, error) {
	name := req.Param("account")
	if err := account.Authorize(v, req.Issuer(), account.ActionReadAccountUsage, name); err != nil {
		return 0, err
	}
	a, err := account.GetActive(v, name)
	if err != nil {
		return 0, err
	}
	return a.ID, nil
}

// listLocalUsage lists the RSEs where the account uses space or has a limit.
func listLocalUsage(req *edge.Request) {
	// The list merges two tables of the store, usage and limits, so a page cannot resume at a store key. Each page
	// reads the list from its start instead, and skips the lines of earlier pages.
	req.PageByItem()
	req.ReadLines(func(v state.View, line func(any) error) error {
		holder, err := usageHolder(req, v)
		if err != nil {
			return err
		}
		all, err := limit.Holdings(v, holder)
		if err != nil {
			return err
		}
		for i := range all {
			answer, err := newLocalUsage(v, holder, &all[i])
			if err == nil {
				err = line(answer)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// getLocalUsage responds with one line, or with none if the account uses no space and has no limit at the RSE.
func getLocalUsage(req *edge.Request) {
	req.ReadLines(func(v state.View, line func(any) error) error {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return err
		}
		holder, err := usageHolder(req, v)
		if err != nil {
			return err
		}
		h, err := limit.HoldingAt(v, holder, r.ID)
		if err != nil || h.Empty() {
			return err
		}
		u, err := newUsage(v, holder, h.Tally, h.Limit, r)
		if err != nil {
			return err
		}
		return line(localUsage{r.UUIDString(), r.Name, u})
	})
}

// listGlobalUsage lists each global limit of an account with its usage.
func listGlobalUsage(req *edge.Request) {
	req.ReadLines(func(v state.View, line func(any) error) error {
		holder, err := usageHolder(req, v)
		if err != nil {
			return err
		}
		for g, err := range limit.Globals(v, holder) {
			if err != nil {
				return err
			}
			selected, err := resolveOrEmpty(v, g.Expression)
			if err != nil {
				return err
			}
			answer, err := newGlobalUsage(v, holder, g.Expression, selected, g.Bytes)
			if err == nil {
				err = line(answer)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// getGlobalUsage responds with an account's total usage at the RSEs of an expression, which need not have a limit.
func getGlobalUsage(req *edge.Request) {
	expression := req.Param("expression")
	req.ReadLines(func(v state.View, line func(any) error) error {
		holder, err := usageHolder(req, v)
		if err != nil {
			return err
		}
		selected, err := rse.ResolveExpression(v, expression)
		if err != nil {
			return err
		}
		bytes, _, err := limit.GetGlobal(v, holder, expression)
		if err != nil {
			return err
		}
		answer, err := newGlobalUsage(v, holder, expression, selected, bytes)
		if err != nil {
			return err
		}
		return line(answer)
	})
}

// sampledUsage is one entry in the history of an account's usage.
type sampledUsage struct {
	Bytes   uint64 `json:"bytes"`
	Files   uint64 `json:"files"`
	Updated string `json:"updated_at"`
}

func listUsageHistory(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		holder, err := account.Get(v, req.Param("account"))
		if err != nil {
			return nil, err
		}
		samples, err := limit.History(v, holder.ID, r.ID)
		answer := make([]sampledUsage, len(samples))
		for i, s := range samples {
			answer[i] = sampledUsage{s.Bytes, s.Files, time.UnixMicro(s.Time).UTC().Format("2006-01-02T15:04:05")}
		}
		return answer, err
	})
}

// holderUsage is the amount of data that one account locks at an RSE.
type holderUsage struct {
	RSEID   string `json:"rse_id"`
	RSE     string `json:"rse"`
	Account string `json:"account"`
	Files   uint64 `json:"used_files"`
	Bytes   uint64 `json:"used_bytes"`
	// Quota is the account's limit at the RSE in bytes: nil if it has none, and -1 if it is unlimited, as in Rucio.
	Quota *int64 `json:"quota_bytes"`
	// Unlocked is as in usage.
	Unlocked uint64 `json:"bytes_unlocked,omitempty"`
}

// listHolders lists the accounts that use space or have a quota at an RSE. Rucio sends these lines with the content
// type of a single JSON value, so its own client cannot read more than one line.
func listHolders(req *edge.Request) {
	// The list merges several tables of the store, so a page cannot resume at a store key. Each page reads the list
	// from its start instead, and skips the lines of earlier pages.
	req.PageByItem()
	req.ReadLines(func(v state.View, line func(any) error) error {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return err
		}
		for h, err := range limit.Holders(v, r.ID) {
			if err != nil {
				return err
			}
			answer := holderUsage{RSEID: r.UUIDString(), RSE: r.Name, Account: h.Name, Files: h.Files, Bytes: h.Bytes, Unlocked: h.Unlocked}
			if h.Limited {
				answer.Quota = &h.Limit
			}
			if err := line(answer); err != nil {
				return err
			}
		}
		return nil
	})
}

// AccountShare is the share of an RSE's data that the rules of an account lock.
type AccountShare struct {
	Account string  `json:"account"`
	Used    uint64  `json:"used"`
	Percent float64 `json:"percentage"`
}

// AccountShares returns the accounts with locks at an RSE, the largest user first. total is the number of bytes
// that the RSE holds.
func AccountShares(v state.View, r *rse.RSE, total uint64) ([]AccountShare, error) {
	shares := []AccountShare{}
	for h, err := range limit.Holders(v, r.ID) {
		if err != nil {
			return nil, err
		}
		if h.Bytes == 0 {
			continue
		}
		share := AccountShare{Account: h.Name, Used: h.Bytes}
		if total > 0 {
			share.Percent = math.Round(float64(h.Bytes)/float64(total)*10000) / 100
		}
		shares = append(shares, share)
	}
	slices.SortStableFunc(shares, func(a, b AccountShare) int { return cmp.Compare(b.Used, a.Used) })
	return shares, nil
}
