package console_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/console/form"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// findInSource returns the distinct texts that the first group of a pattern matches in the product's files.
func findInSource(t *testing.T, files, pattern string) (found []string) {
	t.Helper()
	names, err := filepath.Glob(files)
	require.NoError(t, err)
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		source, err := os.ReadFile(name)
		require.NoError(t, err)
		for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(source, -1) {
			found = append(found, string(match[1]))
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// Each parameter of each page gets the longest texts. A page may repeat a text, but must not multiply it.
func TestLongParametersGiveSmallPages(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	base, _ := newCatalogue(t, "a/b")
	v := newVisitor(t, base)
	v.logIn("")
	pages := append(findInSource(t, "console.go", `\t"([^"]+)": +(?:show|send|suggest)\w+,`), "login")
	parameters := findInSource(t, "*.go", `(?:Query|FormValue|\(\)\.Get|query\.Get|Has)\("([a-z_]+)"\)`)
	require.Subset(t, pages, []string{"dids", "search", "dids/{scope}/{name...}"})
	require.Subset(t, parameters, []string{"prefix", "q", "after"})
	example := strings.NewReplacer("{$}", "", "{scope}", "s", "{name...}", "a/b", "{rse}", "DISK", "{rule}", "0", "{account}", "root", "{action}", "add-rse")
	// A form takes each of its fields from the query.
	for _, action := range findInSource(t, "form/*.go", `\n\t"([a-z-]+)": +\{`) {
		described, known := form.Named(action)
		if !known {
			continue
		}
		for _, field := range described.Fields {
			_, page, _ := v.get("/ui/actions/" + action + "?" + field.Name + "=" + strings.Repeat("a/", 8000))
			assert.Less(t, len(page), 1<<20, "%s of %s", field.Name, action)
		}
	}
	texts := apitest.LongTexts()
	for _, pattern := range pages {
		if pattern == "backup" || pattern == "changes/next" { // a download, and a wait for the next change
			continue
		}
		path := "/ui/" + example.Replace(pattern)
		size := func(target string) (int, int) {
			status, page, _ := v.get(target)
			assert.Less(t, len(page), 1<<20, "%.100s", target)
			return status, len(page)
		}
		usualStatus, usualSize := size(path + "?scope=s")
		for _, parameter := range parameters {
			for _, text := range texts {
				// The other shapes are needed only if the page has noticed the first one.
				if status, n := size(path + "?" + parameter + "=" + text + "&scope=s"); text == texts[0] && status == usualStatus && n < usualSize+len(text)/2 {
					break
				}
			}
		}
		for _, variable := range regexp.MustCompile(`\{[a-z.]+\}`).FindAllString(pattern, -1) {
			for _, text := range texts {
				size("/ui/" + example.Replace(strings.Replace(pattern, variable, text, 1)))
			}
		}
	}
}
