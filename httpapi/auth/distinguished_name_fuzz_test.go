package auth

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

// FuzzDistinguishedName checks that no part of a name gets lost, which would make it the name of
// another user. As the value of a part, any text comes back from OpenSSL's spelling.
func FuzzDistinguishedName(f *testing.F) {
	for _, name := range []string{compatName, rfc2253Name, plainName, "/DC=ch/CN=joe/CN=123/CN=proxy", `CN=CERN\adam, O=a,b`} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		require.Contains(t, distinguishedNames(name), name)
		if all, ok := parseName(name); ok {
			require.GreaterOrEqual(t, strings.Count(spellName(all)[0], "="), strings.Count(name, "="))
		}
		if utf8.ValidString(name) {
			all, ok := parseName("CN=" + escapeBytes(escapeSpecials(name), `\`) + ",C=CH")
			require.True(t, ok)
			require.Equal(t, []namePart{{"C", "CH"}, {"CN", name}}, all)
		}
	})
}
