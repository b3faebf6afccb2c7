package edge

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// A write that ignored dry_run, if_version, keep_copies or If-Match would do what its client wanted to prevent. So every
// route refuses these conditions, also misspelled, unless its row in the route table says that it honours them.

// KeepCopies marks a route that honours the query parameter keep_copies.
func (r Route) KeepCopies() Route { r.keepCopies = true; return r }

// DryRun marks a route that honours the query parameter dry_run.
func (r Route) DryRun() Route { r.dryRun = true; return r }

// IfVersion marks a route that honours if_version at one place in its body.
func (r Route) IfVersion(place rucio.VersionPlace) Route { r.versionPlace = place; return r }

// KeysAreData marks a route whose client chooses the names of the keys in the body.
func (r Route) KeysAreData() Route { r.keysAreData = true; return r }

// writes reports whether the request's route may change something.
func (req *Request) writes() bool {
	return req.Route != nil && !req.OnlyReads() && req.Route.Method != http.MethodOptions
}

// RefuseQueryConditions refuses a write whose query or header has a condition that its route would ignore.
func (req *Request) RefuseQueryConditions() error {
	if !req.writes() {
		return nil
	}
	if req.Request.Header["If-Match"] != nil {
		return command.Errorf(command.CodeInvalidValue, "this request cannot honour the header If-Match, so it has changed nothing. "+versionAdvice)
	}
	dryRuns := req.queryValues(rucio.KeyDryRun) // parses the query
	for key, values := range req.query {
		condition := rucio.ConditionOf(key)
		switch {
		case key == rucio.KeyKeepCopies && req.Route.keepCopies:
		case key == rucio.KeyDryRun && req.Route.dryRun && rucio.AsksForDryRun(dryRuns[0]):
		case slices.ContainsFunc(values, func(value string) bool { return rucio.Restricts(condition, value) }):
			return refuseCondition(key)
		}
	}
	return nil
}

// refuseBodyConditions refuses a write whose body has a condition that its route would ignore.
func (req *Request) refuseBodyConditions(body []byte) error {
	if !req.writes() || req.Route.keysAreData {
		return nil
	}
	return refuseCondition(rucio.FindCondition(body, req.Route.versionPlace))
}

// checkUnreadBody refuses the conditions and unknown keys in a body that the handler does not read. All other keys of
// that body count as ignored.
func (req *Request) checkUnreadBody() error {
	if req.bodyEnded || req.Request.ContentLength == 0 {
		return nil
	}
	body, err := req.receiveBody(req.Limits().Body)
	if err != nil {
		return err
	}
	req.keys.IgnoreUnknown(body, nil)
	if req.writes() && !json.Valid(body) { // no reader will refuse its syntax
		return refuseCondition(rucio.FindConditionInText(body))
	}
	if err := req.refuseBodyConditions(body); err != nil {
		return err
	}
	return req.refuseUnknownKeys(rucio.TopKeys(body))
}

const versionAdvice = "Only replicas have versions: put 'if_version' into an item of 'files' in PUT or DELETE /replicas, " +
	`or in POST /replicas with "replace": true. To write without a condition, leave it out`

// refuseCondition returns the refusal of a key that a route cannot honour, or nil for "".
func refuseCondition(key string) error {
	switch rucio.ConditionOf(key) {
	case rucio.KeyDryRun:
		return command.Errorf(command.CodeInvalidBody, "this request cannot honour '%.64s', so it has changed nothing. "+
			"To see what it would change, read the items first. To make the change, send it without 'dry_run'. "+
			"Only POST /import?dry_run=true is a dry run", key)
	case rucio.KeyIfVersion:
		return command.Errorf(command.CodeInvalidValue, "this request cannot honour '%.64s' at that place, so it has changed nothing. "+versionAdvice, key)
	case rucio.KeyKeepCopies:
		return command.Errorf(command.CodeInvalidValue, "this request cannot honour '%.64s' at that place, so it has changed nothing. "+
			"Only DELETE /replicas?keep_copies=N counts the remaining copies. To write without a condition, leave it out", key)
	}
	return nil
}
