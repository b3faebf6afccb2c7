package browser

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestCatalogueWithoutRulesShowsNothingAboutThem(t *testing.T) {
	browser, cluster := startBrowser(t), testcluster.Start(t, 1)
	root, err := client.New(client.Config{URLs: cluster.URLs(), Account: "root", User: testcluster.User, Password: testcluster.Password})
	require.NoError(t, err)
	defer root.Close()

	b := openTab(browser, t, cluster.URLs()[0])
	b.logIn(testcluster.User, testcluster.Password)
	requireNoStorage := func(path string) {
		b.open(path)
		require.NotContains(t, ask[string](b, "document.body.textContent"), "dapple rule", path)
		text := ask[string](b, "document.body.innerText + document.getElementById('search').placeholder")
		text = regexp.MustCompile(`GET /\S+`).ReplaceAllString(text, "") // the page of the load names the routes that were called
		require.NotRegexp(t, `(?i)\b(rules?|trash|movers?|moved|transfers?|kept|tombstone|queued)\b`, text, path)
	}
	b.see("First steps")
	requireNoStorage("/ui/")

	ctx, dataset := t.Context(), client.DIDName{Scope: "lab", Name: "all"}
	require.NoError(t, root.AddRSE(ctx, "STORE", client.RSESettings{}))
	require.NoError(t, root.AddScope(ctx, "root", "lab"))
	require.NoError(t, root.SetAccountLimit(ctx, "root", "STORE", 1e9))
	require.NoError(t, root.AddReplicas(ctx, "STORE", []client.NewFile{{Scope: "lab", Name: "f", Bytes: 1000}}))
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{{Scope: "lab", Name: "all", Type: "DATASET", Children: []client.DIDName{{Scope: "lab", Name: "f"}}}}))
	for _, path := range []string{
		"", "dids", "dids?scope=lab&type=all", "dids/lab/f", "dids/lab/all", "rses", "rses/STORE", "bad", "accounts", "accounts/root",
		"reports", "changes", "search?q=nothing", "unread", "top", "settings",
	} {
		requireNoStorage("/ui/" + path)
	}
	for _, action := range []string{
		"add-rse", "add-protocol", "delete-protocol", "set-writes", "set-attribute", "add-account", "set-quota", "add-did",
		"declare-bad", "declare-several-bad", "set-state", "set-permission", "resume-deletions",
	} {
		requireNoStorage("/ui/actions/" + action)
	}

	_, err = root.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Account: "root", Copies: 1, RSEExpression: "STORE"})
	require.NoError(t, err)
	b.open("/ui/dids/lab/all")
	for _, text := range []string{"Rules", "Transfers", "Trash", "New rule", "Kept by"} {
		b.see(text)
	}
	b.open("/ui/actions/add-rse")
	b.see("Keep last copies")
	b.open("/ui/actions/declare-bad")
	b.see("If a rule wants")
}
