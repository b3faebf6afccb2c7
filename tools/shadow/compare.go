package shadow

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/shadow/jsondiff"
)

// finding is one way in which two responses differ.
type finding struct {
	// What describes the difference between the two responses. It contains no names of DIDs, RSEs or the like, so
	// it has few distinct values.
	What string
	// Known explains an intended difference. It is "" for an unexpected one.
	Known string
}

// findings lists all ways in which two responses differ.
type findings []finding

// anyUnknown reports whether any of the findings is unexpected.
func (f findings) anyUnknown() bool {
	return slices.ContainsFunc(f, func(found finding) bool { return found.Known == "" })
}

// compareResponses returns the differences between Dapple's response to a request and Rucio's.
func (s *Shadow) compareResponses(e *exchange, got *reply) (all findings) {
	for _, what := range s.findDifferences(e, got) {
		all = append(all, finding{what, whyKnown(e, got, what)})
	}
	return all
}

func (s *Shadow) findDifferences(e *exchange, got *reply) []string {
	if got.status != e.rucio.status || e.rucio.exceptionClass() != "" && got.exceptionClass() != e.rucio.exceptionClass() {
		return []string{fmt.Sprintf("Rucio %s, Dapple %s", e.rucio.describeStatus(), got.describeStatus())}
	}
	if got.status >= http.StatusBadRequest || e.kind == login || e.method == http.MethodHead || e.method == http.MethodOptions {
		return nil
	}
	rucio, theirs := e.rucio.decodeBody()
	dapple, ours := got.decodeBody()
	if !theirs || !ours {
		if theirs != ours || !slices.Equal(sortedLines(e.rucio.body), sortedLines(got.body)) {
			return []string{"text"}
		}
		return nil
	}
	var places []string
	rucio, dapple, dropped := dropExpired(rucio, dapple)
	if dropped {
		places = append(places, expiredItem)
	}
	s.ids.learnPairs(rucio, dapple)
	if alignShared(rucio, dapple) {
		places = append(places, sharedPFN)
	}
	for _, difference := range (jsondiff.Rules{}).Compare(maskTimesAndIDs("", rucio), maskTimesAndIDs("", dapple)) {
		places = append(places, generalizePath(difference.Path))
	}
	slices.Sort(places)
	return slices.Compact(places)
}

// describeStatus returns the response's HTTP status and Rucio exception class as text. It returns "200 empty" for
// status 200 with an empty body.
func (a *reply) describeStatus() string {
	if a.status == http.StatusOK && len(bytes.TrimSpace(a.body)) == 0 {
		return "200 empty"
	}
	return strings.TrimSpace(fmt.Sprint(a.status, " ", a.exceptionClass()))
}

// exceptionClass returns the exception class that a response reports, or "".
func (a *reply) exceptionClass() string { return a.header.Get(headerException) }

// decompressBody decompresses the body, and reports whether it could.
func (a *reply) decompressBody() bool {
	switch a.header.Get("Content-Encoding") {
	case "", "identity":
		return true
	case "gzip":
		from, err := gzip.NewReader(bytes.NewReader(a.body))
		if err != nil {
			return false
		}
		body, err := io.ReadAll(io.LimitReader(from, maxBody+1))
		a.body = body
		a.header.Del("Content-Encoding")
		return err == nil && len(body) <= maxBody
	}
	return false
}

// isUnrouted reports whether the response comes from Rucio's web framework rather than a handler: an unknown
// path or method, or a redirect that adds a trailing slash.
func (a *reply) isUnrouted() bool {
	return a.status == http.StatusPermanentRedirect ||
		(a.status == http.StatusNotFound || a.status == http.StatusMethodNotAllowed) && a.exceptionClass() == ""
}

// sortedLines returns the lines of a response body in sorted order, so that a comparison ignores their order. For
// example, a Metalink document may list its files in any order.
func sortedLines(text []byte) []string {
	return slices.Sorted(strings.SplitSeq(strings.TrimSpace(string(text)), "\n"))
}

// infinity matches the numbers that stand for an unlimited value, which JSON cannot express. It requires a
// delimiter before them, because an id may contain 1e999.
var infinity = regexp.MustCompile(`(^|[:,\[]\s*)(-?)(?:Infinity|1e999)\b`)

// decodeBody decodes a JSON body, or lines of JSON as a list. ok is false for any other body.
func (a *reply) decodeBody() (value any, ok bool) {
	text := infinity.ReplaceAll(bytes.TrimSpace(a.body), []byte("${1}${2}1e99"))
	if hasID(string(text)) {
		return string(text), true
	}
	stream := strings.HasPrefix(a.header.Get("Content-Type"), "application/x-json-stream")
	if !stream && json.Unmarshal(text, &value) == nil {
		return value, true
	}
	lines, err := jsondiff.ParseLines(text) // Rucio sometimes sends lines of JSON without the type x-json-stream
	return lines, err == nil && (stream || len(lines) > 0)
}

var (
	timePattern = regexp.MustCompile(`^([A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d|\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)`)
	idKey       = regexp.MustCompile(`^$|^id$|_ids?$`)
	keyPattern  = regexp.MustCompile(`^[a-z][a-z0-9_]*$`)
)

// maskTimesAndIDs returns a value with a placeholder for each time and id, because these differ between the servers.
func maskTimesAndIDs(key string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		object := make(map[string]any, len(value))
		for below, item := range value {
			object[below] = maskTimesAndIDs(below, item)
		}
		return object
	case []any:
		list := make([]any, len(value))
		for i, item := range value {
			list[i] = maskTimesAndIDs(key, item)
		}
		return list
	case string:
		switch {
		case timePattern.MatchString(value):
			return "(time)"
		case idKey.MatchString(key) && hasID(value):
			return "(id)"
		}
	}
	return value
}

// generalizePath formats a JSON path with * for each key that is a name in the catalogue, such as an RSE.
func generalizePath(path []string) string {
	text := "$"
	for _, part := range path {
		if part != jsondiff.Item && !keyPattern.MatchString(part) {
			part = "*"
		}
		text += "." + part
	}
	return text
}
