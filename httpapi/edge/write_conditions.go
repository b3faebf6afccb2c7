package edge

import (
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// A write that ignored dry_run or if_version would do what its client wanted to prevent. So every route refuses both,
// in its query and in its body, unless its row in the route table says that it honours them.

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

// RefuseQueryConditions refuses a write whose query has a dry_run or an if_version that its route would ignore.
func (req *Request) RefuseQueryConditions() error {
	if !req.writes() {
		return nil
	}
	if req.queryValues(rucio.KeyIfVersion) != nil {
		return refuseCondition(rucio.KeyIfVersion)
	}
	values := req.queryValues(rucio.KeyDryRun)
	if !slices.ContainsFunc(values, rucio.AsksForDryRun) || req.Route.dryRun && rucio.AsksForDryRun(values[0]) {
		return nil
	}
	return refuseCondition(rucio.KeyDryRun)
}

// refuseBodyConditions refuses a write whose body has a dry_run or an if_version that its route would ignore.
func (req *Request) refuseBodyConditions(body []byte) error {
	if !req.writes() || req.Route.keysAreData {
		return nil
	}
	return refuseCondition(rucio.FindCondition(body, req.Route.versionPlace))
}

// refuseUnreadConditions is refuseBodyConditions for a route that needs no body, and has not read the one that it got.
func (req *Request) refuseUnreadConditions() error {
	if req.bodyEnded || req.Request.ContentLength == 0 {
		return nil
	}
	body, err := req.receiveBody(req.Limits().Body)
	if err != nil {
		return err
	}
	return req.refuseBodyConditions(body)
}

// refuseCondition returns the refusal of a key that a route cannot honour, or nil for "".
func refuseCondition(key string) error {
	switch key {
	case rucio.KeyDryRun:
		return command.Errorf(command.CodeInvalidBody, "this request cannot honour 'dry_run', so it has changed nothing. "+
			"To see what it would change, read the items first. To make the change, send it without 'dry_run'. "+
			"Only POST /import?dry_run=true is a dry run")
	case rucio.KeyIfVersion:
		return command.Errorf(command.CodeInvalidValue, "this request cannot honour 'if_version' at that place, so it has changed nothing. "+
			"Only replicas have versions: put 'if_version' into an item of 'files' in PUT or DELETE /replicas, "+
			`or in POST /replicas with "replace": true. To write without a condition, leave it out`)
	}
	return nil
}
