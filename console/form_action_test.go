package console_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// Every action does what its page says. The page that confirms it names what it is about.
func TestActions(t *testing.T) {
	base, root := newCatalogue(t, "f", "g")
	ctx := t.Context()
	require.NoError(t, root.AddRSE(ctx, "OTHER", client.RSESettings{}))
	for _, rse := range []string{"DISK", "OTHER"} {
		require.NoError(t, root.SetAccountLimit(ctx, "root", rse, -1))
	}
	v := newVisitor(t, base)
	v.logIn("")
	for _, path := range []string{"/ui/accounts/root", "/ui/rses/DISK"} {
		status, page, _ := v.get(path)
		require.Equal(t, 200, status)
		require.Contains(t, page, "unlimited")
	}
	act := func(name string, settled, open url.Values) {
		t.Helper()
		path := "/ui/actions/" + name + "?" + settled.Encode()
		status, page, _ := v.get(path)
		require.Equal(t, 200, status)
		for _, value := range settled {
			require.Contains(t, page, value[0], "the page names what it is about")
		}
		status, page, at := v.post(path, open)
		require.Equal(t, 200, status, page)
		require.NotContains(t, at.Path, "/actions/", "the action is done")
		require.Contains(t, page, `role="status"`, "the next page says what was done")
		_, page, _ = v.get(at.Path)
		require.NotContains(t, page, `role="status"`, "but only once")
	}
	state := func(rse, name string) string {
		t.Helper()
		for file, err := range root.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "s", Name: name}}, AllStates: true}) {
			require.NoError(t, err)
			return file.States[rse]
		}
		return ""
	}
	rule := func(account string, ask bool) string {
		t.Helper()
		ids, err := root.AddRules(ctx, []client.DIDName{{Scope: "s", Name: "g"}}, client.NewRule{Copies: 1, RSEExpression: "OTHER", Account: account, AskApproval: ask})
		require.NoError(t, err)
		return ids[0]
	}

	act("set-state", url.Values{"did": {"s:f"}, "rse": {"DISK"}}, url.Values{"state": {"UNAVAILABLE"}})
	require.Equal(t, "UNAVAILABLE", state("DISK", "f"))
	act("set-state", url.Values{"did": {"s:f"}, "rse": {"DISK"}}, url.Values{"state": {"AVAILABLE"}})
	act("declare-bad", url.Values{"did": {"s:f"}, "rse": {"DISK"}}, url.Values{"reason": {"checksum"}})
	require.Equal(t, "BAD", state("DISK", "f"))
	status, page, _ := v.post("/ui/actions/declare-bad", url.Values{"did": {"s:f"}, "rse": {"DISK"}, "reason": {"again"}})
	require.Equal(t, 409, status)
	require.Contains(t, page, "Already declared")
	_, page, _ = v.get("/ui/bad?state=BAD")
	require.Contains(t, page, "checksum")
	require.Contains(t, page, "s:f")

	act("add-rule", url.Values{"did": {"s:g"}}, url.Values{"copies": {"1"}, "expression": {"DISK"}, "account": {"root"}, "days": {"2"}, "comment": {"for the shift"}})
	_, page, _ = v.get("/ui/dids/s/g")
	require.Contains(t, page, "1 copy at DISK")

	waiting := rule("root", true)
	act("approve-rule", url.Values{"rule": {waiting}}, nil)
	got, err := root.GetRule(ctx, waiting)
	require.NoError(t, err)
	require.Equal(t, "REPLICATING", got.State)
	act("boost-rule", url.Values{"rule": {waiting}}, nil)
	act("delete-rule", url.Values{"rule": {waiting}}, nil)
	got, err = root.GetRule(ctx, waiting)
	require.NoError(t, err)
	require.NotNil(t, got.ExpiresAt)

	act("add-account", nil, url.Values{"name": {"ann"}, "type": {"USER"}})
	act("set-quota", url.Values{"account": {"ann"}, "rse": {"OTHER"}}, url.Values{"bytes": {"1TB"}})
	act("add-scope", nil, url.Values{"name": {"user.ann"}, "account": {"ann"}})
	_, page, _ = v.get("/ui/accounts/ann")
	require.Contains(t, page, "of 1.0 TB")
	require.Contains(t, page, "user.ann")
	act("add-rse", nil, url.Values{"name": {"NEW"}, "type": {"TAPE"}})
	act("set-writes", url.Values{"rse": {"NEW"}, "writes": {"off"}}, nil)
	_, page, _ = v.get("/ui/rses/NEW")
	require.Contains(t, page, "turned off: write")
	require.Contains(t, page, "kept until you delete their files")
	_, page, _ = v.get("/ui/actions/set-writes?rse=NEW&writes=on")
	require.Contains(t, page, "<h1>Turn writes on</h1>")
	_, page, _ = v.post("/ui/actions/add-did", url.Values{"did": {" s:new "}, "type": {"DATASET"}})
	require.Contains(t, page, `href="/ui/dids/s/new">Show it`, "spaces around a name are no part of it")
	waiting = rule("ann", true)
	act("deny-rule", url.Values{"rule": {waiting}}, url.Values{"comment": {"no space"}})
	_, err = root.GetRule(ctx, waiting)
	require.ErrorIs(t, err, client.ErrNotFound)
}

// Scripts ask for the lines for a shell while a person types. The typed text stays, even if the login has ended.
func TestFormsStayWhileSomebodyTypes(t *testing.T) {
	base, _ := newCatalogue(t, "f")
	v := newVisitor(t, base)
	typed := func(query string) (status int, page string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, base+"/ui/actions/add-rule?"+query, nil)
		require.NoError(t, err)
		r.Header.Set("X-Dapple-Page", base+"/ui/actions/add-rule")
		answer, err := v.http.Do(r)
		require.NoError(t, err)
		require.Empty(t, answer.Header.Get("X-Dapple-Redirect"))
		status, page, _ = v.read(answer)
		return status, page
	}
	status, _ := typed("did=s:f")
	require.Equal(t, 204, status, "there is no login")
	form := url.Values{"name": {"TYPED"}, "type": {"DISK"}}
	status, page, _ := v.post("/ui/actions/add-rse", form)
	require.Equal(t, 401, status)
	require.Contains(t, page, `<input type="hidden" name="name" value="TYPED">`, "the form can be sent again")
	require.Contains(t, page, `href="/ui/login" target="_blank"`)

	v.logIn("")
	status, _ = typed("did=s")
	require.Equal(t, 204, status, "half a name has no command")
	status, page = typed("did=s:f")
	require.Equal(t, 200, status)
	require.Contains(t, page, "dapple rule add s:f")
	status, page, _ = v.post("/ui/actions/add-rse", form)
	require.Equal(t, 200, status)
	require.Contains(t, page, "TYPED is added.")
}

// wrongFields returns what a page says beside each field that it marks as wrong, and the field with the focus.
func wrongFields(t *testing.T, page string) (said map[string]string, focus string) {
	t.Helper()
	said = map[string]string{}
	for _, control := range regexp.MustCompile(`<(?:input|select|textarea) [^>]*name="(\w+)"[^>]*>`).FindAllStringSubmatch(page, -1) {
		if strings.Contains(control[0], " autofocus") {
			require.Empty(t, focus, "two fields have the focus")
			focus = control[1]
		}
		if id := regexp.MustCompile(`aria-invalid="true" aria-describedby="([\w-]+)`).FindStringSubmatch(control[0]); id != nil {
			text := regexp.MustCompile(`id="` + id[1] + `"[^>]*>(.*?)</p>`).FindStringSubmatch(page)
			require.NotNil(t, text, "nothing describes %s", control[1])
			said[control[1]] = html.UnescapeString(regexp.MustCompile(`<.*?>`).ReplaceAllString(text[1], ""))
		}
	}
	return said, focus
}

// requireWrong checks that a page marks these fields and no others. The pairs are names and parts of what it says about
// them; the first field has the focus.
func requireWrong(t *testing.T, page string, pairs ...string) {
	t.Helper()
	said, focus := wrongFields(t, page)
	require.Len(t, said, len(pairs)/2, "wanted %q in %s", pairs, page)
	for i := 0; i < len(pairs); i += 2 {
		require.Contains(t, said[pairs[i]], pairs[i+1], "%q", said)
	}
	require.Equal(t, pairs[0], focus)
}

func TestProblemsStandBesideTheirFields(t *testing.T) {
	base, root := newCatalogue(t, "f")
	require.NoError(t, root.AddAccount(t.Context(), "higgs", "GROUP", ""))
	require.NoError(t, root.SetAccountLimit(t.Context(), "root", "DISK", -1))
	v := newVisitor(t, base)
	v.logIn("")
	for sent, want := range map[string][]string{
		"add-rule did=f&copies=one&expression=&account=root":      {"did", "SCOPE:NAME", "copies", "whole number", "expression", "Where is missing"},
		"add-rule did=s:f&copies=&expression=DISK&account=root":   {"copies", "Copies is missing"},
		"add-rule did=s:f&copies=1&expression=DISC&account=root":  {"expression", "No RSE matches “DISC”. Did you mean DISK?"},
		"add-rule did=s:f&copies=1&expression=DISK|&account=root": {"expression", "such as tier=2"},
		"add-rule did=s:g&copies=1&expression=DISK&account=root":  {"did", "s:g"},
		"add-rule did=s:f&copies=1&expression=DISK&account=higs":  {"account", "Did you mean higgs?"},
		"add-rule did=s:f&copies=2&expression=DISK&account=root":  {"copies", "too few RSEs"},
		"add-rule did=s:f&copies=1&expression=DISK&account=higgs": {"expression", "higgs has too little quota at DISK. Choose another RSE, or ask an admin to set a quota. Quotas of higgs: none at DISK"},
		"add-rse name=lower&type=DISK":                            {"name", "Use capitals"},
		"add-rse name=DISK&type=TAPE":                             {"name", "already exists"},
		"add-did did=s:set&type=DATASET&content=s:none":           {"content", "s:none"},
		"add-scope name=new&account=stranger":                     {"account", "No account is called “stranger”."},
		"set-quota account=root&rse=DISC&bytes=1TB":               {"rse", "Did you mean DISK?"},
		"set-quota account=root&rse=DISK&bytes=much":              {"bytes", "such as 1000, 20GB"},
	} {
		name, query, _ := strings.Cut(sent, " ")
		typed, err := url.ParseQuery(query)
		require.NoError(t, err)
		status, page, _ := v.post("/ui/actions/"+name, typed)
		require.GreaterOrEqual(t, status, 400, sent)
		requireWrong(t, page, want...)
		for field, value := range typed {
			text := regexp.QuoteMeta(value[0])
			kept := `name="` + field + `"([^>]* value="` + text + `"|.*value="` + text + `" selected|[^>]*>` + text + `</textarea>)`
			require.Regexp(t, kept, page, "%s: what was typed stays", sent)
		}
	}
}

func TestProblemsOfFiltersAndLogins(t *testing.T) {
	base, _ := newCatalogue(t, "f")
	v := newVisitor(t, base)
	_, page, _ := v.post("/ui/login", url.Values{"user": {"ann"}, "password": {"guess"}})
	requireWrong(t, page, "password", "not correct")
	_, page, _ = v.post("/ui/login", url.Values{"method": {"token"}, "token": {"guess"}})
	requireWrong(t, page, "token", "not valid")
	v.logIn("")
	for path, want := range map[string][]string{
		"rses?expression=DISK|":                {"expression", "such as tier=2"},
		"bad?rse=NONE":                         {"rse", "No RSE is called “NONE”."},
		"copies?from=DISK&to=DISK|":            {"to", "such as tier=2"},
		"copies?from=DISK|&to=DISK":            {"from", "such as tier=2"},
		"changes?scope=s&rse_expression=DISK|": {"rse_expression", "such as tier=2"},
	} {
		_, page, _ = v.get("/ui/" + path)
		requireWrong(t, page, want...)
	}
}
