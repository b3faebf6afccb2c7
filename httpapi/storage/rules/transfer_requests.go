package rules

import (
	"cmp"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func requestRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/requests/list", listRequests).Long(),
		edge.Get("/requests/:scope/*name/:rse", getRequest),
		edge.Get("/requests/history/list", listPastRequests).Long().OwnLimit(),
		edge.Get("/requests/history/:scope/*name/:rse", getPastRequest).Long(),
		edge.Get("/requests/metrics", showRequestMetrics).Long(),
	}
}

// getRequest serves GET /requests/<scope>/<name>/<rse>.
func getRequest(req *edge.Request) {
	scope, name := req.DID()
	element := req.Param("rse")
	req.ReadJSON(func(v state.View) (any, error) {
		at, err := rse.Get(v, element)
		if err != nil {
			return nil, err
		}
		none := noRequest(scope, name, element)
		ref, _, err := did.Find(v, scope, name)
		if command.CodeOf(err) == command.CodeDIDNotFound {
			return nil, none
		}
		if err != nil {
			return nil, err
		}
		r, found, err := transfer.Load(v, ref, at.ID)
		if err != nil || !found {
			return nil, cmp.Or(err, none)
		}
		names := rule.NewNames(v)
		answer, err := newRequestResponse(v, names, r)
		if err != nil {
			return nil, err
		}
		obstacle, err := (&obstacles{v: v, names: names}).ofRequest(r)
		answer["obstacle"] = rucio.TextOrNil(obstacle)
		return answer, err
	})
}

func noRequest(scope, name, element string) error {
	return command.Errorf(command.CodeRequestNotFound, "No request found for DID %s:%s at RSE %s", scope, name, element)
}

// requestStates are Rucio's one-letter codes for the states of transfer requests. Dapple uses only Q (queued), S
// (submitted), D (done) and F (failed).
const requestStates = "QSGFDLNOAMUWP"

// requestQuery holds the parameters of GET /requests/list.
type requestQuery struct{ source, destination, sourceSite, destinationSite, states string }

func readRequestQuery(req *edge.Request) (q requestQuery, err error) {
	q = requestQuery{req.Query("src_rse"), req.Query("dst_rse"), req.Query("src_site"), req.Query("dst_site"), req.Query("request_states")}
	for _, missing := range [...]struct {
		what string
		is   bool
	}{
		{"Request state", q.states == ""},
		{"Destination RSE", q.source != "" && q.destination == ""},
		{"Source RSE", q.destination != "" && q.source == ""},
		{"Destination site", q.sourceSite != "" && q.destinationSite == ""},
		{"Source site", q.destinationSite != "" && q.sourceSite == ""},
		{"Source RSE", q.source == "" && q.sourceSite == ""},
	} {
		if missing.is {
			return q, command.Errorf(command.CodeMissingKey, "%s is missing", missing.what)
		}
	}
	for state := range strings.SplitSeq(q.states, ",") {
		if len(state) != 1 || !strings.Contains(requestStates, state) {
			return q, command.Errorf(command.CodeInvalidValue, "Request state value is invalid")
		}
	}
	return q, nil
}

// resolveRSEs returns the source and destination RSEs that the query selects.
func (q *requestQuery) resolveRSEs(v state.View) (from, to []*rse.RSE, err error) {
	resolve, source, destination := rse.ResolveExpression, q.source, q.destination
	if q.sourceSite != "" {
		resolve, source, destination = resolveSite, q.sourceSite, q.destinationSite
	}
	if from, err = resolve(v, source); err != nil {
		return nil, nil, err
	}
	to, err = resolve(v, destination)
	return from, to, err
}

// resolveSite returns the RSEs of a site.
func resolveSite(v kv.View, site string) ([]*rse.RSE, error) {
	at, err := rse.ResolveExpression(v, "site="+site)
	if command.CodeOf(err) == command.CodeInvalidRSEExpression {
		return nil, command.Errorf(command.CodeNoRoute, "Could not resolve site name %.64s to RSE", site)
	}
	return at, err
}

// listRequests serves GET /requests/list. As in Rucio, a transfer request has a source RSE only while a mover works on it.
func listRequests(req *edge.Request) {
	q, err := readRequestQuery(req)
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadLines(func(v state.View, line func(value any) error) error {
		from, to, err := q.resolveRSEs(v)
		if err != nil || !strings.Contains(q.states, "S") {
			return err
		}
		sources, destinations, names := map[any]bool{}, map[uint32]bool{}, rule.NewNames(v)
		for _, r := range from {
			sources[r.Name] = true
		}
		for _, r := range to {
			destinations[r.ID] = true
		}
		for r, err := range transfer.Leased(v, func(rse uint32) bool { return destinations[rse] }) {
			if err != nil {
				return err
			}
			answer, err := newRequestResponse(v, names, r)
			if err == nil && sources[answer["source_rse"]] {
				err = line(answer)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// nullRequestFields are the JSON fields of a transfer request that only Rucio's transfer daemons fill. Dapple
// always returns null for them.
var nullRequestFields = [...]string{
	"estimated_started_at", "transfertool", "dest_url", "estimated_transferred_at", "submitted_at", "staging_started_at",
	"started_at", "staging_finished_at", "transferred_at", "estimated_at", "requested_at", "external_id", "submitter_id", "last_processed_by",
	"external_host", "last_processed_at",
}

// newRequestResponse returns the fields of a transfer request for a JSON response of the API.
func newRequestResponse(v state.View, names *rule.Names, r *transfer.Request) (map[string]any, error) {
	answer, err := describeRequest(v, names, r)
	if err != nil {
		return nil, err
	}
	file, err := did.MustLoad(v, r.File)
	if err != nil {
		return nil, err
	}
	wanted, err := rule.MustLoad(v, rule.AskerOf(r, file))
	if err != nil {
		return nil, err
	}
	listed, err := names.List(wanted)
	if err != nil {
		return nil, err
	}
	answer["state"], answer["updated_at"] = "QUEUED", answer["created_at"]
	answer["rule_id"], answer["account"], answer["priority"] = listed.IDString(), listed.Account, r.Priority
	answer["bytes"], answer["adler32"], answer["md5"] = file.Bytes, rucio.TextOrNil(file.Adler32), rucio.TextOrNil(file.MD5)
	leased, err := r.HasMover(v)
	if err != nil {
		return nil, err
	}
	if leased {
		answer["state"] = "SUBMITTED"
		source, err := r.Nearest(v, file)
		if err != nil {
			return nil, err
		}
		if err := setSourceFields(v, answer, source); err != nil {
			return nil, err
		}
	}
	answer["attributes"], err = requestAttributes(v, names, r, file, wanted)
	return answer, err
}

// describeRequest returns the response fields that are the same for a current transfer request and for a finished
// transfer attempt.
func describeRequest(v state.View, names *rule.Names, r *transfer.Request) (map[string]any, error) {
	scope, err := names.Scope(r.File.Scope)
	if err != nil {
		return nil, err
	}
	element, err := rse.SharedByID(v, r.RSE)
	if err != nil {
		return nil, err
	}
	answer := map[string]any{
		"id": r.ID(), "previous_attempt_id": rucio.TextOrNil(r.PreviousID()), "request_type": "TRANSFER",
		"scope": scope, "name": r.File.Name, "did_type": "FILE", "dest_rse": element.Name, "dest_rse_id": element.UUIDString(),
		"source_rse": nil, "source_rse_id": nil, "activity": r.Activity, "retry_count": r.Attempts, "err_msg": rucio.TextOrNil(r.Error),
		"created_at": rucio.FormatTime(r.Created),
	}
	for _, key := range nullRequestFields {
		answer[key] = nil
	}
	if element.Staging {
		answer["request_type"] = "STAGEIN"
	}
	return answer, nil
}

// setSourceFields sets the source RSE in a response, unless source is 0.
func setSourceFields(v state.View, answer map[string]any, source uint32) error {
	if source == 0 {
		return nil
	}
	element, err := rse.SharedByID(v, source)
	if err == nil {
		answer["source_rse"], answer["source_rse_id"] = element.Name, element.UUIDString()
	}
	return err
}

// requestAttributes returns the field "attributes" of a request, which comes from its rule and file.
func requestAttributes(v state.View, names *rule.Names, r *transfer.Request, file *did.DID, wanted *rule.Rule) (map[string]any, error) {
	attributes := map[string]any{
		"activity": r.Activity, "source_replica_expression": rucio.TextOrNil(r.SourceExpression), "lifetime": nil, "ds_scope": nil, "ds_name": nil,
		"bytes": file.Bytes, "md5": rucio.TextOrNil(file.MD5), "adler32": rucio.TextOrNil(file.Adler32), "priority": r.Priority, "allow_tape_source": true,
	}
	if wanted.Expires != 0 {
		attributes["lifetime"] = (wanted.Expires - wanted.Created) / 1_000_000
	}
	dataset := wanted.DID
	if wanted.Type == command.TypeContainer {
		datasets, err := did.FirstParents(v, r.File, file, kv.Ref{}, 1)
		if err != nil || len(datasets) == 0 {
			return attributes, err
		}
		dataset = datasets[0]
	}
	if wanted.Type != command.TypeFile {
		scope, err := names.Scope(dataset.Scope)
		if err != nil {
			return nil, err
		}
		attributes["ds_scope"], attributes["ds_name"] = scope, dataset.Name
	}
	return attributes, nil
}
