package house

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	codeSpan    = regexp.MustCompile("`([^`\n]+)`")
	placeholder = regexp.MustCompile(`<[a-z]+>`)
	pageLink    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading     = regexp.MustCompile(`(?m)^#+ +(.+)$`)
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	fence       = regexp.MustCompile("(?ms)^ *```.*?^ *```$")
)

// tree returns the files and folders of the repository by their path from its root.
func tree(t *testing.T) []string {
	t.Helper()
	var paths []string
	err := fs.WalkDir(os.DirFS("../.."), ".", func(name string, d fs.DirEntry, err error) error {
		if d != nil && d.IsDir() && (name == ".git" || name == "bin" || name == "site") {
			return fs.SkipDir
		}
		paths = append(paths, name)
		return err
	})
	require.NoError(t, err)
	return paths
}

// pages returns the text of each Markdown page without its blocks of code.
func pages(t *testing.T, paths []string) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, name := range paths {
		if path.Ext(name) == ".md" {
			b, err := os.ReadFile(filepath.Join("../..", name))
			require.NoError(t, err)
			texts[name] = fence.ReplaceAllString(string(b), "")
		}
	}
	require.Greater(t, len(texts), 20, "the walk must see all pages")
	return texts
}

// namedFiles returns the files and folders of the repository that a page names in code spans: Go
// files, and whatever begins with a folder at the root.
func namedFiles(text string, folders map[string]bool) []string {
	var names []string
	for _, span := range codeSpan.FindAllStringSubmatch(text, -1) {
		for _, word := range strings.Fields(span[1]) {
			word = strings.TrimSuffix(strings.TrimSuffix(strings.TrimPrefix(word, "./"), "/..."), "/")
			first, _, deeper := strings.Cut(word, "/")
			if (deeper && folders[first]) || path.Ext(word) == ".go" {
				names = append(names, word)
			}
		}
	}
	return names
}

// exists reports whether a path ends like name, in which * and <entity> stand for any text.
func exists(paths []string, name string) bool {
	pattern := placeholder.ReplaceAllString(name, "*")
	depth := strings.Count(pattern, "/") + 1
	for _, p := range paths {
		parts := strings.Split(p, "/")
		if len(parts) < depth {
			continue
		}
		if ok, err := path.Match(pattern, path.Join(parts[len(parts)-depth:]...)); ok && err == nil {
			return true
		}
	}
	return false
}

// Pages name only files that the repository has.
func TestPagesNameExistingFiles(t *testing.T) {
	paths := tree(t)
	folders := map[string]bool{}
	for _, p := range paths {
		if first, _, deeper := strings.Cut(p, "/"); deeper {
			folders[first] = true
		}
	}
	checked := 0
	for page, text := range pages(t, paths) {
		for _, name := range namedFiles(text, folders) {
			checked++
			if !exists(paths, name) {
				t.Errorf("%s names %s, which does not exist", page, name)
			}
		}
	}
	require.Greater(t, checked, 100, "the pages name many files")
}

// anchors returns the anchors that GitHub and MkDocs give to the headings of a page.
func anchors(text string) map[string]bool {
	found := map[string]bool{}
	for _, h := range heading.FindAllStringSubmatch(text, -1) {
		found[strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-")] = true
	}
	return found
}

// Links between pages lead to files and headings that exist.
func TestLinksLeadSomewhere(t *testing.T) {
	paths := tree(t)
	texts := pages(t, paths)
	for page, text := range texts {
		for _, link := range pageLink.FindAllStringSubmatch(text, -1) {
			if strings.Contains(link[1], ":") {
				continue
			}
			file, anchor, _ := strings.Cut(link[1], "#")
			target := page
			if file != "" {
				target = path.Join(path.Dir(page), file)
			}
			_, err := os.Stat(filepath.Join("../..", target))
			if err != nil {
				t.Errorf("%s links to %s: %v", page, link[1], err)
			} else if anchor != "" && !anchors(texts[target])[anchor] {
				t.Errorf("%s links to %s, which has no such heading", page, link[1])
			}
		}
	}
}

// The site's navigation has every page below docs, and every DESIGN.md.
func TestSiteHasEveryPage(t *testing.T) {
	site, err := os.ReadFile("../../mkdocs.yml")
	require.NoError(t, err)
	for page := range pages(t, tree(t)) {
		if name, below := strings.CutPrefix(page, "docs/"); below {
			require.Contains(t, string(site), ": "+name+"\n", "mkdocs.yml lacks %s", page)
		}
		if folder, design := strings.CutSuffix(page, "/DESIGN.md"); design {
			require.Contains(t, string(site), ": design/"+strings.ReplaceAll(folder, "/", "-")+".md\n", "mkdocs.yml lacks %s", page)
		}
	}
}
