package rules

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func ruleRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/rules", listRules).Long(),
		edge.Post("/rules", addRules),
		edge.Get("/rules/:rule", getRule),
		edge.Put("/rules/:rule", updateRule),
		edge.Delete("/rules/:rule", deleteRule),
		edge.Post("/rules/:rule/reduce", reduceRule),
		edge.Post("/rules/:rule/move", moveRule),
		edge.Get("/rules/:rule/analysis", analyseRule).Long(),
		edge.Get("/rules/:rule/history", refuseRuleHistory),
		edge.Get("/rules/:scope/*name/history", listHistory).Long(),
		edge.Get("/dids/:scope/*name/rules", listRulesOfDID).Long(),
		edge.Get("/dids/:scope/*name/associated_rules", listRulesOfFile).Long(),
		edge.Get("/accounts/:account/rules", listRulesOfAccount).Long(),
	}
}

// addRules serves POST /rules. It creates rules and responds with their ids, as JSON that is labelled text/html
// like Rucio's.
func addRules(req *edge.Request) {
	body, ok := req.DecodeFields()
	if !ok {
		return
	}
	add, err := newRules(body, req.Limits().Items)
	if err == nil {
		err = checkActivity(req, add.Options.Activity)
	}
	if err != nil {
		req.Fail(err)
		return
	}
	add.Ids = newIDs(len(add.Dids))
	result, ok := req.Propose(command.TypeAddRules, add)
	if !ok {
		return
	}
	ids := make([]string, len(result.Payload)/idBytes)
	for i := range ids {
		ids[i] = hex.EncodeToString(result.Payload[i*idBytes : (i+1)*idBytes])
	}
	writeCreated(req, ids)
}

const idBytes = 16

// newIDs returns n random ids of idBytes each, concatenated.
func newIDs(n int) []byte {
	ids := make([]byte, n*idBytes)
	_, _ = rand.Read(ids) // never fails
	return ids
}

// writeCreated responds with status 201 and a JSON body that is labelled text/html, as Rucio does for rules.
func writeCreated(req *edge.Request, value any) {
	text, err := json.Marshal(value)
	if err != nil {
		req.Fail(err)
		return
	}
	req.WriteText(http.StatusCreated, string(rucio.AppendSpaced(nil, text)))
}

// getRule serves GET /rules/<id>. Older Rucio clients send a JSON body with the option estimate_ttc (estimate the
// time to completion). No server implements it, so the request is refused if the option is true.
func getRule(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeJSON); !ok {
		return
	}
	body := req.OptionalBodyFields()
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	if body.FlexibleBool("estimate_ttc", false) || body.Err != nil {
		req.Fail(command.Errorf(command.CodeInvalidValue, "estimate_ttc is not implemented!"))
		return
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	r, err := rule.Get(v, req.Param("rule"))
	if err != nil {
		req.Fail(err)
		return
	}
	listed, err := rule.NewNames(v).List(r)
	if err != nil {
		req.Fail(err)
		return
	}
	req.Write(http.StatusOK, edge.TypeJSON, append(appendRule([]byte{'{'}, listed), '}'))
}

func deleteRule(req *edge.Request) {
	body := req.BodyFields()
	id, err := ruleID(req)
	body.Check(err)
	remove := &command.DeleteRule{Id: id}
	if body.Has("purge_replicas") {
		remove.PurgeReplicas = new(body.FlexibleBool("purge_replicas", false))
	}
	req.ProposeEmpty(command.TypeDeleteRule, remove)
}

// ruleID returns the rule id in the path, or CodeRuleNotFound if it is malformed.
func ruleID(req *edge.Request) ([]byte, error) {
	text := req.Param("rule")
	id, ok := rule.ParseID(text)
	if !ok {
		return nil, noRule(text)
	}
	return id[:], nil
}

func noRule(id string) error {
	return command.Errorf(command.CodeRuleNotFound, "No rule with the id %.64s found", id)
}

// listRules serves GET /rules with the rules that fit the query.
func listRules(req *edge.Request) { listFiltered(req, req.Filters()) }

func listRulesOfAccount(req *edge.Request) {
	filters := req.Filters()
	if filters.Get("account") != req.Param("account") {
		req.IgnoreQuery("account")
	}
	filters.Set("account", req.Param("account"))
	listFiltered(req, filters)
}

func listFiltered(req *edge.Request, query url.Values) {
	where, filters, err := readFilters(query)
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		return writeRules(v, st, rule.Select(v, where), filters)
	})
}

// listRulesOfDID serves GET /dids/<scope>/<name>/rules with the rules of the DID itself. With the parameter ended,
// it instead lists the rules that were removed when the DID was last deleted.
func listRulesOfDID(req *edge.Request) {
	scope, name := req.DID()
	ended, err := req.QueryBool("ended")
	if err != nil {
		req.Fail(err)
		return
	}
	if ended {
		req.PageByItem()
	}
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		if ended {
			return writeRules(v, st, rule.EndedWithDID(v, scope, name), nil)
		}
		if _, err := did.Get(v, scope, name); err != nil {
			return err
		}
		return writeRules(v, st, rule.Select(v, rule.Where{Scope: scope, Name: name}), nil)
	})
}

// listRulesOfFile serves GET /dids/<scope>/<name>/associated_rules with all rules that lock a file.
func listRulesOfFile(req *edge.Request) {
	scope, name := req.DID()
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		d, err := did.Get(v, scope, name)
		if err != nil {
			return err
		}
		return writeRules(v, st, rule.Locking(v, d), nil)
	})
}

// writeRules writes the rules that match all filters, each with the size of its DID.
func writeRules(v state.View, st *edge.Stream, rules iter.Seq2[*rule.Rule, error], filters []ruleFilter) error {
	names := rule.NewNames(v)
	for r, err := range rules {
		if err != nil {
			return err
		}
		listed, err := names.List(r)
		if err != nil {
			return err
		}
		if !fitsAll(listed, filters) {
			continue
		}
		size, known, err := r.Size(v)
		if err != nil {
			return err
		}
		b := append(appendRule(append(st.Open(), '{'), listed), `, "bytes": `...)
		if err := st.Line(append(appendKnown(b, size, known), '}')); err != nil {
			return err
		}
	}
	return nil
}

// appendKnown appends a number, or null if it is not known.
func appendKnown(b []byte, n uint64, known bool) []byte {
	if !known {
		return append(b, "null"...)
	}
	return rucio.AppendUint(b, n)
}
