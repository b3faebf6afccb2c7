package dumps

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// typeReplicas is the content type of a dump of replicas.
const typeReplicas = "text/tab-separated-values"

// flushFiles is the maximum number of files that a dump reads between two flushes. The client and proxies then
// see that the response is alive, even if the RSE has few of the files.
const flushFiles = 100_000

// Routes returns the HTTP routes that export all files or replicas of the catalogue.
func Routes() []edge.Route {
	return []edge.Route{
		edge.Get("/dumps/files", dumpFiles).Long(),
		edge.Get("/dumps/replicas", dumpReplicas).Long(),
	}
}

func dumpFiles(req *edge.Request) {
	if err := req.May(account.ActionOperate, dumpActionText); err != nil {
		req.Fail(err)
		return
	}
	streamDump(req, edge.TypeLines, false, sendFiles)
}

func dumpReplicas(req *edge.Request) {
	expression := req.Query("rse_expression")
	if !mayDumpReplicas(req, expression) {
		return
	}
	// End each page well within the query timeout, which is about how long clients wait for a response to start.
	pageTime := req.Limits().Query / 4
	streamDump(req, typeReplicas, true, func(v state.View, st *edge.Stream) error { return sendReplicas(v, st, expression, pageTime) })
}

// dumpActionText names the action in the error "Account X can not ...". Dumps need a permission, because each reads
// the whole catalogue.
const dumpActionText = "dump the catalogue"

// mayDumpReplicas refuses the request unless the account is an admin, or a mover for every RSE that the expression
// selects. Movers need the dump of replicas to verify stored files and to compare a storage with the catalogue.
func mayDumpReplicas(req *edge.Request, expression string) bool {
	refused := req.May(account.ActionOperate, dumpActionText)
	if refused == nil {
		return true
	}
	v, ok := req.View()
	if !ok {
		return false
	}
	defer v.Close()
	if _, limited, err := rse.OfMover(v, req.Issuer(), dumpActionText, expression); err != nil || limited {
		req.Fail(cmp.Or(err, refused))
		return false
	}
	return true
}

// streamDump responds with the dump that send writes from one consistent view of the catalogue, without a time
// limit. If hasPages is set, the client may ask for a single page of the dump.
func streamDump(req *edge.Request, contentType string, hasPages bool, send func(v state.View, st *edge.Stream) error) {
	if _, ok := req.Negotiate(contentType); !ok {
		return
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	v.Untimed()
	var (
		from   state.View = v
		gather *edge.PageFilter
	)
	if hasPages {
		var err error
		if from, gather, err = req.Paged(v); err != nil {
			req.Fail(err)
			return
		}
	}
	st := req.StreamQuery(contentType, v, gather)
	st.Finish(send(from, st))
}
