package house

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The most words that a reader should have to face, counted as wc does.
const (
	mostReadmeWords    = 900
	mostGuideWords     = 3_000
	mostFirstPartWords = 20_000
)

// mostFirstPartGuides limits the guides that a user of only the catalogue has to read.
const mostFirstPartGuides = 12

// manualLink matches a page of the manual, and its optional anchor, in a message or a comment.
var manualLink = regexp.MustCompile(`(docs/[\w/.-]+\.md)(?:#([\w-]+))?`)

// readText returns the content of a file, by its path from the root of the repository.
func readText(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("../..", name))
	require.NoError(t, err)
	return string(b)
}

// The pages of releases and the reference are for looking things up, and have no limit.
func TestReadmeAndGuidesStayShort(t *testing.T) {
	assert.LessOrEqual(t, len(strings.Fields(readText(t, "README.md"))), mostReadmeWords, "words of README.md")

	for page := range pages(t, tree(t)) {
		isForLookup := path.Dir(page) == "docs/releases" || path.Dir(page) == "docs/reference"
		if strings.HasPrefix(page, "docs/") && !isForLookup {
			assert.LessOrEqual(t, len(strings.Fields(readText(t, page))), mostGuideWords, "words of %s", page)
		}
	}
}

// The first part of the manual is short, and its reader needs to know nothing of managing storage.
func TestFirstPartIsOnlyTheCatalogue(t *testing.T) {
	part := regexp.MustCompile(`(?m)^  - The catalogue:\n(?:    .*\n)+`).FindString(readText(t, "mkdocs.yml"))
	guides := regexp.MustCompile(`\S+\.md`).FindAllString(part, -1)
	require.NotEmpty(t, guides, "the part in mkdocs.yml")
	assert.LessOrEqual(t, len(guides), mostFirstPartGuides, "guides")

	storageWord := regexp.MustCompile(`(?i)\b(rules?|movers?|trash|tombstones?)\b`)
	words := 0
	for _, guide := range guides {
		text := readText(t, "docs/"+guide)
		words += len(strings.Fields(text))
		assert.Empty(t, storageWord.FindAllString(text, -1), guide)
	}

	assert.LessOrEqual(t, words, mostFirstPartWords, "words")
}

// Only the pages on upgrades, the decision records, the guarantees and the measurements name a release or a feature level.
func TestManualDescribesToday(t *testing.T) {
	version := regexp.MustCompile(`[ (]0\.\d+\.0\b|\b[Ll]evels? \d+`)
	exempt := regexp.MustCompile(`^docs/(releases/|adr/|operate/(upgrading|sizing)\.md|reference/(limits|guarantees)\.md)`)
	current := regexp.MustCompile(`Number = "(.+)"`).FindStringSubmatch(readText(t, "internal/version/version.go"))[1]
	for page := range pages(t, tree(t)) {
		if strings.HasPrefix(page, "docs/") && !exempt.MatchString(page) {
			assert.Empty(t, version.FindAllString(strings.ReplaceAll(readText(t, page), current, ""), -1), page)
		}
	}
}

// Messages, alerts and comments name only pages and headings that exist.
func TestSourcesLinkToTheManual(t *testing.T) {
	paths := tree(t)
	texts := pages(t, paths)
	sources := []string{".go", ".py", ".yml", ".yaml", ".json", ".html", ".conf", ".service"}
	checked := 0
	for _, name := range paths {
		if !slices.Contains(sources, path.Ext(name)) || strings.Contains(name, "/testdata/") {
			continue
		}
		for _, link := range manualLink.FindAllStringSubmatch(readText(t, name), -1) {
			checked++
			text, found := texts[link[1]]
			if !found {
				t.Errorf("%s names %s, which does not exist", name, link[0])
			} else if link[2] != "" && !anchors(text)[link[2]] {
				t.Errorf("%s names %s, which has no such heading", name, link[0])
			}
		}
	}
	require.Greater(t, checked, 100, "the sources name many pages")
}
