package shadow

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// maxKinds is the maximum number of distinct differences that a Report counts.
const maxKinds = 1000

// Difference is one way in which Dapple's responses differ from Rucio's, with how often it was found.
type Difference struct {
	// Route is the request's method and path pattern, in which placeholders in braces stand for the variable
	// parts.
	Route string `json:"route"`
	// What names the difference between the two servers' responses: their two HTTP statuses, "text" if bodies that
	// are not JSON differ, or the path of a differing JSON value.
	What string `json:"what"`
	// Known explains an intended difference. It is "" for an unexpected one.
	Known string `json:"known,omitempty"`
	Count int64  `json:"count"`
	// Example is the URL path of the first request that showed this difference.
	Example string `json:"example"`
}

// Summary holds the findings so far.
type Summary struct {
	// Requests counts the requests by outcome.
	Requests map[Outcome]int64 `json:"requests"`
	// Differences lists each kind of difference: unexpected ones first, then by descending frequency.
	Differences []Difference `json:"differences"`
}

// kindKey identifies a kind of difference.
type kindKey struct {
	route string
	finding
}

// Report counts the differences. It is safe for concurrent use.
type Report struct {
	logger *slog.Logger
	file   io.Writer // receives a JSON line per unexpected difference; may be nil

	mu       sync.Mutex
	requests map[Outcome]int64
	kinds    map[kindKey]*Difference
	// silent is set after a write to the file has failed, so that the failure is logged only once.
	silent bool
}

func newReport(logger *slog.Logger, file io.Writer) *Report {
	return &Report{logger: logger, file: file, requests: map[Outcome]int64{}, kinds: map[kindKey]*Difference{}}
}

// Summary returns the counts and differences so far.
func (r *Report) Summary() Summary {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := Summary{Requests: maps.Clone(r.requests), Differences: []Difference{}}
	for _, kind := range r.kinds {
		s.Differences = append(s.Differences, *kind)
	}
	slices.SortFunc(s.Differences, func(a, b Difference) int {
		if (a.Known == "") != (b.Known == "") {
			return cmp.Compare(a.Known, b.Known)
		}
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Route, b.Route), cmp.Compare(a.What, b.What))
	})
	return s
}

func (r *Report) countOutcome(outcome Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests[outcome]++
}

// countUnanswered counts a request that Dapple did not respond to. If the request is a write, it also logs a
// warning, because Dapple may now lack a change that Rucio has.
func (r *Report) countUnanswered(e *exchange, err error) {
	r.countOutcome(Unanswered)
	if e.kind == write {
		r.logger.Warn("a write is missing in Dapple, which did not answer", "route", e.formatRoute(), "path", e.path, "error", err)
	}
}

// addResult counts a compared request and its differences.
func (r *Report) addResult(e *exchange, got *reply, found findings) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case len(found) == 0:
		r.requests[Same]++
		return
	case found.anyUnknown():
		r.requests[Different]++
		r.writeDifference(e, got, found)
	default:
		r.requests[Known]++
	}
	for _, f := range found {
		r.addKind(e, f)
	}
}

func (r *Report) addKind(e *exchange, f finding) {
	key := kindKey{e.formatRoute(), f}
	if kind := r.kinds[key]; kind != nil {
		kind.Count++
		return
	}
	if len(r.kinds) >= maxKinds {
		return
	}
	r.kinds[key] = &Difference{Route: key.route, What: f.What, Known: f.Known, Count: 1, Example: e.path}
	if f.Known == "" {
		r.logger.Warn("answers differ", "route", key.route, "what", f.What, "path", e.path)
	} else {
		r.logger.Info("answers differ as they are known to", "route", key.route, "what", f.What, "why", f.Known)
	}
}

// formatRoute returns the request's method and route pattern.
func (e *exchange) formatRoute() string { return e.method + " " + e.route.path }

// record is one JSON line in the log of the requests to which Dapple and Rucio responded differently.
type record struct {
	Time    time.Time      `json:"time"`
	Method  string         `json:"method"`
	Path    string         `json:"path"`
	Query   string         `json:"query,omitempty"`
	Route   string         `json:"route"`
	What    []string       `json:"what"`
	Request string         `json:"request,omitempty"`
	Rucio   recordedAnswer `json:"rucio"`
	Dapple  recordedAnswer `json:"dapple"`
}

type recordedAnswer struct {
	Status    int    `json:"status"`
	Exception string `json:"exception,omitempty"`
	Body      string `json:"body,omitempty"`
}

// maxRecorded bounds each body in the file of differences.
const maxRecorded = 256 << 10

// writeDifference adds a line to the file of differences. It omits headers, and the query and bodies of a
// login, because they have passwords and tokens.
func (r *Report) writeDifference(e *exchange, got *reply, found findings) {
	if r.file == nil {
		return
	}
	line := record{
		Time: e.at, Method: e.method, Path: e.path, Route: e.route.path,
		Rucio: e.rucio.toRecordedAnswer(), Dapple: got.toRecordedAnswer(),
	}
	if e.kind == login {
		line.Rucio.Body, line.Dapple.Body = "", ""
	} else {
		line.Query, line.Request = e.query, hidePasswords(truncateBody(e.sent))
	}
	for _, f := range found {
		line.What = append(line.What, f.What)
	}
	text, err := json.Marshal(line)
	if err == nil {
		_, err = r.file.Write(append(text, '\n'))
	}
	if err != nil && !r.silent {
		r.silent = true
		r.logger.Error("the file of differences cannot be written", "error", err)
	}
}

func (a *reply) toRecordedAnswer() recordedAnswer {
	return recordedAnswer{Status: a.status, Exception: a.header.Get(headerException), Body: truncateBody(a.body)}
}

func truncateBody(body []byte) string {
	if len(body) > maxRecorded {
		return fmt.Sprintf("%s... (%d bytes)", body[:maxRecorded], len(body))
	}
	return string(body)
}

// hidePasswords returns a placeholder instead of an HTTP body that contains the word "password", so that no
// password is logged. It returns any other body unchanged.
func hidePasswords(body string) string {
	if strings.Contains(strings.ToLower(body), "password") {
		return "(left out, it has a password)"
	}
	return body
}
