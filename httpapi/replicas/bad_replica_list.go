package replicas

import (
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// listBad lists the declarations that replicas are bad or suspicious, or only the PFNs of those replicas.
func listBad(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	filter, pfns, limit, err := readBadFilter(req)
	long := false
	if err == nil && req.Query("long") != "" {
		long, err = req.QueryBool("long")
	}
	if err == nil && req.Query("open") != "" {
		filter.Open, err = req.QueryBool("open")
	}
	if err != nil {
		req.Fail(err)
		return
	}
	if pfns {
		// Removing duplicate PFNs requires reading the list from its start. So each page of the response skips the
		// items of earlier pages, instead of resuming at a key of the store.
		req.PageByItem()
	}
	req.StreamLines(func(v state.View, st *edge.Stream) error {
		row := func(r *query.BadRow) error { return st.Line(append(appendBadRow(st.Open(), r), '}')) }
		if long {
			row = func(r *query.BadRow) error {
				account, err := kv.AccountName(v, r.Account)
				if err != nil {
					return err
				}
				return st.Line(appendLongBadRow(st.Open(), r, account))
			}
		}
		if pfns {
			row = badPFNs(v, filter.RSE, func(pfn string) error { return st.Line(rucio.AppendJSONString(st.Open(), pfn)) })
		}
		count := 0
		for r, err := range query.BadReplicas(v, filter) {
			if err != nil {
				return err
			}
			if err := row(r); err != nil {
				return err
			}
			if count++; count == limit {
				break
			}
		}
		return nil
	})
}

func appendBadRow(b []byte, r *query.BadRow) []byte {
	b = rucio.AppendReplicaName(b, r.Scope, r.Name, r.RSE)
	b = rucio.AppendJSONString(append(b, `, "state": `...), r.State.String())
	if r.Verdict != "" {
		b = rucio.AppendJSONString(append(b, `, "verdict": `...), string(r.Verdict))
	}
	b = rucio.AppendJSONTime(append(b, `, "created_at": `...), r.Created)
	return rucio.AppendJSONTime(append(b, `, "updated_at": `...), r.Updated)
}

// appendLongBadRow appends a declaration that a replica is bad or suspicious as a JSON object. The long form
// includes the declaring account, the reason and the expiry time.
func appendLongBadRow(b []byte, r *query.BadRow, account string) []byte {
	b = rucio.AppendJSONString(append(appendBadRow(b, r), `, "account": `...), account)
	b = rucio.AppendJSONStringOrNull(append(b, `, "reason": `...), r.Reason)
	b = rucio.AppendJSONTime(append(b, `, "expires_at": `...), r.Expires)
	return append(b, '}')
}

const badStates = "BAD, DELETED, LOST, RECOVERED, SUSPICIOUS and TEMPORARY_UNAVAILABLE, or their first letters"

// readBadFilter parses the query parameters of a request to list bad or suspicious replicas. pfns is true if the
// client wants only the PFNs of those replicas.
func readBadFilter(req *edge.Request) (filter query.BadFilter, pfns bool, limit int, err error) {
	filter.RSE, filter.Scope, filter.Name = req.Query("rse"), req.Query("scope"), req.Query("name")
	if filter.Name != "" && filter.Scope == "" {
		return filter, false, 0, command.Errorf(command.CodeInvalidValue, "'name' needs 'scope'")
	}
	if text, found := req.GetQuery("state"); found {
		state, known := command.ParseBadState(text)
		if !known {
			return filter, false, 0, command.Errorf(command.CodeInvalidValue,
				"'%.64s' is not a state of a bad replica: the states are %s", text, badStates)
		}
		filter.State = state
	}
	if filter.YoungerThan, err = req.QueryTime("younger_than"); err != nil {
		return filter, false, 0, err
	}
	if filter.OlderThan, err = req.QueryTime("older_than"); err != nil {
		return filter, false, 0, err
	}
	if req.Query("list_pfns") != "" {
		if pfns, err = req.QueryBool("list_pfns"); err != nil {
			return filter, false, 0, err
		}
	}
	limit, err = req.QueryCount("limit", 0)
	return filter, pfns, limit, err
}

// badPFNs returns a callback that takes a declaration that a replica is bad or suspicious, and passes the PFNs of
// its file to show, each PFN only once. It passes the file's first PFN at rse, or all its PFNs if it has none
// there.
func badPFNs(v state.View, rse string, show func(pfn string) error) func(r *query.BadRow) error {
	shown := map[string]bool{}
	once := func(pfn string) error {
		if shown[pfn] {
			return nil
		}
		shown[pfn] = true
		return show(pfn)
	}
	return func(r *query.BadRow) error {
		list, err := query.NewReplicaList(v, query.ReplicaQuery{
			DIDs: []did.FullName{{Scope: r.Scope, Name: r.Name}}, AllStates: true, IgnoreAvailability: true, ResolveArchives: true,
		})
		if err != nil {
			if edge.CodeOf(err) == command.CodeDIDNotFound {
				return nil // the file was deleted, so its bad-replica declarations have no PFNs to list
			}
			return err
		}
		for f, err := range list.Files() {
			if err != nil {
				return err
			}
			for _, p := range bestPFNs(f.PFNs, rse) {
				if err := once(p.PFN); err != nil {
					return err
				}
			}
		}
		return nil
	}
}

// bestPFNs returns the file's first PFN at an RSE, or all PFNs if it has none there.
func bestPFNs(pfns []query.ListedPFN, rse string) []query.ListedPFN {
	at := func(p query.ListedPFN) bool { return rse != "" && p.RSE.Name == rse }
	if i := slices.IndexFunc(pfns, at); i >= 0 {
		return pfns[i : i+1]
	}
	return pfns
}

// summarizeBad responds with the number of declarations that replicas are bad or suspicious, by day, RSE and
// reason.
func summarizeBad(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	from, err := req.QueryTime("from_date")
	if err != nil {
		req.Fail(err)
		return
	}
	to, err := req.QueryTime("to_date")
	if err != nil {
		req.Fail(err)
		return
	}
	req.StreamLines(func(v state.View, st *edge.Stream) error {
		summaries, err := query.SummarizeBad(v, req.Query("rse_expression"), from, to)
		if err != nil {
			return err
		}
		for i := range summaries {
			if err := st.Line(appendBadSummary(st.Open(), &summaries[i])); err != nil {
				return err
			}
		}
		return nil
	})
}

func appendBadSummary(b []byte, summary *query.BadSummary) []byte {
	b = append(b, '{')
	summary.Each(func(state command.BadState, count int) {
		b = rucio.AppendJSONString(b, state.String())
		b = strconv.AppendInt(append(b, ": "...), int64(count), 10)
		b = append(b, ", "...)
	})
	b = rucio.AppendJSONString(append(b, `"rse_id": `...), summary.RSE.UUIDString())
	b = rucio.AppendJSONString(append(b, `, "rse": `...), summary.RSE.Name)
	b = rucio.AppendJSONTime(append(b, `, "created_at": `...), summary.Day)
	b = rucio.AppendJSONStringOrNull(append(b, `, "reason": `...), summary.Reason)
	return append(b, '}')
}
