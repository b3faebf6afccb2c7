package rules

import (
	"encoding/json"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// limitRoutes returns the routes for the quotas of accounts. Those under /accountlimits are Rucio's older ones.
func limitRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/accounts/:account/limits", listLocalLimits),
		edge.Get("/accounts/:account/limits/local", listLocalLimits),
		edge.Get("/accounts/:account/limits/:rse", getLocalLimit),
		edge.Get("/accounts/:account/limits/local/:rse", getLocalLimit),
		edge.Get("/accounts/:account/limits/global", listGlobalLimits),
		edge.Get("/accounts/:account/limits/global/:expression", getGlobalLimit),
		edge.Post("/accounts/:account/limits/local/:rse", setLimit),
		edge.Delete("/accounts/:account/limits/local/:rse", deleteLimit),
		edge.Post("/accounts/:account/limits/global/:expression", setLimit),
		edge.Delete("/accounts/:account/limits/global/:expression", deleteLimit),
		edge.Post("/accountlimits/:account/:rse", setLimit),
		edge.Delete("/accountlimits/:account/:rse", deleteLimit),
		edge.Post("/accountlimits/local/:account/:rse", setLimit),
		edge.Delete("/accountlimits/local/:account/:rse", deleteLimit),
		edge.Post("/accountlimits/global/:account/:expression", setLimit),
		edge.Delete("/accountlimits/global/:account/:expression", deleteLimit),
	}
}

// setLimit sets an account's quota at one RSE (a local limit) or across an RSE expression (a global limit), as the
// path selects.
func setLimit(req *edge.Request) {
	body := req.BodyFields()
	body.Require("bytes")
	bytes, err := rucio.DecodeField[int64](unquoteNumber(body.Raw("bytes")), "bytes", "a number of bytes, or -1 for no bound")
	body.Check(err)
	set := &command.SetAccountLimit{Account: req.Param("account"), Rse: req.Param("rse"), RseExpression: req.Param("expression"), Bytes: bytes}
	req.ProposeCreated(command.TypeSetAccountLimit, set)
}

func deleteLimit(req *edge.Request) {
	unset := &command.DeleteAccountLimit{Account: req.Param("account"), Rse: req.Param("rse"), RseExpression: req.Param("expression")}
	req.ProposeEmpty(command.TypeDeleteAccountLimit, unset)
}

// unlimitedJSON is the value that responses use for an unbounded limit. Rucio writes Infinity, which is not
// JSON. Python and JavaScript read this number as infinity too.
const unlimitedJSON = "1e999"

func limitAsJSON(bytes int64) any {
	if bytes == limit.Endless {
		return json.RawMessage(unlimitedJSON)
	}
	return bytes
}

// listedAccount returns the account in the path if it is active, or if it is suspended and the query has
// account_status=SUSPENDED.
func listedAccount(req *edge.Request, v state.View) (*account.Account, error) {
	if req.Query("account_status") == account.StatusSuspended.String() {
		if a, found, err := account.Find(v, req.Param("account")); err != nil || found && a.Status == account.StatusSuspended {
			return a, err
		}
	}
	return account.GetActive(v, req.Param("account"))
}

// listLocalLimits responds with an account's limits, by RSE.
func listLocalLimits(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		holder, err := listedAccount(req, v)
		if err != nil {
			return nil, err
		}
		limits := map[string]any{}
		for l, err := range limit.Locals(v, holder.ID) {
			if err != nil {
				return nil, err
			}
			r, err := rse.SharedByID(v, l.RSE)
			if err != nil {
				return nil, err
			}
			limits[r.Name] = limitAsJSON(l.Bytes)
		}
		return limits, nil
	})
}

// getLocalLimit responds with an account's limit at one RSE, or null.
func getLocalLimit(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		holder, err := account.GetActive(v, req.Param("account"))
		if err != nil {
			return nil, err
		}
		bytes, found, err := limit.GetLocal(v, holder.ID, r.ID)
		return oneLimit(r.Name, bytes, found), err
	})
}

func oneLimit(key string, bytes int64, found bool) map[string]any {
	if !found {
		return map[string]any{key: nil}
	}
	return map[string]any{key: limitAsJSON(bytes)}
}

// globalLimit is a quota across an RSE expression, with the RSEs that the expression matches.
type globalLimit struct {
	RSEs   []string `json:"resolved_rses"`
	RSEIDs []string `json:"resolved_rse_ids"`
	Limit  any      `json:"limit"`
}

// listGlobalLimits responds with an account's global limits, by RSE expression.
func listGlobalLimits(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		holder, err := listedAccount(req, v)
		if err != nil {
			return nil, err
		}
		limits := map[string]globalLimit{}
		for g, err := range limit.Globals(v, holder.ID) {
			if err != nil {
				return nil, err
			}
			selected, err := resolveOrEmpty(v, g.Expression)
			if err != nil {
				return nil, err
			}
			shown := globalLimit{[]string{}, []string{}, limitAsJSON(g.Bytes)}
			for _, r := range selected {
				shown.RSEs, shown.RSEIDs = append(shown.RSEs, r.Name), append(shown.RSEIDs, r.UUIDString())
			}
			limits[g.Expression] = shown
		}
		return limits, nil
	})
}

// resolveOrEmpty returns the RSEs of a stored expression. It returns none, instead of an error, if the
// expression no longer selects any.
func resolveOrEmpty(v kv.View, expression string) ([]*rse.RSE, error) {
	selected, err := rse.ResolveExpression(v, expression)
	if edge.CodeOf(err) == command.CodeInvalidRSEExpression {
		return nil, nil
	}
	return selected, err
}

// getGlobalLimit responds with an account's limit for one RSE expression, or null.
func getGlobalLimit(req *edge.Request) {
	expression := req.Param("expression")
	req.ReadJSON(func(v state.View) (any, error) {
		holder, err := account.GetActive(v, req.Param("account"))
		if err != nil {
			return nil, err
		}
		bytes, found, err := limit.GetGlobal(v, holder.ID, expression)
		return oneLimit(expression, bytes, found), err
	})
}
