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

	"github.com/dapple-catalogue/dapple/internal/text/jsondiff"
)

// finding is one way in which two answers differ.
type finding struct {
	// What describes the difference. It has few distinct values, because it names no item of the catalogue.
	What string
	// Known says why the answers are meant to differ, "" if they are not.
	Known string
}

// findings are all ways in which two answers differ.
type findings []finding

// unknown reports whether one of them is not known.
func (f findings) unknown() bool {
	return slices.ContainsFunc(f, func(found finding) bool { return found.Known == "" })
}

// judge compares Dapple's answer to a request with Rucio's.
func (s *Shadow) judge(e *exchange, got *answer) (all findings) {
	for _, what := range s.differences(e, got) {
		all = append(all, finding{what, whyKnown(e, what)})
	}
	return all
}

func (s *Shadow) differences(e *exchange, got *answer) []string {
	if got.status != e.rucio.status || e.rucio.exception() != "" && got.exception() != e.rucio.exception() {
		return []string{fmt.Sprintf("Rucio %s, Dapple %s", e.rucio.result(), got.result())}
	}
	if got.status >= http.StatusBadRequest || e.kind == login || e.method == http.MethodHead || e.method == http.MethodOptions {
		return nil
	}
	rucio, theirs := e.rucio.decode()
	dapple, ours := got.decode()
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
	s.ids.learn(rucio, dapple)
	if alignShared(rucio, dapple) {
		places = append(places, sharedPFN)
	}
	for _, difference := range (jsondiff.Rules{}).Compare(neutral("", rucio), neutral("", dapple)) {
		places = append(places, place(difference.Path))
	}
	slices.Sort(places)
	return slices.Compact(places)
}

// result says in short what an answer is: its status and exception, or that it has nothing.
func (a *answer) result() string {
	if a.status == http.StatusOK && len(bytes.TrimSpace(a.body)) == 0 {
		return "200 empty"
	}
	return strings.TrimSpace(fmt.Sprint(a.status, " ", a.exception()))
}

// exception is the class of the exception that an answer reports, or "".
func (a *answer) exception() string { return a.header.Get(headerException) }

// unpack decompresses the body, and reports whether it could.
func (a *answer) unpack() bool {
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

// unrouted reports whether Rucio's framework has answered and not Rucio itself: it refuses a path or a method, or
// sends the client to the same path with a slash at the end.
func (a *answer) unrouted() bool {
	return a.status == http.StatusPermanentRedirect ||
		(a.status == http.StatusNotFound || a.status == http.StatusMethodNotAllowed) && a.exception() == ""
}

// sortedLines returns the lines of a text such as a Metalink, whose files have no order.
func sortedLines(text []byte) []string {
	return slices.Sorted(strings.SplitSeq(strings.TrimSpace(string(text)), "\n"))
}

// infinity matches the numbers that stand for an unlimited value, which JSON cannot express. An id may have the same
// characters.
var infinity = regexp.MustCompile(`(^|[:,\[]\s*)(-?)(?:Infinity|1e999)\b`)

// decode returns the value of a body in JSON, lines of JSON as a list; false if it is something else.
func (a *answer) decode() (value any, ok bool) {
	text := infinity.ReplaceAll(bytes.TrimSpace(a.body), []byte("${1}${2}1e99"))
	if hasID(string(text)) {
		return string(text), true
	}
	stream := strings.HasPrefix(a.header.Get("Content-Type"), "application/x-json-stream")
	if !stream && json.Unmarshal(text, &value) == nil {
		return value, true
	}
	lines, err := jsondiff.ParseLines(text) // some routes of Rucio do not say that they send lines
	return lines, err == nil && (stream || len(lines) > 0)
}

var (
	timePattern = regexp.MustCompile(`^([A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d|\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)`)
	idKey       = regexp.MustCompile(`^$|^id$|_ids?$`)
	keyPattern  = regexp.MustCompile(`^[a-z][a-z0-9_]*$`)
)

// neutral returns a value with one text for all times and one for all ids, because each server has its own.
func neutral(key string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		object := make(map[string]any, len(value))
		for below, item := range value {
			object[below] = neutral(below, item)
		}
		return object
	case []any:
		list := make([]any, len(value))
		for i, item := range value {
			list[i] = neutral(key, item)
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

// place returns a path without the keys that are names of the catalogue, such as RSEs.
func place(path []string) string {
	text := "$"
	for _, part := range path {
		if part != jsondiff.Item && !keyPattern.MatchString(part) {
			part = "*"
		}
		text += "." + part
	}
	return text
}
