package httpapi

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

func TestMalformedJSONNamesItsPosition(t *testing.T) {
	ts := newURLServer(t, false)
	const rucioText = "cannot decode json parameter dictionary: "

	for body, want := range map[string]string{
		`{"rse": "STORE",}`:          rucioText + "the error is at the end, at line 1, column 17 (byte 17)",
		"{\r\n\"é\": 1,\n  \"ü\" 2}": rucioText + "the error is at line 3, column 7 (byte 20)",
		"{\"a\": \"b\nc\"}":          rucioText + "the error is at line 1, column 9 (byte 9)",
		`{"a": é}`:                   rucioText + "the error is at line 1, column 7 (byte 7)",
		`{} {}`:                      rucioText + "the error is at line 1, column 4 (byte 4)",
		`{"files": [`:                rucioText + "the error is at the end, at line 1, column 11 (byte 11)",
		"\ufeff{}":                   rucioText + "it begins with a byte order mark, so send UTF-8 without one",
		"word":                       "cannot decode json parameter dictionary",
		"":                           rucioText + "the body is empty, so send at least {}",
		"\xff\xfe{\x00}\x00":         "the body is not valid UTF-8: it begins with a byte order mark, so send UTF-8 without one",
		"\xfe\xff\x00{\x00}":         "the body is not valid UTF-8: it begins with a byte order mark, so send UTF-8 without one",
		"{\"\ufffd\": \"\xe9\"}":     "the body is not valid UTF-8: the error is at line 1, column 8 (byte 10)",
		`{"a": "\n\ud800"}`:          "the body has half of a surrogate pair, which is not a character: the error is at line 1, column 10 (byte 10)",
	} {
		assert.Equal(t, want, ts.Do("POST", "/replicas", body).Want(t, 400, "ValueError").Raw(edge.HeaderMessage), "%q", body)
	}
}

func TestEveryRouteExplainsMalformedJSON(t *testing.T) {
	tried := 0
	for _, e := range exampleRequests(t) {
		if e.body == nil {
			continue
		}

		text := jsonText(t, e.body)
		last := len(text) - 1
		for body, want := range map[string]string{"\ufeff" + text: "byte order mark", text[:last] + "," + text[last:]: "at line 1, column"} {
			// Other statuses come from routes that need no body, or that refuse the request before they read it.
			if got := e.send(body); got.Code == 400 {
				assert.Regexp(t, "cannot decode json parameter .*"+want, got.Body.String(), e.OperationID)
				tried++
			}
		}
	}
	require.Greater(t, tried, 100)
}
