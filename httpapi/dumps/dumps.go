package dumps

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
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
	onlyScopes, ok := mayDumpReplicas(req, expression)
	if !ok {
		return
	}
	if onlyScopes != nil {
		req.Header("X-Dapple-Partial", "true") // so that no client concludes that the RSE holds nothing else
	}
	// End each page well within the query timeout, which is about how long clients wait for a response to start.
	pageTime := req.Limits().Query / 4
	streamDump(req, typeReplicas, true, func(v state.View, st *edge.Stream) error {
		return sendReplicas(v, st, expression, onlyScopes, pageTime)
	})
}

// dumpActionText names the action in the error "Account X can not ...". Dumps need a permission, because each reads
// the whole catalogue.
const dumpActionText = "dump the catalogue"

// mayDumpReplicas refuses the request unless the account is an admin, or a mover for every RSE that the expression
// selects. Movers need the dump of replicas to verify stored files and to compare a storage with the catalogue.
// An application at all those RSEs may dump its own scopes, which are then in onlyScopes. Otherwise that is nil.
func mayDumpReplicas(req *edge.Request, expression string) (onlyScopes map[string]bool, ok bool) {
	refused := req.May(account.ActionOperate, dumpActionText)
	if refused == nil {
		return nil, true
	}
	v, ok := req.View()
	if !ok {
		return nil, false
	}
	defer v.Close()
	_, limited, err := rse.OfMover(v, req.Issuer(), dumpActionText, expression)
	if limited {
		err = refused
	}
	// A mover takes a file that the dump lacks for a dark one, so it never gets a partial dump.
	if command.CodeOf(err) == command.CodeAccessDenied && rse.AuthorizeMover(v, req.Issuer(), dumpActionText) != nil {
		onlyScopes, err = scopesOfApplication(v, req.Issuer(), expression, err)
	}
	if err != nil {
		req.Fail(err)
	}
	return onlyScopes, err == nil
}

// scopesOfApplication returns the scopes of an account that is an application at all RSEs of an expression. For
// another account, it returns the refusal.
func scopesOfApplication(v state.View, name, expression string, refusal error) (map[string]bool, error) {
	selected, err := rse.ResolveExpression(v, cmp.Or(expression, "*"))
	if err != nil {
		return nil, refusal
	}
	for _, element := range selected {
		if application, err := element.HasApplication(v, name); err != nil {
			return nil, err
		} else if !application {
			return nil, command.Errorf(command.CodeAccessDenied, "%sAn application may dump its own replicas if rse_expression "+
				"selects only its RSEs, but it is no application at %s. ", refusal.Error(), element.Name)
		}
	}
	owned, err := account.Scopes(v, name)
	scopes := map[string]bool{}
	for _, scope := range owned {
		scopes[scope] = true
	}
	return scopes, err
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
