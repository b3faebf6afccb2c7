package query

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMatchWildcard(t *testing.T) {
	for _, c := range []struct {
		pattern, text string
		want          bool
	}{
		{"abc", "abc", true},
		{"abc", "abcd", false},
		{"a*", "abc", true},
		{"a*", "ba", false},
		{"*c", "abc", true},
		{"*b*", "abc", true},
		{"a*a", "a", false},
		{"a*a", "aa", true},
		{"a**c", "abc", true},
		{"*", "", true},
		{"a%c", "abbc", true},
		{"a_c", "abc", false},
		{"a*b*c", "axbxc", true},
		{"a*b*c", "axcxb", false},
		{"*ab*ab", "ab", false},
		{"a.c", "abc", false},
	} {
		require.Equal(t, c.want, (&condition{text: c.pattern, wildcards: "*%"}).matchWildcard(c.text), "%s against %s", c.pattern, c.text)
	}
}
