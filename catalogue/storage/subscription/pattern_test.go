package subscription

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The answers are those of Python's re.match.
func TestPatternsWithLookAhead(t *testing.T) {
	for _, c := range []struct {
		pattern       string
		matches, fail string // texts, separated by spaces
	}{
		{`(?!user)`, "data group.x", "user user.joe"},
		{`^(?!.*(tmp|test)).*\.RAW$`, "data.RAW", "data.tmp.RAW test.RAW data.AOD"},
		{`data1[5-8]_13TeV\.(?!.*calib).*physics`, "data15_13TeV.x.physics", "data15_13TeV.calib.physics data14_13TeV.physics"},
		{`(?=.*a)(?=.*b).{3}`, "xab bxa", "xxa xbx"},
		{`(?i)MC(?!16)|(data|hits)(?!\.tmp)`, "mc20 data.x hits", "mc16 MC16 data.tmp hits.tmp"},
		{`[(|](?!a)\(`, "(( |(", "(a ("},
	} {
		p, err := compilePattern(c.pattern)
		require.NoError(t, err, c.pattern)
		for _, text := range strings.Fields(c.matches) {
			require.True(t, p.MatchString(text), "%s on %s", c.pattern, text)
		}
		for _, text := range strings.Fields(c.fail) {
			require.False(t, p.MatchString(text), "%s on %s", c.pattern, text)
		}
	}
}

func TestPatternsThatCannotBeMatched(t *testing.T) {
	for _, text := range []string{
		`.*(?!x)`, `(a|bc)(?!x)`, `(data(?!x)).*`, `(?!a(?!b))`, `a(?!b)*c`, `a(?!b`, `(?<!a)b`, `(a)\1`, strings.Repeat(`(?!a)`, maxLookAheads+1),
	} {
		_, err := compilePattern(text)
		require.Error(t, err, text)
	}
}
