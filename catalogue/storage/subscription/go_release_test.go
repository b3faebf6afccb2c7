package subscription

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// The expected values in this file are those of Go 1.26. Apply depends on them, so change the code if a release of Go
// changes them. Unicode 16.0 has added U+1FAE9, and the pair of letters U+1C89 and U+1C8A.

func TestPatternsMatchByUnicode15(t *testing.T) {
	for _, c := range []struct {
		pattern, text string
		matches       bool
	}{
		{`\pL`, "é", true},
		{`\pL`, "\u1c89", false},
		{`[^\pL]`, "\u1c89", true},
		{`\p{Cn}`, "\u1c89", true},
		{`(?!\pL).`, "\u1c89", true},
		{`[é\x{100}\p{Han}]`, "\U0002ebf0", false},
		{`\p{Ll}`, "\u0295", true},
		{`\p{Mn}`, "\U0001171e", true},
		{`(?i)\p{Lu}`, "\u019b", false},
		{`(?i)É`, "é", true},
		{"(?i)\u0264", "\ua7cb", false},
		{"(?i)\u0390", "\u1fd3", false},
		{"(?i)\u1c89", "\u1c8a", false},
		{"(?i)a\U0001fae9$", "A\U0001fae9", true},
		{`[\x{1f000}-\x{1ffff}]`, "\U0001fae9", true},
		{`\x{10ffff}`, "\U0001fae9", false},
		{`\633`, "\u019b", true},
	} {
		p, err := compilePattern(c.pattern)
		require.NoError(t, err)
		assert.Equal(t, c.matches, p.MatchString(c.text), "%+q on %+q", c.pattern, c.text)
	}
}

func filterWithPattern(t *testing.T, pattern string) string {
	t.Helper()
	text, err := json.Marshal(map[string]string{"pattern": pattern})
	require.NoError(t, err)

	return string(text)
}

func TestRefusalsOfPatternsAreFrozen(t *testing.T) {
	for pattern, want := range map[string]string{
		`\p{Garay}`:           "invalid character class range: `\\p{Garay}`",
		`[a\P{^to dhri}]`:     "invalid character class range: `\\P{^to dhri}`",
		`\p{Old_Italic}`:      "invalid character class range: `\\p{Old_Italic}`",
		`\p{Garay?}`:          "invalid character class range: `\\p{Garay?}`",
		`\p{Garay}a**`:        "invalid character class range: `\\p{Garay}`",
		`a**\p{Garay}`:        "invalid nested repetition operator: `**`",
		`a))\p{Garay}`:        "unexpected ): `^(?:a))\\p{Garay})`",
		`(?!a)\p{Garay}`:      "invalid or unsupported Perl syntax: `(?!`",
		`(a`:                  "missing closing ): `^(?:(a)`",
		`[a`:                  "missing closing ]: `[a)`",
		`*`:                   "missing argument to repetition operator: `*`",
		`a{1001}`:             "invalid repeat count: `{1001}`",
		`(a)\1`:               "invalid escape sequence: `\\1`",
		`\Z`:                  "invalid escape sequence: `\\Z`",
		`(?<!a)b`:             "invalid named capture: `(?<!a)b)`",
		`(?P<é>a)`:            "invalid named capture: `(?P<é>`",
		`\p{Kawi}\p{greek}`:   "",
		`\p{Letter}\p{ASCII}`: "",
		`\Q\p{Garay}\E`:       "",
		`(?!a)\p{Garay?}`:     "invalid or unsupported Perl syntax: `(?!`",
		`\\p{Garay}`:          "",
	} {
		s := &Subscription{Filter: filterWithPattern(t, pattern)}
		err := s.checkFilter(kv.NewMemStore(), true)
		if want == "" {
			assert.NoError(t, err, pattern)
			continue
		}

		assert.EqualError(t, err, "'pattern' of the filter has the pattern '"+pattern+"', which cannot be understood: error parsing regexp: "+want)
	}
}

// A stored filter that cannot be parsed would stop the matching of all subscriptions.
func TestStoredFilterMayNameAnyScript(t *testing.T) {
	_, err := ParseFilter(filterWithPattern(t, `\p{Old_Italic}`), true)
	assert.NoError(t, err)
}

// The size decides refusals, and how many collections one command matches.
func TestSizesOfPatternsAreFrozen(t *testing.T) {
	for text, want := range map[string]int{
		`data1[5-8]\..*`: 11, `abc|abd|aef|bcx|bcy`: 15, `(?i)a|A|[Bb]c`: 6, `(a{2,5}|\pL+)?$`: 16, `(?!.*tmp)x{3,}`: 14,
	} {
		p, err := compilePattern(text)
		require.NoError(t, err)
		assert.Equal(t, want, sizeOf(p), text)
	}
}

func TestOddJSONInFiltersIsFrozen(t *testing.T) {
	f, err := ParseFilter(`{"account":["a"], "account":["\ud800", "`+"\xff"+`", 1.0, -0, 1e20, 1e21, 1e-7, 12345678901234567890],
		"split_rule": true , "min_avg_file_size":"1", "max_avg_file_size":1e999}`, true)
	require.NoError(t, err)

	assert.Equal(t, []string{"\ufffd", "\ufffd", "1", "-0", "100000000000000000000", `1e\+21`, "1e-7", "12345678901234567000"}, f.accounts)
	assert.True(t, f.split)
	assert.Zero(t, f.smallest)
	assert.Zero(t, f.largest)

	_, err = ParseFilter(`{"k": [ 1e999 ] }`, true)
	assert.EqualError(t, err, "Problem validating subscription_filter: 'k' cannot be [ 1e999 ]")
}
