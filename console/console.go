package console

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/console/load"
	"github.com/dapple-catalogue/dapple/internal/limits/slots"
)

// Root is the path prefix of the console.
const Root = "/ui/"

// Config holds the dependencies and settings of the console.
type Config struct {
	// API serves the requests from which pages are built.
	API http.Handler
	// Node and Version are shown at the foot of each page.
	Node, Version string
	// Metrics gathers all metrics of /metrics. Load gathers the subset from which charts are drawn.
	Metrics, Load prometheus.Gatherer
	// FollowerLag returns how many entries the slowest follower has yet to apply, 0 unless this node leads.
	FollowerLag func(context.Context) uint64
	// Issuers are the names of the OpenID Connect issuers at which users can log in.
	Issuers []string
	// LongReads is the value of --max-long-reads, which also bounds the pages in progress. 0 is its default.
	LongReads int
}

// Console serves all paths below Root.
type Console struct {
	Config
	http.Handler
	pages  templates
	assets *assets
	load   load.History
	slots  *slots.Slots // limits the pages in progress
	// searches lets one search of an account run at a time. Each makes many short requests, which no limit of the API bounds.
	searches *slots.Slots
}

// New returns a console. An error indicates a bug, such as an invalid template.
func New(cfg Config) (*Console, error) {
	c := &Console{Config: cfg, slots: newPageSlots(cfg.LongReads), searches: slots.New(1, 0)}
	var err error
	if c.assets, err = newAssets(); err == nil {
		c.pages, err = parseTemplates(c.assets)
	}
	if err != nil {
		return nil, fmt.Errorf("console: %w", err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET "+Root+"static/{file}", c.assets)
	mux.HandleFunc("GET "+Root+"login", c.publicHandler(showLogin))
	mux.HandleFunc("POST "+Root+"login", c.publicHandler(logIn))
	mux.HandleFunc("GET "+Root+"login/issuer", c.publicHandler(logInAtIssuer))
	mux.HandleFunc("POST "+Root+"logout", c.publicHandler(logOut))
	for path, show := range map[string]handler{
		"{$}":                         showOverview,
		"samples":                     sendSamples,
		"backup":                      sendBackup,
		"search":                      showSearch,
		"unread":                      showUnread,
		"reports":                     showReports,
		"rses":                        showRSEs,
		"rses/{rse}":                  showRSE,
		"dids":                        showDIDs,
		"dids/{scope}/{name...}":      showDID,
		"timelines/{scope}/{name...}": showTimeline,
		"locations/{scope}/{name...}": showLocations,
		"rules":                       showRules,
		"rules/{rule}":                showRule,
		"accounts":                    showAccounts,
		"accounts/{account}":          showAccount,
		"subscriptions":               showSubscriptions,
		"settings":                    showSettings,
		"bad":                         showBadReplicas,
		"trash":                       showTrash,
		"requests":                    showRequests,
		"copies":                      showCopies,
		"suggest/dids":                suggestDIDs,
		"changes":                     showChanges,
		"changes/next":                showNextChanges,
		"actions/{action}":            showAction,
	} {
		mux.HandleFunc("GET "+Root+path, c.loggedInHandler(show))
	}
	mux.HandleFunc("POST "+Root+"actions/{action}", c.loggedInHandler(doAction))
	mux.HandleFunc(Root, c.loggedInHandler(func(*page) error { return errNoPage }))
	protection := http.NewCrossOriginProtection()
	protection.SetDenyHandler(http.HandlerFunc(refuseOrigin))
	c.Handler = protection.Handler(withSecurityLimits(mux))
	return c, nil
}

// refuseOrigin responds with 403 to a cross-site form. If a proxy does not forward the browser's Host
// header, the console's own forms look cross-site too.
func refuseOrigin(w http.ResponseWriter, r *http.Request) {
	http.Error(w, fmt.Sprintf("Nothing was done: the form comes from %q, and this request is for %q.\n"+
		"If both are the same site, the proxy before this node must pass on the browser's Host header, in nginx with \"proxy_set_header Host $http_host\".",
		r.Header.Get("Origin"), r.Host), http.StatusForbidden)
}

// pageTimeout bounds what a browser may take to send a form and to read a page.
const pageTimeout = 30 * time.Second

// maxForm bounds the size of a form in bytes.
const maxForm = 1 << 20

// withSecurityLimits sets timeouts, size limits and security headers for every request. The headers let
// browsers load resources only from this node, and forbid framing the console.
func withSecurityLimits(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, until := http.NewResponseController(w), time.Now().Add(pageTimeout)
		_, _ = conn.SetReadDeadline(until), conn.SetWriteDeadline(until) // not every writer supports deadlines
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "+
			"form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		if size := len(r.URL.RequestURI()); size > maxAddress {
			http.Error(w, fmt.Sprintf("The address has %d bytes, and the limit is %d.", size, maxAddress), http.StatusBadRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}
