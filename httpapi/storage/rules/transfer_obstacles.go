package rules

import (
	"errors"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// obstacles explains why no mover picks up waiting copies.
type obstacles struct {
	v      state.View
	names  *rule.Names
	movers *transfer.Obstacles // finds why no mover can make a copy; created on first use
}

// ofRequest returns why no mover can make a requested copy, or "" if a mover is making it or could make it.
func (o *obstacles) ofRequest(r *transfer.Request) (reason string, err error) {
	if leased, err := r.HasMover(o.v); err != nil || leased {
		return "", err
	}
	if o.movers == nil {
		movers, err := transfer.NewObstacles(o.v)
		if errors.Is(err, kv.ErrConfined) { // the folders of movers can name other scopes
			return "", nil
		}
		if err != nil {
			return "", err
		}
		o.movers = movers
	}

	element, err := rse.SharedByID(o.v, r.RSE)
	if err != nil {
		return "", err
	}
	withheld, err := job.AwaitsResumption(o.v, element, r.File)
	if err != nil {
		return "", err
	}
	if withheld {
		return "deletions are paused, and the copy would replace a stored file at " + element.Name, nil
	}

	scope, err := o.names.Scope(r.File.Scope)
	if err != nil {
		return "", err
	}
	file, err := did.MustLoad(o.v, r.File)
	if err != nil {
		return "", err
	}
	route, err := r.Route(o.v, file, &command.Job{Scope: scope, Name: r.File.Name})
	if err != nil {
		return "", err
	}
	return o.movers.Of(route), nil
}

// appendTo appends the field "obstacles" to a rule's analysis, if it has any. It stops searching at the deadline until.
func (o *obstacles) appendTo(b []byte, r *rule.Rule, until time.Time) ([]byte, error) {
	reasons, err := o.ofRule(r, until)
	if err != nil || len(reasons) == 0 {
		return b, err
	}
	b = append(b, `, "obstacles": [`...)
	for i, reason := range reasons {
		b = rucio.AppendJSONString(rucio.AppendComma(b, i), reason)
	}
	return append(b, ']'), nil
}

// maxObstacles limits the reasons that a rule shows, and maxWaiting the copies that are examined: most wait for the same reason.
const maxObstacles, maxWaiting = 5, 200

// ofRule returns the distinct reasons why copies of a rule wait. It stops searching at the deadline until.
func (o *obstacles) ofRule(r *rule.Rule, until time.Time) (reasons []string, err error) {
	waiting := min(r.Replicating, maxWaiting)
	for l, err := range rule.LocksWithin(o.v, r, func() bool { return waiting > 0 && time.Now().Before(until) }) {
		if err != nil {
			return nil, err
		}
		if l.State != command.LockReplicating {
			continue
		}
		waiting--
		request, found, err := transfer.Load(o.v, l.File, l.RSE)
		if err != nil && !errors.Is(err, kv.ErrConfined) { // the rule of another scope may have asked for the copy first
			return nil, err
		}
		if !found {
			continue
		}
		reason, err := o.ofRequest(request)
		if err != nil {
			return nil, err
		}
		if reason != "" && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
		if len(reasons) == maxObstacles {
			break
		}
	}
	return reasons, nil
}
