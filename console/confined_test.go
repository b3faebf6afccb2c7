package console_test

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

var consoleLink = regexp.MustCompile(`(?:href|data-load)="((?:/ui/|\?)[^"]*)"`)

// followAllLinks opens every page that some pages lead to, and returns the pages by their addresses.
func (v *visitor) followAllLinks(open ...string) map[string]string {
	pages := map[string]string{}
	for ; len(open) > 0; open = open[1:] {
		if _, seen := pages[open[0]]; seen {
			continue
		}
		status, page, at := v.get(open[0])
		assert.Less(v.t, status, 300, open[0])
		pages[open[0]] = page
		for _, link := range consoleLink.FindAllStringSubmatch(page, -1) {
			to, err := at.Parse(html.UnescapeString(link[1]))
			require.NoError(v.t, err)
			if to.Path != at.Path || to.Path != "/ui/changes/next" { // that one waits for the next change
				open = append(open, to.RequestURI())
			}
		}
	}
	return pages
}

func TestConfinedAccountsCanFollowEveryLink(t *testing.T) {
	base, root := newCatalogue(t, "hidden-file")
	ctx, admin := t.Context(), newVisitor(t, base)
	admin.logIn("")
	act := func(v *visitor, action, values string, want int) {
		form, err := url.ParseQuery(values)
		require.NoError(t, err)
		status, page, _ := v.post("/ui/actions/"+action, form)
		require.Equal(t, want, status, page)
	}
	const password = "a long enough password"
	visitors := map[string]*visitor{}
	for _, account := range []string{"team", "partner", "guest"} {
		act(admin, "add-account", "type=CONFINED&name="+account, 200)
		require.NoError(t, root.AddIdentity(ctx, account, client.Identity{Identity: account, Type: "USERPASS"}, password))
		visitors[account] = newVisitor(t, base)
		visitors[account].post("/ui/login", url.Values{"user": {account}, "password": {password}})
	}
	require.NoError(t, root.AddRSE(ctx, "FAR", client.RSESettings{}))
	for _, scope := range []string{"team", "partner"} {
		file, set := client.DIDName{Scope: scope, Name: "run/file"}, client.DIDName{Scope: scope, Name: "set"}
		require.NoError(t, root.AddPathScope(ctx, scope, scope))
		require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: scope, Name: file.Name, Bytes: 1}}))
		for _, d := range []client.NewDID{
			{Scope: scope, Name: "set", Type: "DATASET", Children: []client.DIDName{file}},
			{Scope: scope, Name: "box", Type: "CONTAINER", Children: []client.DIDName{set}},
			{Scope: scope, Name: "mixed", Type: "DATASET", Children: []client.DIDName{file, {Scope: "s", Name: "hidden-file"}}},
			{Scope: "s", Name: "hidden-" + scope, Type: "DATASET", Children: []client.DIDName{file}},
		} {
			require.NoError(t, root.AddDIDs(ctx, []client.NewDID{d}))
		}
		for _, rse := range []string{"DISK", "FAR"} {
			require.NoError(t, root.SetAccountLimit(ctx, scope, rse, 1000))
			_, err := root.AddRules(ctx, []client.DIDName{set, {Scope: scope, Name: "mixed"}}, client.NewRule{Account: scope, Copies: 1, RSEExpression: rse})
			require.NoError(t, err)
		}
	}
	require.Contains(t, visitors["guest"].followAllLinks("/ui/")["/ui/"], "You may read no scope")
	act(admin, "grant-scope", "account=root&scope=partner", 400)
	act(admin, "grant-scope", "account=guest&scope=partnre", 400)
	for _, account := range []string{"team", "guest"} {
		act(admin, "grant-scope", "scope=partner&account="+account, 200)
		pages := visitors[account].followAllLinks("/ui/", "/ui/search?q=a", "/ui/search?q=DISK", "/ui/search?q=bytes=1")
		require.Contains(t, pages["/ui/dids/partner/box"], "Details")
		require.Contains(t, pages["/ui/dids/partner/mixed"], "content is not shown")
		for address, page := range pages {
			assert.NotContains(t, page, "hidden-", address)
			if account == "guest" || strings.HasPrefix(address, "/ui/dids/partner/") {
				assert.NotContains(t, strings.ReplaceAll(page, "/ui/actions/add-api-key", ""), `href="/ui/actions/`, address)
			}
		}
	}
	for _, path := range strings.Fields("samples rses rses/DISK accounts/root requests reports actions/add-node dids/s/hidden-file") {
		status, _, _ := visitors["team"].get("/ui/" + path)
		assert.Equal(t, 403, status, path)
	}
	act(visitors["team"], "add-did", "did=team:new&type=DATASET", 200)
	act(admin, "revoke-scope", "account=guest&scope=partner", 200)
	status, _, _ := visitors["guest"].get("/ui/dids/partner/set")
	require.Equal(t, 403, status)
}
