package replicas

import (
	"errors"
	"iter"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// listSuspicious lists the replicas that were declared suspicious more than nattempts times.
func listSuspicious(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeJSON); !ok {
		return
	}
	filter, err := readSuspiciousFilter(req)
	if err != nil {
		req.Fail(err)
		return
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	if filter.YoungerThan == 0 {
		const tenDays = 10 * 24 * 3600 * 1_000_000
		_, now, err := kv.Clock(v)
		if err != nil {
			req.Fail(err)
			return
		}
		filter.YoungerThan = now - tenDays
	}
	// Split pages by result item, not by store key: a replica is listed only after all the stored reports that
	// declare it suspicious have been counted.
	req.PageByItem()
	paged, gather, err := req.Paged(v)
	if err != nil {
		req.Fail(err)
		return
	}
	st := req.StreamQuery(edge.TypeJSON, v, gather)
	err = sendSuspicious(st, query.SuspiciousReplicas(paged, filter))
	if err == nil || errors.Is(err, edge.ErrPageFull) {
		err = errors.Join(err, st.Put(append(st.Open(), "[]"[min(st.Lines(), 1):]...)))
	}
	st.Finish(err)
}

func readSuspiciousFilter(req *edge.Request) (filter query.SuspiciousFilter, err error) {
	filter.Expression = req.Query("rse_expression")
	if filter.YoungerThan, err = req.QueryTime("younger_than"); err != nil {
		return filter, err
	}
	filter.Attempts, err = req.QueryCount("nattempts", 0)
	return filter, err
}

// sendSuspicious sends replicas as the items of a JSON array. The caller closes the array.
func sendSuspicious(st *edge.Stream, replicas iter.Seq2[query.Suspicious, error]) error {
	for r, err := range replicas {
		if err != nil {
			return err
		}
		b := append(st.Open(), "[,"[min(st.Lines(), 1)])
		name := len(b)
		b = rucio.AppendReplicaName(b, r.Scope, r.Name, r.RSE)
		id := b[name:]
		b = strconv.AppendInt(append(b, `, "cnt": `...), int64(r.Count), 10)
		b = rucio.AppendJSONTime(append(b, `, "created_at": `...), r.Created)
		if err := st.Item(id, append(b, '}')); err != nil {
			return err
		}
	}
	return nil
}
