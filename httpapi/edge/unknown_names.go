package edge

import (
	"iter"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// A request that ignored a misspelt filter or option would succeed, and do something else than its client wanted. So a
// route refuses the query parameters, and the keys at the top of a body, that it does not know.

// RouteNames are the names that a route knows.
type RouteNames struct {
	Parameters, Keys Names
	// ReadsBody is set if the route's handler reads a body.
	ReadsBody bool
	// IsList reports whether the route uses all values of a repeated query parameter.
	IsList func(parameter string) bool
}

// Names are the known names in one part of a request.
type Names struct {
	// Advised names take effect, so a refusal may suggest them.
	Advised []string
	// Accepted names are known too, but never suggested. Most of them have an effect only in Rucio.
	Accepted []string
	// Any is set if the handler treats all other names as data, or refuses them itself.
	Any bool
}

// knowsAll reports whether all keys of given are among the listed names. It spares ordinary requests any allocation.
func knowsAll[V any](names *Names, given map[string]V) bool {
	for name := range given {
		if !slices.Contains(names.Advised, name) && !slices.Contains(names.Accepted, name) {
			return false
		}
	}
	return true
}

// RefuseUnknownNames refuses a request with an unknown or repeated query parameter. If the handler reads no body, it
// checks the body too.
func (req *Request) RefuseUnknownNames() error {
	names := req.Route.Names
	if names == nil {
		return nil
	}

	req.parseQuery()
	if !knowsAll(&names.Parameters, req.query) {
		err := req.refuseUnknown("parameter", maps.Keys(req.query), &names.Parameters, &names.Keys, "the body")
		if err != nil {
			return err
		}
	}

	if err := req.refuseRepeated(names); err != nil {
		return err
	}

	if names.ReadsBody || !req.hasBodyToCheck() {
		return nil
	}
	defer req.Ticket().ReleaseBody()
	return req.checkUnreadBody()
}

// refuseRepeated refuses a query parameter with several different values, if the handler would use only the first.
func (req *Request) refuseRepeated(names *RouteNames) error {
	var repeated []string
	for name, values := range req.query {
		differs := slices.ContainsFunc(values[1:], func(value string) bool { return value != values[0] })
		if differs && !rucio.IsPrivateName(name) && !names.IsList(name) {
			repeated = append(repeated, name)
		}
	}
	if repeated == nil {
		return nil
	}

	return req.UnlessUnknownAllowed(command.Errorf(command.CodeInvalidValue,
		"the parameter '%.64s' occurs more than once, but %s %s uses only one value: give it once, with commas if it takes a list",
		slices.Min(repeated), req.Route.Method, req.Route.Path))
}

// hasBodyToCheck reports whether a route that needs no body has got one that is worth reading. Clients without a token
// must not take the memory of large bodies.
func (req *Request) hasBodyToCheck() bool {
	length := req.Request.ContentLength
	if req.Route.Access == AccessPublic {
		return length > 0 && length < firstBuffer
	}
	return length != 0
}

// refuseUnknownKeys refuses a body with an unknown key at its top.
func (req *Request) refuseUnknownKeys(keys iter.Seq[string]) error {
	names := req.Route.Names
	if names == nil {
		return nil
	}
	return req.refuseUnknown("key", keys, &names.Keys, &names.Parameters, "the query")
}

// refuseUnknown returns the refusal of the first of the given names that is not known. elsewhere are the names of the
// request's other part, which otherPart names.
func (req *Request) refuseUnknown(noun string, given iter.Seq[string], known, elsewhere *Names, otherPart string) error {
	if known.Any {
		return nil
	}
	name, found := rucio.FirstUnknown(given, known.Advised, known.Accepted)
	if !found {
		return nil
	}

	advice := rucio.SuggestName(name, known.Advised)
	if slices.Contains(elsewhere.Advised, name) {
		advice = "it belongs in " + otherPart
	}
	return req.UnlessUnknownAllowed(command.Errorf(command.CodeInvalidValue, "unknown %s '%.64s' for %s %s: %s",
		noun, name, req.Route.Method, req.Route.Path, advice))
}

// UnlessUnknownAllowed returns the refusal of an unknown name, or nil if the request may have unknown names. That depends
// on a cluster setting. Only a request with such a name pays for reading it.
func (req *Request) UnlessUnknownAllowed(refusal error) error {
	allowed, err := req.readView(brief, kv.AllowsUnknownParameters)
	if err != nil {
		return err
	}
	if allowed {
		return nil
	}

	req.Logger().Debug("a request has an unknown name", "method", req.Route.Method, "route", req.Route.Path) // the name may be a secret
	return refusal
}
