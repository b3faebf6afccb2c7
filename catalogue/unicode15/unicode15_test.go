package unicode15

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"testing"
	"unicode"

	"github.com/stretchr/testify/assert"
)

func TestQuote(t *testing.T) {
	assert.Equal(t, `"é\u1c89\U0001fae9😀\xff\n'\""`, Quote("é\u1c89\U0001fae9😀\xff\n'\"", 40))
	assert.Equal(t, `"é\u1c89"`, Quote("é\u1c89x", 2))
}

func TestCases(t *testing.T) {
	assert.Equal(t, "aék\u1c89\ua7cb\ufffd", ToLower("AÉ\u212a\u1c89\ua7cb\xff"))

	for a, b := range map[string]string{"": "", "Aé": "aÉ", "\u212ax": "kX", "A\u1c89": "a\u1c89", "\xff": "\xfe"} {
		assert.True(t, EqualFold(a, b) && EqualFold(b, a), "%+q and %+q", a, b)
	}

	for a, b := range map[string]string{"a": "ab", "\u212a\u1c89": "k\u1c8a", "\u0264": "\ua7cb", "\u0390": "\u1fd3", "\ufb05": "\ufb06"} {
		assert.False(t, EqualFold(a, b) || EqualFold(b, a), "%+q and %+q", a, b)
	}
}

// classesOfStandIns returns, for each character, the name of the table that has its stand-in.
func classesOfStandIns(tables map[string]*unicode.RangeTable) []string {
	names := slices.Sorted(maps.Keys(tables))
	classes := make([]string, unicode.MaxRune+1)
	last := names[0]

	for r := range classes {
		standIn := StandIn(rune(r))
		if standIn == unicode.MaxRune {
			continue
		}

		if !unicode.Is(tables[last], standIn) {
			i := slices.IndexFunc(names, func(name string) bool { return unicode.Is(tables[name], standIn) })
			if i < 0 {
				continue
			}
			last = names[i]
		}
		classes[r] = last
	}

	return classes
}

// If a new release of Go fails this test, it has changed a character of Unicode 15.0. Add that character to StandIn or
// foldsOnlyLater. Do not change the expected values: nodes of different releases would store different results.
func TestEveryCharacterIsFrozen(t *testing.T) {
	want := map[string]int{
		"Lu": 1831, "Ll": 2233, "Lt": 31, "Lm": 397, "Lo": 131612, "Mn": 1985, "Mc": 452, "Me": 13, "Nd": 680, "Nl": 236,
		"No": 915, "Pc": 10, "Pd": 26, "Ps": 79, "Pe": 77, "Pi": 12, "Pf": 10, "Po": 628, "Sm": 948, "Sc": 63, "Sk": 125,
		"So": 6634, "Zs": 17, "Zl": 1, "Zp": 1, "Cc": 65, "Cf": 170, "Co": 137468, "Cs": 2048, "": 825345,
	}
	tables := maps.Clone(unicode.Categories)
	maps.DeleteFunc(tables, func(name string, _ *unicode.RangeTable) bool { return want[name] == 0 })
	categories, scripts := classesOfStandIns(tables), classesOfStandIns(unicode.Scripts)

	counts, digest := map[string]int{}, sha256.New()
	for r := range unicode.MaxRune + 1 {
		counts[categories[r]]++
		if !IsAssigned(r) {
			continue
		}

		text := string(r)
		fmt.Fprintln(digest, r, categories[r], scripts[r], IsVisibleAlone(r), unicode.IsSpace(r), Quote(text, 1), ToLower(text))

		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			if EqualFold(text, string(other)) {
				fmt.Fprintln(digest, other)
			}
		}
	}

	assert.Equal(t, want, counts)
	assert.Equal(t, "b03dd7fb78eccbf11df044b828e53f9d3f30461e5555ba4e061083fb5e7de199", fmt.Sprintf("%x", digest.Sum(nil)))
}
