package console_test

import (
	"fmt"
	"html"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

var (
	rowLink  = regexp.MustCompile(`<a class="name" href="([^"]+)" title="s:([^"]+)"`)
	moreLink = regexp.MustCompile(`<a class="more" href="([^"]+)"`)
)

// Following the links from a scope's page reaches every file exactly once.
func TestFoldersLeadToEveryFile(t *testing.T) {
	base, root := newCatalogue(t)
	require.NoError(t, root.AddPathScope(t.Context(), "root", "empty"))
	names := []string{"a", "a/b/c", "a//b", "/a/", "a+b~c/d"}
	for i := range 205 {
		names = append(names, fmt.Sprintf("many/%03d", i))
	}
	var files []client.NewFile
	for _, name := range names {
		files = append(files, client.NewFile{Scope: "s", Name: name, Bytes: 1000})
	}
	require.NoError(t, root.AddReplicas(t.Context(), "DISK", files))
	v := newVisitor(t, base)
	v.logIn("")
	var reached []string
	for open := []string{"/ui/dids?scope=s"}; len(open) > 0; open = open[1:] {
		status, page, _ := v.get(open[0])
		require.Equal(t, 200, status, open[0])
		require.Contains(t, page, `href="/ui/dids?scope=s&amp;type=collection">Datasets`)
		for _, row := range rowLink.FindAllStringSubmatch(page, -1) {
			if link := html.UnescapeString(row[1]); link[len("/ui/dids")] == '?' {
				open = append(open, link)
			} else {
				reached = append(reached, html.UnescapeString(row[2]))
			}
		}
		if more := moreLink.FindStringSubmatch(page); more != nil {
			open = append(open, "/ui/dids"+html.UnescapeString(more[1]))
		}
	}
	require.ElementsMatch(t, names, reached)

	for path, texts := range map[string][]string{
		"scope=s":             {"Folder of 205 files", "Folder of 1 file<", "205 kB", "1 copy at DISK"},
		"scope=s&prefix=a/b/": {`<a href="/ui/dids?scope=s">s</a> / <a href="/ui/dids?prefix=a%2F&amp;scope=s">a</a></p>`, "dapple ls s:a/b/"},
		"scope=s&prefix=x/":   {"There is no file in this folder"},
		"scope=empty":         {"empty has no files yet"},
		"scope=none":          {"There is no scope"},
	} {
		_, page, _ := v.get("/ui/dids?" + path)
		for _, text := range texts {
			require.Contains(t, page, text, path)
		}
	}
}
