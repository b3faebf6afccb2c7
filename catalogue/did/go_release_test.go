package did

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The expected values in this file are those of Go 1.26. Apply stores them, so change the code if a release of Go
// changes them.

func TestRefusedKeyHasNewCharactersEscaped(t *testing.T) {
	key := "é\U0001fae9" + strings.Repeat("k", 1000)
	assert.ErrorContains(t, checkMetadataKey(key),
		`metadata key "é\U0001fae9kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk" is empty or longer than`)
}

func TestOddJSONTextsAreFrozen(t *testing.T) {
	for value, want := range map[string]string{
		`null`: "", ` "a" `: "a", `"\/\u0000"`: "/\x00", `"\ud83d\ude00"`: "😀", `"\ud800\u0041"`: "\ufffdA",
		`"\udc00\ud800"`: "\ufffd\ufffd", "\"\xe2\x82\"": "\ufffd\ufffd",
	} {
		text, isText := TextOf(value)
		assert.True(t, isText, value)
		assert.Equal(t, want, text, value)
	}

	for _, value := range []string{``, `"\'"`, "\"\t\"", `"a" "b"`, `"\ud800\u"`, "\ufeff\"a\""} {
		_, isText := TextOf(value)
		assert.False(t, isText, value)
	}
}

func TestComparisonOfOddJSONIsFrozen(t *testing.T) {
	nested := func(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }

	for _, value := range []string{`{"a":1,"a":2}`, "[\"\xff\"]", `["\ud800"]`, `[1e999]`, nested(10000)} {
		assert.True(t, isSameJSON(value, " "+value), "%.40s", value)
	}

	for a, b := range map[string]string{`[1.0]`: `[1]`, `["\u0061"]`: `["a"]`, "[\"\xff\"]": "[\"\xfe\"]", nested(10001): " " + nested(10001)} {
		assert.False(t, isSameJSON(a, b), "%.40s", a)
	}
}

func TestIndexedFormsOfOddValuesAreFrozen(t *testing.T) {
	for text, want := range map[string]string{
		"FAL\u017fE":                    "false",
		"1970-01-01T0:00:01Z":           "1000000",
		"1970-01-01T00:00:01,5Z":        "1500000",
		"1970-01-02T00:00:00+24:00":     "0",
		"Mon, 01 jan 1970 00:00:01 UTC": "1000000",
		"1970-01-01t00:00:01z":          "1970-01-01t00:00:01z",
		"1970-01-01T23:59:60Z":          "1970-01-01T23:59:60Z",
	} {
		assert.Equal(t, want, normalizeValue(text), text)
	}
}
