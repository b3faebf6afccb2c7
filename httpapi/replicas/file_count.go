package replicas

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// wantsCount reports whether GET /files/<scope> asks for a count. It refuses the parameters that would have no effect.
func wantsCount(req *edge.Request) (bool, error) {
	count, err := req.QueryBool("count")
	if err != nil {
		return false, err
	}
	if !count {
		if _, given := req.GetQuery("group_by"); given {
			return false, command.Errorf(command.CodeInvalidValue, "'group_by' needs count=true")
		}
		return false, nil
	}
	for _, key := range [...]string{"sort", "with", "delimiter", "page_size", "page_time", "limit", "after"} {
		if _, given := req.GetQuery(key); given {
			return false, command.Errorf(command.CodeInvalidValue, "'count' cannot be combined with '%s', which applies only to a list", key)
		}
	}
	return true, nil
}

// writeFileCounts writes one line for all files of a query, or one for each value of the key group_by.
func writeFileCounts(req *edge.Request, v kv.View, q *query.FolderQuery, st *edge.Stream) error {
	key, grouped := req.GetQuery("group_by")
	if !grouped {
		total, err := q.Count(v)
		if err != nil {
			return err
		}
		return st.Line(fmt.Appendf(st.Open(), `{"files": %d, "bytes": %d}`, total.Files, total.Bytes))
	}
	groups, err := q.CountBy(v, key)
	if err != nil {
		return err
	}
	for _, group := range groups {
		b := rucio.AppendSpaced(append(st.Open(), `{"value": `...), []byte(group.Value))
		if err := st.Line(fmt.Appendf(b, `, "files": %d, "bytes": %d}`, group.Files, group.Bytes)); err != nil {
			return err
		}
	}
	return nil
}
