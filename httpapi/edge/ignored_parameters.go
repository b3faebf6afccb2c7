package edge

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// HeaderIgnored is the response header that lists the query parameters and keys which a request has ignored. Each
// counts as ignored unless the handler has asked for it, so a new route needs no list of its parameters.
const HeaderIgnored = "X-Dapple-Ignored-Parameters"

// The header has at most maxIgnored names of maxIgnoredName bytes, because proxies refuse long response headers.
const maxIgnored, maxIgnoredName = 16, 40

// IgnoreQuery reports a query parameter as ignored, although the handler has read it.
func (req *Request) IgnoreQuery(key string) { delete(req.usedValues, key) }

// IgnoreKeys reports keys of the body, or of its items, as ignored.
func (req *Request) IgnoreKeys(keys ...string) { req.keys.Ignore(keys...) }

// Keys returns the record of the body's keys. A handler that does not use BodyFields must open the body's objects there.
func (req *Request) Keys() *rucio.KeyRecord { return &req.keys }

// useQuery records that the first value of each of the query parameters takes effect.
func (req *Request) useQuery(keys ...string) {
	for _, key := range keys {
		req.setUsed(key, 1)
	}
}

// setUsed records that the first n values of a query parameter take effect.
func (req *Request) setUsed(key string, n int) {
	if req.usedValues == nil {
		req.usedValues = map[string]int{}
	}
	req.usedValues[key] = max(n, req.usedValues[key])
}

// reportIgnored sets HeaderIgnored for a successful request. It skips logins, whose whole query may be a secret.
func (req *Request) reportIgnored(status int) {
	names := req.keys.Unused()
	if len(req.query)+len(names) == 0 || status >= http.StatusBadRequest || req.firstSegment() == "auth" && !req.writes() {
		return
	}
	if names != nil {
		req.Logger().Debug("keys of a body had no effect", "method", req.Request.Method, "route", req.RoutePath(), "keys", listNames(names))
	}
	for key, values := range req.query {
		used := req.usedValues[key]
		if used == 0 || slices.ContainsFunc(values[used:], func(value string) bool { return value != values[0] }) {
			names = append(names, key)
		}
	}
	if names != nil {
		req.SetResponseHeader(HeaderIgnored, listNames(names))
	}
}

// listNames returns names in the form of HeaderIgnored.
func listNames(names []string) string {
	escaped := make([]string, len(names))
	for i, name := range names {
		escaped[i] = url.QueryEscape(name[:min(len(name), maxIgnoredName)])
	}
	slices.Sort(escaped)
	escaped = slices.Compact(escaped)
	return strings.Join(escaped[:min(len(escaped), maxIgnored)], ", ")
}
