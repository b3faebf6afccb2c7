package rules

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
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

// getPastRequest serves GET /requests/history/<scope>/<name>/<rse> with the last attempt to make that copy.
func getPastRequest(req *edge.Request) {
	scope, name := req.DID()
	element := req.Param("rse")
	req.ReadJSON(func(v state.View) (any, error) {
		at, err := rse.Get(v, element)
		if err != nil {
			return nil, err
		}
		none := noRequest(scope, name, element)
		// Look up only the scope, not the file, because the history may outlive the file.
		id, found, err := account.FindScopeID(v, scope)
		if err != nil || !found {
			return nil, cmp.Or(err, none)
		}
		t, err := transfer.LastTry(v, kv.Ref{Scope: id, Name: name}, at.ID)
		if err != nil || t == nil {
			return nil, cmp.Or(err, none)
		}
		return newAttemptResponse(v, rule.NewNames(v), t)
	})
}

// defaultPastRequests is the number of requests that Rucio lists if no limit is given.
const defaultPastRequests = 100

// listPastRequests serves GET /requests/history/list. For each destination, it lists the failed attempts and
// then the successful ones, the latest first. With the parameter latest, it merges all of them by time.
func listPastRequests(req *edge.Request) {
	q, err := readRequestQuery(req)
	if err != nil {
		req.Fail(err)
		return
	}
	skip, err := req.QueryCount("offset", 0)
	if err != nil {
		req.Fail(err)
		return
	}
	limit, err := req.QueryCount("limit", defaultPastRequests)
	if err != nil {
		req.Fail(err)
		return
	}
	latest, err := req.QueryBool("latest")
	if err != nil {
		req.Fail(err)
		return
	}
	if latest {
		// The list merges the attempts of several RSEs by time, so a page cannot resume at a key of the store.
		// Each page reads the list from its start instead.
		req.PageByItem()
	}
	req.ReadLines(func(v state.View, line func(value any) error) error {
		from, to, err := q.resolveRSEs(v)
		if latest && q.source == "*" && q.destination == "*" && command.CodeOf(err) == command.CodeInvalidRSEExpression {
			return nil // the RSE expression "*" is invalid only if the catalogue has no RSEs, so return an empty list
		}
		if err != nil {
			return err
		}
		h := attemptList{v: v, names: rule.NewNames(v), from: map[uint32]bool{}, line: line, skip: skip, left: limit, all: limit == 0}
		for _, source := range from {
			h.from[source.ID] = true
		}
		if latest {
			h.from[0] = q.source == "*"
			return h.writeLatest(to, q.states, min(cmp.Or(limit, maxLatest), maxLatest))
		}
		for _, destination := range to {
			for _, done := range [...]bool{false, true} {
				if !strings.Contains(q.states, stateOfTry(done)[:1]) {
					continue
				}
				if err := h.writeAttempts(destination.ID, done); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// attemptList writes one page of the transfer attempts from some source RSEs.
type attemptList struct {
	v     state.View
	names *rule.Names
	from  map[uint32]bool
	line  func(value any) error
	// skip and left are the numbers of attempts still to skip and to write. If all is set, left is ignored.
	skip, left int
	all        bool
}

func (h *attemptList) writeAttempts(destination uint32, done bool) error {
	for t, err := range transfer.Tries(h.v, destination, done) {
		switch {
		case err != nil:
			return err
		case !h.from[t.Source]:
			continue
		case h.skip > 0:
			h.skip--
			continue
		case h.left == 0 && !h.all:
			return nil
		}
		h.left--
		if err := h.writeTry(t); err != nil {
			return err
		}
	}
	return nil
}

func (h *attemptList) writeTry(t *transfer.Try) error {
	answer, err := newAttemptResponse(h.v, h.names, t)
	if err != nil {
		return err
	}
	return h.line(answer)
}

// maxLatest is the maximum number of transfer attempts in a history listing that is sorted by time across RSEs.
// Such a listing is merged in memory.
const maxLatest = 1000

// writeLatest writes up to limit attempts to any of the destinations, the latest first.
func (h *attemptList) writeLatest(to []*rse.RSE, states string, limit int) error {
	var latest []*transfer.Try
	for _, destination := range to {
		for _, done := range [...]bool{false, true} {
			if !strings.Contains(states, stateOfTry(done)[:1]) {
				continue
			}
			for t, err := range transfer.Tries(h.v, destination.ID, done) {
				if err != nil {
					return err
				}
				if len(latest) == limit && t.Ended <= latest[limit-1].Ended {
					break // the list is full, and this RSE's remaining attempts are older than all in it
				}
				if !h.from[t.Source] {
					continue
				}
				at, _ := slices.BinarySearchFunc(latest, t, func(a, b *transfer.Try) int { return cmp.Compare(b.Ended, a.Ended) })
				latest = slices.Insert(latest, at, t)
				latest = latest[:min(len(latest), limit)]
			}
		}
	}
	for _, t := range latest {
		if err := h.writeTry(t); err != nil {
			return err
		}
	}
	return nil
}

func stateOfTry(done bool) string {
	if done {
		return "DONE"
	}
	return "FAILED"
}

// newAttemptResponse returns a finished transfer attempt in the API's JSON form. Its priority is null, as in
// Rucio's history of transfers.
func newAttemptResponse(v state.View, names *rule.Names, t *transfer.Try) (map[string]any, error) {
	answer, err := describeRequest(v, names, &t.Request)
	if err != nil {
		return nil, err
	}
	if err := setSourceFields(v, answer, t.Source); err != nil {
		return nil, err
	}
	answer["state"], answer["bytes"], answer["updated_at"] = stateOfTry(t.Done), t.Bytes, rucio.FormatTime(t.Ended)
	answer["priority"], answer["attributes"], answer["rule_id"], answer["account"] = nil, nil, nil, nil
	answer["adler32"], answer["md5"] = nil, nil
	if !t.Done {
		answer["cause"] = t.Cause.String()
	}
	if t.Account != 0 {
		answer["rule_id"] = hex.EncodeToString(t.RuleID[:])
		if answer["account"], err = names.Account(t.Account); err != nil {
			return nil, err
		}
	}
	file, found, err := did.Load(v, t.File)
	if found && file.Type == command.TypeFile {
		answer["adler32"], answer["md5"] = rucio.TextOrNil(file.Adler32), rucio.TextOrNil(file.MD5)
	}
	return answer, err
}
