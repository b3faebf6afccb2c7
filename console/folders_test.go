package console_test

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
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

// shownNames returns the names in the scope s that a page lists.
func (v *visitor) shownNames(path string) (names []string) {
	v.t.Helper()
	status, page, _ := v.get(path)
	require.Equal(v.t, 200, status, page)
	for _, row := range rowLink.FindAllStringSubmatch(page, -1) {
		names = append(names, html.UnescapeString(row[2]))
	}
	return names
}

func TestFolderSortsAndSearches(t *testing.T) {
	base, root := newCatalogue(t)
	md5, sha := strings.Repeat("ab", 16), strings.Repeat("cd", 32)
	require.NoError(t, root.AddReplicas(t.Context(), "DISK", []client.NewFile{
		{Scope: "s", Name: "d/log", Bytes: 2, MD5: md5},
		{Scope: "s", Name: "d/old/a.log", Bytes: 9, SHA256: sha},
		{Scope: "s", Name: "d/x", Bytes: 3, Adler32: "0cc737eb"},
		{Scope: "s", Name: "d/y", Bytes: 1},
		{Scope: "s", Name: "e/log", Bytes: 2, MD5: md5, Adler32: "0cc737eb"},
	}))
	v := newVisitor(t, base)
	v.logIn("")
	path := "/ui/dids?scope=s&prefix=d/"
	for _, step := range []struct{ heading, want string }{{"Size", "d/old/ d/x d/log d/y"}, {"Size", "d/old/ d/y d/log d/x"}, {"Name", "d/log d/old/ d/x d/y"}} {
		_, page, _ := v.get(path)
		path = html.UnescapeString(regexp.MustCompile(`<a href="([^"]+)">` + step.heading + `</a></th>`).FindStringSubmatch(page)[1])
		require.Equal(t, strings.Fields(step.want), v.shownNames(path), path)
	}
	for text, want := range map[string][]string{
		"log": {"d/log", "d/old/a.log"}, "*.log": {"d/old/a.log"}, "d/x": {"d/x"}, "s:e/log": {"e/log"}, "12:30": nil, "": {"d/log", "d/old/", "d/x", "d/y"},
		md5: {"d/log"}, strings.ToUpper(sha): {"d/old/a.log"}, "0cc737eb": {"d/x"},
	} {
		require.Equal(t, want, v.shownNames("/ui/dids?scope=s&prefix=d/&type=all&name="+text), text)
	}
	for text, want := range map[string][]string{md5: {"d/log", "e/log"}, sha: {"d/old/a.log"}, "0cc737eb": {"d/x", "e/log"}} {
		require.Equal(t, want, v.shownNames("/ui/search?whole=true&q="+text), text)
	}
	_, page, _ := v.get("/ui/dids/s/d%2Fold%2Fa.log")
	require.Contains(t, page, `<a href="/ui/dids?prefix=d%2F&amp;scope=s">d</a> / <a href="/ui/dids?prefix=d%2Fold%2F&amp;scope=s">old</a></p>`)
}

func TestOnlyWebURLsAreLinks(t *testing.T) {
	base, root := newCatalogue(t)
	ctx := t.Context()
	require.NoError(t, root.AddPathScope(ctx, "root", "p"))
	const plain, markup = "Q3 #2 100%.pdf", `"><img src=x>`
	for _, scheme := range []string{"https", "javascript", "root"} {
		rse := strings.ToUpper(scheme)
		require.NoError(t, root.AddRSE(ctx, rse, client.RSESettings{}))
		require.NoError(t, root.AddProtocol(ctx, rse, client.Protocol{
			Scheme: scheme, Hostname: "store.example", Port: 443, Prefix: "/x", Impl: "x", WAN: client.Priorities{Read: 1},
		}))
		require.NoError(t, root.AddReplicas(ctx, rse, []client.NewFile{{Scope: "p", Name: plain, Bytes: 1}, {Scope: "p", Name: markup, Bytes: 1}}))
	}
	v := newVisitor(t, base)
	v.logIn("")
	link := regexp.MustCompile(`href="([^/#][^"]*)"`)
	_, page, _ := v.get("/ui/dids/p/" + url.PathEscape(plain))
	links := link.FindAllStringSubmatch(page, -1)
	require.Len(t, links, 1)
	require.Regexp(t, `^https://store.example:443/.*/Q3%20%232%20100%25.pdf$`, links[0][1])
	require.Contains(t, page, "<code>javascript://store.example")
	require.NotContains(t, page, "may be deleted")
	_, page, _ = v.get("/ui/dids/p/" + url.PathEscape(markup))
	require.Contains(t, page, "<code>https://store.example")
	require.NotContains(t, page, "<img src=x")
	require.NotRegexp(t, link, page)
}

func TestDataOpensOnOwnFilesAndAReaderGetsNoActions(t *testing.T) {
	base, root := newCatalogue(t, "f")
	ctx := t.Context()
	const password = "a long enough password"
	visitors := map[string]*visitor{}
	for account, kind := range map[string]string{"ann": "USER", "portal": "READER"} {
		require.NoError(t, root.AddAccount(ctx, account, kind, ""))
		require.NoError(t, root.AddIdentity(ctx, account, client.Identity{Identity: account, Type: "USERPASS"}, password))
		visitors[account] = newVisitor(t, base)
		visitors[account].post("/ui/login", url.Values{"user": {account}, "password": {password}})
	}
	for _, scope := range []string{"empty", "z"} {
		require.NoError(t, root.AddScope(ctx, "ann", scope))
	}
	require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "z", Name: "own", Bytes: 1}}))
	require.NoError(t, root.AddDID(ctx, client.DIDName{Scope: "s", Name: "box"}, "CONTAINER"))
	_, page, _ := visitors["ann"].get("/ui/dids")
	for _, text := range []string{`href="/ui/dids/z/own"`, `href="/ui/dids?scope=s"`, "New dataset"} {
		require.Contains(t, page, text)
	}
	require.Equal(t, []string{"f"}, visitors["portal"].shownNames("/ui/dids"))
	for _, path := range strings.Fields(". dids dids?scope=s dids?scope=s&type=all dids/s/f dids/s/box rules rses rses/DISK trash bad accounts accounts/portal settings subscriptions") {
		status, page, _ := visitors["portal"].get(strings.TrimSuffix("/ui/"+path, "."))
		require.Equal(t, 200, status, path)
		require.NotContains(t, strings.ReplaceAll(page, "/ui/actions/add-api-key", ""), "/ui/actions/", path)
	}
	status, _, _ := visitors["portal"].get("/ui/actions/add-rule")
	require.Equal(t, 403, status)
}
