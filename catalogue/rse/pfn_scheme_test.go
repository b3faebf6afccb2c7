package rse

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// Apply decides by isScheme, so it must accept exactly the texts of the released pattern.
func TestSchemesAreThoseOfTheReleasedPattern(t *testing.T) {
	released := regexp.MustCompile(`\A[A-Za-z][A-Za-z0-9+.\-_]*\z`)
	texts := []string{"", "é", "aé"}
	for c := range 256 {
		one := string([]byte{byte(c)})
		texts = append(texts, one, one+"a", "a"+one, "a"+one+"a")
	}

	for _, text := range texts {
		require.Equal(t, released.MatchString(text), isScheme(text), "%q", text)
	}
}
