package server

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/rs/cors"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// preflightAge is the number of seconds for which a browser may cache the response to a CORS preflight request.
const preflightAge = 600

// exposedHeaders are the response headers that a page from another origin may read, besides those that browsers always expose.
var exposedHeaders = [...]string{
	rucio.HeaderToken, rucio.HeaderExpires, rucio.HeaderAccount, rucio.HeaderAccounts,
	edge.HeaderClass, edge.HeaderMessage, edge.HeaderIndex, edge.HeaderNext, edge.HeaderRepeated, edge.HeaderIgnored, edge.HeaderRequestID,
	headerNode, headerContact, headerLevel, headerFallback, "X-Dapple-Partial", "X-Dapple-Unmatched", "X-Dapple-Warning",
	"Link", "Retry-After", "Allow", "WWW-Authenticate",
}

// newCrossOrigin returns the CORS handler for the allowed origins, or nil if there are none. It fails on an invalid origin.
func newCrossOrigin(origins []string) (*cors.Cors, error) {
	if len(origins) == 0 {
		return nil, nil
	}
	for _, origin := range origins {
		if err := checkOrigin(origin); err != nil {
			return nil, err
		}
	}
	return cors.New(cors.Options{
		AllowedOrigins: origins,
		AllowedMethods: []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodOptions},
		AllowedHeaders: []string{"*"},
		ExposedHeaders: exposedHeaders[:],
		// With the origin *, browsers must not send cookies or client certificates.
		AllowCredentials:     !slices.Contains(origins, "*"),
		OptionsSuccessStatus: http.StatusOK,
		MaxAge:               preflightAge,
	}), nil
}

// checkOrigin refuses a malformed origin, and a wildcard other than "*" alone or "*." before a domain. Every origin but "*"
// may send credentials, so https://* would admit every site, and https://a* would admit a.evil.net.
func checkOrigin(origin string) error {
	plain := strings.Replace(origin, "://*.", "://x.", 1)
	u, err := url.Parse(plain)
	switch {
	case origin == "*":
		return nil
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.Scheme+"://"+u.Host != plain || strings.Contains(plain, "*"),
		plain != origin && strings.Trim(strings.TrimPrefix(u.Hostname(), "x"), ".") == "":
		return fmt.Errorf(
			"CORS origin %q is not scheme://host[:port] or scheme://*.domain[:port], with http or https as scheme, or * alone", origin)
	}
	return nil
}

// allowOrigin adds the CORS headers to a response. If the request is a preflight, it sends the response and returns true.
func (s *Server) allowOrigin(req *edge.Request) (preflight bool) {
	s.crossOrigin.HandlerFunc(req.Writer, req.Request)
	preflight = req.Request.Method == http.MethodOptions && req.GetHeader("Access-Control-Request-Method") != ""
	if preflight {
		req.Writer.WriteHeaderNow()
	}
	return preflight
}
