package storagecheck

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRunWarnsOnceOfEachColumn(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	paths := s.register(t, "a", "b")
	cells := "\t1\t" + strings.Repeat("ab", 32)

	var warnings []string
	name := writeLines(t, "list", []string{"path\tsize\tblake", paths[0] + cells, paths[1] + cells})
	summary, err := Run(t.Context(), Config{
		Client: s.Client, RSE: rse, ListingName: name, Lost: io.Discard, Dark: io.Discard,
		Warning: func(text string) { warnings = append(warnings, text) },
	})
	require.NoError(t, err)
	require.Equal(t, Summary{Replicas: 2, Listed: 2}, summary)
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], name+`:1: the column "blake" is not understood, so it is not compared`)
}

// checkText compares a listing with the catalogue, and returns the dark files.
func (s *site) checkText(t *testing.T, text string) (Summary, string) {
	t.Helper()
	var dark strings.Builder
	name := writeLines(t, "list", []string{text})
	summary, err := Run(t.Context(), Config{Client: s.Client, RSE: rse, ListingName: name, Lost: io.Discard, Dark: &dark})
	require.NoError(t, err, text)
	return summary, dark.String()
}

func TestNamesOfDarkFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	known := s.register(t, "a")[0]

	for listed, want := range map[string]string{`x\y`: `x\y`, `x"y`: `x"y`, "x%20y": "x%20y", "file://localhost" + s.folder + "/x%20y": "x y"} {
		for header, rest := range map[string]string{"": "", "path\tsize\n": "", "file\tbytes\ttime\tchecksum\n": "\t0\t"} {
			for _, separator := range []string{"\t", "|"} {
				text := strings.ReplaceAll(header+known+"\t1"+rest+"\n"+listed+"\t2"+rest, "\t", separator)
				summary, dark := s.checkText(t, text)
				assert.Equal(t, Summary{Replicas: 1, Listed: 2, Dark: 1}, summary, text)
				assert.Equal(t, want+"\n", dark, text)
			}
		}
	}
}

func TestTableThatQuotesKnownFilesQuotesDarkOnes(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	known := s.register(t, "a")[0]

	for _, row := range []string{"\n\"%s\"\t2", "\n %s\t2", "\nhttps://h" + s.folder + "/%s?X-Amz-Signature=1\t2"} {
		summary, dark := s.checkText(t, "path\tsize"+fmt.Sprintf(row, known)+fmt.Sprintf(row, "x"))
		assert.Equal(t, Summary{Replicas: 1, Listed: 2, Dark: 1, Differing: 1}, summary, row)
		assert.Equal(t, "x\n", dark, row)
	}
}
