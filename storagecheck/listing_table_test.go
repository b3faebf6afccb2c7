package storagecheck

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRunWarnsOnceOfEachColumn(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	paths := s.register(t, "a", "b")
	cells := "\t1\t" + strings.Repeat("ab", 32)
	for header, want := range map[string]string{
		"":                  ":2: the listing has no header that is understood, so its columns are read as path, size, time and checksum, but the third column is not a time (2 lines)",
		"path\tsize\tblake": `:1: the column "blake" is not understood, so it is not compared`,
	} {
		var warnings []string
		name := writeLines(t, "list", []string{header, paths[0] + cells, paths[1] + cells})
		summary, err := Run(t.Context(), Config{
			Client: s.Client, RSE: rse, ListingName: name, Lost: io.Discard, Dark: io.Discard,
			Warning: func(text string) { warnings = append(warnings, text) },
		})
		require.NoError(t, err)
		require.Equal(t, Summary{Replicas: 2, Listed: 2}, summary)
		require.Len(t, warnings, 1)
		require.Contains(t, warnings[0], name+want)
	}
}
