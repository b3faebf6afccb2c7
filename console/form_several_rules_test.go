package console_test

import (
	"html"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// stuckRules gives each file a rule at CLOSED, an RSE that cannot be written to.
func stuckRules(t *testing.T, root *client.Client, files ...string) (ids []string) {
	t.Helper()
	ctx, writable := t.Context(), false
	require.NoError(t, root.AddRSE(ctx, "CLOSED", client.RSESettings{}))
	require.NoError(t, root.SetAccountLimit(ctx, "root", "CLOSED", -1))
	require.NoError(t, root.UpdateRSE(ctx, "CLOSED", client.RSEUpdate{Writable: &writable}))
	for _, name := range files {
		made, err := root.AddRules(ctx, []client.DIDName{{Scope: "s", Name: name}}, client.NewRule{Copies: 1, RSEExpression: "CLOSED", IgnoreAvailability: true})
		require.NoError(t, err)
		ids = append(ids, made...)
	}
	return ids
}

// A link does not promise all stuck rules if others are on the next page.
func TestMoreStuckRulesThanAPageHas(t *testing.T) {
	base, root := newCatalogue(t)
	names, files := make([]string, 102), make([]client.NewFile, 102)
	for i := range names {
		names[i] = "f" + strconv.Itoa(i)
		files[i] = client.NewFile{Scope: "s", Name: names[i], Bytes: 1, Adler32: "00000001"}
	}
	require.NoError(t, root.AddReplicas(t.Context(), "DISK", files))
	stuckRules(t, root, names...)
	v := newVisitor(t, base)
	v.logIn("")
	for _, path := range []string{"/ui/rules?state=attention", "/ui/accounts/root"} {
		_, page, _ := v.get(path)
		require.Contains(t, page, ">Retry these ", path)
		require.NotContains(t, page, ">Retry all ", path)
	}
}

func TestSeveralRulesAtOnce(t *testing.T) {
	base, root := newCatalogue(t, "a", "b", "c")
	ids := stuckRules(t, root, "a", "b", "c")
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/rules?rse=CLOSED")
	require.Equal(t, 3, strings.Count(page, `type="checkbox" name="rule"`))
	link := regexp.MustCompile(`href="([^"]*)">Retry all 3<`).FindStringSubmatch(page)
	require.NotNil(t, link)
	all := html.UnescapeString(link[1])
	_, page, _ = v.get(all)
	require.Contains(t, page, "<h1>Retry 3 rules</h1>")
	require.Contains(t, html.UnescapeString(page), `; do dapple rule update "$id" --retry; done`)
	for _, id := range ids {
		require.Contains(t, page, `href="/ui/rules/`+id+`"`, "the page names each rule")
		require.Contains(t, page, base+"/rules/"+id, "and has its line with curl")
	}
	_, page, _ = v.post(all, nil)
	require.Contains(t, page, "3 rules retry their stuck copies.")

	// One of the chosen rules is gone: the others end.
	gone := strings.Repeat("0", 32)
	_, page, _ = v.post("/ui/actions/delete-rule?"+url.Values{"rule": {gone, ids[0], ids[1], ids[0]}}.Encode(), nil)
	require.Contains(t, page, "2 rules end within the hour.")
	require.Contains(t, page, "1 of 3 did not change: 00000000.")
	for i, id := range ids {
		rule, err := root.GetRule(t.Context(), id)
		require.NoError(t, err)
		require.Equal(t, i < 2, rule.ExpiresAt != nil)
	}
	status, _, _ := v.post("/ui/actions/delete-rule?rule="+gone+"&rule=1"+gone[1:], nil)
	require.Equal(t, 404, status, "nothing has changed")
	status, _, _ = v.post("/ui/actions/approve-rule?"+url.Values{"rule": ids}.Encode(), nil)
	require.Equal(t, 400, status)

	_, page, _ = v.get("/ui/rules?rse=DISK")
	require.Contains(t, page, "No rules match.")
	_, page, _ = v.get("/ui/rules?rse=NONE")
	requireWrong(t, page, "rse", "No RSE is called")
}

func TestStuckRuleOffersToOpenOnlyAClosedRSE(t *testing.T) {
	base, root := newCatalogue(t, "f")
	path := "/ui/rules/" + stuckRules(t, root, "f")[0]
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get(path)
	require.Contains(t, page, `id="open-CLOSED"`)
	require.NoError(t, root.UpdateRSE(t.Context(), "CLOSED", client.RSEUpdate{Writable: new(true)}))
	_, page, _ = v.get(path)
	require.NotContains(t, page, `id="open-CLOSED"`)
}
