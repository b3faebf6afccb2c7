package signedurl

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStripInText(t *testing.T) {
	for _, signature := range []string{
		"X-Amz-SignedHeaders=host;range&X-Amz-Signature=0", `response-content-disposition=attachment; filename="a"&X-Goog-Signature=0`,
		"temp_url_sig=0&temp_url_expires=1", "sv=2022-11-02&sp=r&sig=0", "sig=0&sv=1", "Expires=1&Signature=0&Key-Pair-Id=K",
	} {
		fill := strings.NewReplacer("@", "https://example.org/", "SIG", signature).Replace
		for text, want := range map[string]string{
			"@a?SIG": "@a", "@a?SIG;@b?SIG": "@a;@b", "@a?SIG, @b?id=7&sig=1": "@a, @b?id=7&sig=1", "['@a?SIG', '@b?SIG']": "['@a', '@b']",
			"why? @a?SIG (until Friday)": "why? @a (until Friday)", "@a?versionId=3&SIG": "@a?versionId=3",
		} {
			require.Equal(t, fill(want), StripInText(fill(text)), fill(text))
		}
	}
}
