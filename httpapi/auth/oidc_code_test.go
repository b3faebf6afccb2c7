package auth

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The last letter of base64 has spare bits, unless the length of the data is a multiple of 3.
func TestSealedTextHasOneSpelling(t *testing.T) {
	l := newIssuerLogins(t)
	for length := range 3 {
		text, err := l.who.sealLogin(stageDone, oidcLogin{Issuer: strings.Repeat("i", length)})
		require.NoError(t, err)
		for _, last := range "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_" {
			other := text[:len(text)-1] + string(last)
			_, err := l.who.unsealLogin(stageDone, other)
			require.Equal(t, other == text, err == nil, other)
		}
	}
}
