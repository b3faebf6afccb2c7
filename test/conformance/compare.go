package conformance

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/shadow/jsondiff"
)

// answer is what the server under test said.
type answer struct {
	status  int
	headers map[string][]string
	body    []byte
}

func (a *answer) header(name string) string {
	if v := a.headers[name]; len(v) > 0 {
		return v[0]
	}
	return ""
}

// check returns why an answer does not fit a step, or "".
func check(step *Step, want Expect, got *answer) string {
	if got.status != want.Status && slices.Contains(step.Also, got.status) {
		return ""
	}
	if want.Status >= 500 && want.Status != 503 && want.ExceptionClass != "UnsupportedOperation" {
		if got.status < 400 || got.status >= 500 {
			return fmt.Sprintf("status %d, want a 4xx: %.200s", got.status, got.body)
		}
		return ""
	}
	if got.status != want.Status {
		return fmt.Sprintf("status %d, want %d %s: %.300s", got.status, want.Status, want.ExceptionClass, got.body)
	}
	if want.ExceptionClass != "" && got.header("Exceptionclass") != want.ExceptionClass {
		return fmt.Sprintf("ExceptionClass %q, want %q", got.header("Exceptionclass"), want.ExceptionClass)
	}
	for _, name := range want.HeadersPresent {
		if len(got.headers[canonical(name)]) == 0 {
			return "header " + name + " is missing"
		}
	}
	if step.Compare == "status" || step.Compare == "ignore-body" || got.status >= 400 {
		return ""
	}
	contentType, _, _ := strings.Cut(got.header("Content-Type"), ";")
	if want.ContentType != "" && contentType != want.ContentType {
		return fmt.Sprintf("Content-Type %q, want %q", contentType, want.ContentType)
	}
	return checkBody(want, got.body, step.Compare == "superset")
}

func checkBody(want Expect, body []byte, superset bool) string {
	switch {
	case want.JSONStream != nil:
		values, err := jsondiff.ParseLines(body)
		if err != nil {
			return err.Error()
		}
		return diff(mustParse(want.JSONStream), values, superset)
	case want.JSON != nil:
		var value any
		if err := json.Unmarshal(body, &value); err != nil {
			return fmt.Sprintf("no JSON: %v: %.200s", err, body)
		}
		return diff(mustParse(want.JSON), value, superset)
	case want.Text != nil && !sameText(strings.TrimSpace(*want.Text), strings.TrimSpace(string(body))):
		return fmt.Sprintf("text %.400q, want %.400q", body, *want.Text)
	}
	return ""
}

func mustParse(raw json.RawMessage) any {
	var v any
	if err := json.Unmarshal(raw, &v); err != nil {
		panic(err) // a recording that was loaded is valid JSON
	}
	return v
}

// diff returns the first difference as text, or "".
func diff(want, got any, superset bool) string {
	found := jsondiff.Rules{Superset: superset, SameText: sameText}.Compare(want, got)
	if len(found) == 0 {
		return ""
	}
	return found[0].String()
}

// sameText compares a text in which {{any:time}} and {{any:id}} stand for the server's choice.
func sameText(want, got string) bool {
	if !strings.Contains(want, "{{any:") {
		return want == got
	}
	pattern := regexp.QuoteMeta(want)
	pattern = strings.ReplaceAll(pattern, regexp.QuoteMeta("{{any:time}}"), ".+")
	pattern = strings.ReplaceAll(pattern, regexp.QuoteMeta("{{any:id}}"), "[0-9a-fA-F-]{32,36}")
	return regexp.MustCompile("(?s)^" + pattern + "$").MatchString(got)
}
