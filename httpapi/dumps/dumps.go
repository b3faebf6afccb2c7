package dumps

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// typeReplicas is the content type of a dump of replicas.
const typeReplicas = "text/tab-separated-values"

// headerPartial marks the dump of an application, so that no client concludes that the catalogue holds nothing else.
const headerPartial = "X-Dapple-Partial"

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
	onlyScopes, err := mayDumpFiles(req)
	if err != nil {
		req.Fail(err)
		return
	}
	if onlyScopes != nil {
		req.Header(headerPartial, "true")
	}
	streamDump(req, edge.TypeLines, false, func(v state.View, st *edge.Stream) error { return sendFiles(v, st, onlyScopes) })
}

// mayDumpAll refuses the request unless the account is an admin or a reader.
func mayDumpAll(req *edge.Request) error {
	if reader, err := req.IsReader(); err != nil || reader {
		return err
	}
	return req.May(account.ActionOperate, dumpActionText)
}

// mayDumpFiles is like mayDumpAll, but also lets an application at any RSE dump its own scopes, which are then in
// onlyScopes. Otherwise that is nil.
func mayDumpFiles(req *edge.Request) (onlyScopes []string, err error) {
	refused := mayDumpAll(req)
	if command.CodeOf(refused) != command.CodeAccessDenied {
		return nil, refused
	}
	return req.ReadLocal(func(v kv.View) ([]string, error) {
		for element, err := range rse.AllShared(v) {
			if err != nil {
				return nil, err
			}
			if application, err := element.HasApplication(v, req.Issuer()); err != nil {
				return nil, err
			} else if application {
				owned, err := account.Scopes(v, req.Issuer())
				return append([]string{}, owned...), err
			}
		}
		return nil, refused
	})
}

func dumpReplicas(req *edge.Request) {
	expression, path := req.Query("rse_expression"), req.Query("path")
	onlyScopes, ok := mayDumpReplicas(req, expression)
	if !ok {
		return
	}
	if onlyScopes != nil {
		req.Header(headerPartial, "true")
	}
	// End each page well within the query timeout, which is about how long clients wait for a response to start.
	pageTime := req.Limits().Query / 4
	streamDump(req, typeReplicas, true, func(v state.View, st *edge.Stream) error {
		return sendReplicas(v, st, expression, path, onlyScopes, pageTime)
	})
}

// dumpActionText names the action in the error "Account X can not ...". Dumps need a permission, because each reads
// the whole catalogue.
const dumpActionText = "dump the catalogue"

// mayDumpReplicas refuses the request unless the account is an admin, a reader, or a mover for every RSE that the
// expression selects. Movers need the dump of replicas to verify stored files and to compare a storage with the catalogue.
// An application at all those RSEs may dump its own scopes, which are then in onlyScopes. Otherwise that is nil.
func mayDumpReplicas(req *edge.Request, expression string) (onlyScopes map[string]bool, ok bool) {
	refused := mayDumpAll(req)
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
				"selects only its RSEs, but it is not an application at %s. ", refusal.Error(), element.Name)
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
