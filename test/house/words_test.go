package house

import (
	"bytes"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// Comments, help and messages in Go files keep to the words that vale wants on the pages.
func TestPlainWords(t *testing.T) {
	const list = ".vale/Dapple/Words.yml"
	b, err := os.ReadFile("../../" + list)
	require.NoError(t, err)
	var rules struct{ Swap map[string]string }
	require.NoError(t, yaml.Unmarshal(b, &rules))
	require.NotEmpty(t, rules.Swap)
	avoided := regexp.MustCompile(`(?i)\b(?:` + strings.Join(slices.Sorted(maps.Keys(rules.Swap)), "|") + `)\b`)
	for _, path := range tree(t) {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, ".pb.go") || strings.HasPrefix(path, "test/house/") {
			continue
		}
		text, err := os.ReadFile("../../" + path)
		require.NoError(t, err)
		text = bytes.ReplaceAll(text, []byte("http.NoBody"), nil)
		for _, at := range avoided.FindAllIndex(text, -1) {
			t.Errorf("%s:%d: %q: %s has a plainer word", path, 1+bytes.Count(text[:at[0]], []byte("\n")), text[at[0]:at[1]], list)
		}
	}
}
