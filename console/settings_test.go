package console_test

import (
	"crypto/sha256"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// send submits the form of an action, with values written as a query.
func (v *visitor) send(action, query string) (status int, page string) {
	v.t.Helper()
	values, err := url.ParseQuery(query)
	require.NoError(v.t, err)
	status, page, _ = v.post("/ui/actions/"+action, values)
	return status, page
}

func TestSettingUp(t *testing.T) {
	base, root := newCatalogue(t)
	require.NoError(t, root.AddRSE(t.Context(), "FAR", client.RSESettings{}))
	v := newVisitor(t, base)
	v.logIn("")
	const rules = `rules=[{"copies": 1, "rse_expression": "DISK", "activity": "Data Consolidation"}]`
	for _, step := range []struct{ action, values, page, shows string }{
		{"set-attribute?rse=DISK", "key=site&value=CERN", "rses/DISK", "<dt>site</dt><dd>CERN</dd>"},
		{"set-attribute?rse=DISK", "key=site&value=DESY", "rses/DISK", "<dt>site</dt><dd>DESY</dd>"},
		{"set-distance?rse=DISK", "destination=FAR&distance=3", "rses/DISK", "<dt>to FAR</dt><dd>3</dd>"},
		{"set-distance?rse=DISK", "destination=FAR&distance=4", "rses/DISK", "<dt>to FAR</dt><dd>4</dd>"},
		{"add-identity?account=root", "identity=/CN=ann&type=X509", "accounts/root", "<dt>Certificate</dt><dd>/CN=ann</dd>"},
		{"add-subscription", `name=raw&account=root&filter={"scope": ["s"]}&` + rules, "subscriptions", ">Active<"},
		{"end-subscription?account=root&name=raw", "", "subscriptions", ">Inactive<"},
		{"set-setting", "setting=lost-grace&value=48h", "settings", "<code>48h</code>"},
		{"set-permission", "action=del_rule&value=admin or self", "settings", "<code>admin or self</code>"},
		{"reset-setting?setting=permission/del_rule", "", "settings", "permissions of the policy"},
	} {
		status, page := v.send(step.action, step.values)
		require.Equal(t, 200, status, page)
		require.Contains(t, page, `class="notice good"`, step.action)
		_, page, _ = v.get("/ui/" + step.page)
		require.Contains(t, page, step.shows, step.action)
	}
	for _, refused := range []struct{ action, values, field, says string }{
		{"set-distance?rse=DISK", "destination=FAT&distance=1", "destination", "Did you mean FAR?"},
		{"add-identity?account=root", "identity=ann&type=USERPASS", "password", "needs a password"},
		{"add-identity?account=root", "identity=/CN=ann&type=X509", "identity", "already"},
		{"add-subscription", "name=new&account=root&filter=scope&" + rules, "filter", "not JSON"},
		{"add-subscription", `name=new&account=root&filter={"scope": 1}&` + rules, "filter", ""},
		{"add-subscription", `name=new&account=root&filter={}&rules=[{"copies": "x"}]`, "rules", ""},
		{"add-subscription", "name=raw&account=root&filter={}&" + rules, "name", "raw"},
		{"add-subscription", "name=" + strings.Repeat("n", 100) + "&account=root&filter={}&" + rules, "name", "cannot be called"},
		{"set-setting", "setting=grace&value=48h", "setting", "unknown setting"},
		{"set-setting", "setting=lost-grace&value=long", "value", ""},
		{"set-permission", "action=fly&value=admin", "action", "fly"},
		{"set-permission", "action=del_rule&value=admin or", "value", ""},
	} {
		_, page := v.send(refused.action, refused.values)
		requireWrong(t, page, refused.field, refused.says)
	}
}

// follow returns the action behind the link that a page has for it.
func (v *visitor) follow(page, action string) string {
	v.t.Helper()
	_, text, _ := v.get("/ui/" + page)
	link := regexp.MustCompile(`href="/ui/actions/(` + action + `[^"]*)"`).FindStringSubmatch(text)
	require.NotNil(v.t, link, action)
	return html.UnescapeString(link[1])
}

func TestRemoving(t *testing.T) {
	testrun.Slow(t)
	base, root := newCatalogue(t)
	require.NoError(t, root.AddRSE(t.Context(), "FAR", client.RSESettings{}))
	require.NoError(t, root.AddAccount(t.Context(), "ann", "USER", ""))
	require.NoError(t, root.AddAccount(t.Context(), "joe", "USER", ""))
	require.NoError(t, root.AddIdentity(t.Context(), "joe", client.Identity{Identity: "joe", Type: "USERPASS"}, "long secret"))
	v, joe := newVisitor(t, base), newVisitor(t, base)
	v.logIn("")
	joe.post("/ui/login", url.Values{"user": {"joe"}, "password": {"long secret"}})
	for _, step := range []struct{ add, values, page, remove, shows string }{
		{"set-attribute?rse=DISK", "key=site&value=CERN", "rses/DISK", "delete-attribute", "CERN"},
		{"set-distance?rse=DISK", "destination=FAR&distance=3", "rses/DISK", "delete-distance", "to FAR"},
		{"add-protocol?rse=DISK", "address=davs://se.example.org/data", "rses/DISK", "delete-protocol", "se.example.org"},
		{"add-protocol?rse=DISK", "address=davs://[2001:db8::1]:443/data", "rses/DISK", "delete-protocol", "[2001:db8::1]:443"},
		{"add-protocol?rse=DISK", "address=file:///data", "rses/DISK", "delete-protocol", "file://"},
		{"add-identity?account=ann", "identity=/CN=Ann %26 Co&type=X509", "accounts/ann", "delete-identity", "/CN=Ann &amp; Co"},
	} {
		_, page := v.send(step.add, step.values)
		require.Contains(t, page, `class="notice good"`, step.values)
		remove := v.follow(step.page, step.remove)
		_, page, _ = joe.get("/ui/" + step.page)
		require.NotContains(t, page, step.remove)
		status, _ := joe.send(remove, "")
		require.Equal(t, 403, status, remove)
		_, page, _ = v.get("/ui/" + step.page)
		require.Contains(t, page, step.shows)
		_, page = v.send(remove, "")
		require.Contains(t, page, `class="notice good"`, remove)
		_, page, _ = v.get("/ui/" + step.page)
		require.NotContains(t, page, step.shows)
	}
	status, _ := joe.send("add-node", "")
	require.Equal(t, 403, status)

	v.send("add-protocol?rse=DISK", "address=file:///data")
	v.send("add-protocol?rse=DISK", "address=file://localhost/data")
	_, page := v.send("delete-protocol?rse=DISK&address=file://", "")
	require.Contains(t, page, "only after the other file addresses")
	_, page = v.send(v.follow("accounts/root", "delete-identity"), "")
	require.Contains(t, page, "the only identity of root")
	v.send(v.follow("accounts/joe", "delete-identity"), "")
	_, _, at := joe.get("/ui/rules")
	require.Equal(t, "/ui/login", at.Path, "the login has ended with its identity")
}

// A form that changes something starts with the present values.
func TestChanging(t *testing.T) {
	base, root := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("")
	const rules = `rules=[{"copies": 1, "rse_expression": "DISK", "activity": "Data Consolidation"}]`
	v.send("add-subscription", `name=raw&account=root&comment=first&filter={"pattern": "old"}&`+rules)
	change := v.follow("subscriptions", "change-subscription")
	_, page, _ := v.get("/ui/actions/" + change)
	for _, present := range []string{`value="{"pattern": "old"}"`, `"DISK", "activity": "Data Consolidation"}]</textarea>`, `value="first"`} {
		require.Contains(t, html.UnescapeString(page), present)
	}
	_, page = v.send(change, "filter=new&"+rules)
	requireWrong(t, page, "filter", "not JSON")
	_, page = v.send(change, `comment=second&filter={"pattern": "new"}&`+rules)
	require.Contains(t, page, "raw is changed.")
	changed, err := root.GetSubscription(t.Context(), "root", "raw")
	require.NoError(t, err)
	require.JSONEq(t, `{"pattern": "new"}`, changed.Filter)
	require.Equal(t, "second", *changed.Comment)
	status, _, _ := v.get("/ui/actions/change-subscription?account=root&name=none")
	require.Equal(t, 404, status)

	v.send("set-setting", "setting=lost-grace&value=48h")
	v.send("set-permission", "action=del_rule&value=admin or self")
	for action, present := range map[string]string{`set-setting\?setting`: "48h", `set-permission\?action`: "admin or self"} {
		_, page, _ = v.get("/ui/actions/" + v.follow("settings", action))
		require.Contains(t, page, `value="`+present+`"`)
	}
}

// No page and no address has the password of a new identity.
func TestPasswordOfANewIdentity(t *testing.T) {
	testrun.Slow(t)
	base, _ := newCatalogue(t)
	v := newVisitor(t, base)
	const values = "identity=ann&type=USERPASS&password=long secret"
	status, page := v.send("add-identity?account=root", values)
	require.Equal(t, 401, status)
	require.NotContains(t, page, "long secret")
	v.logIn("")
	status, page = v.send("add-identity?account=stranger", values)
	require.Equal(t, 404, status)
	require.NotContains(t, page, "long secret")
	require.NotContains(t, page, "data-load", "the page would put what is typed into an address")
	_, page = v.send("add-identity?account=root", values)
	require.Contains(t, page, "ann can log in to root.")
	status, _, _ = newVisitor(t, base).post("/ui/login", url.Values{"user": {"ann"}, "password": {"long secret"}})
	require.Equal(t, 200, status)
}

func TestMembers(t *testing.T) {
	v := newVisitor(t, testcluster.Start(t, 3).URLs()[0])
	v.logIn("")
	_, page, _ := v.get("/ui/settings")
	link := regexp.MustCompile(`href="/ui/actions/([^"]*member=node3[^"]*)">Remove<`).FindStringSubmatch(page)
	require.NotNil(t, link)
	remove := html.UnescapeString(link[1])
	_, page, _ = v.get("/ui/actions/" + remove)
	require.Contains(t, page, "dapple cluster remove node3")
	_, page = v.send(v.follow("settings", "add-node"), "")
	token := regexp.MustCompile(`DAPPLE_JOIN_TOKEN=(\w{26})<`).FindStringSubmatch(page)
	require.NotNil(t, token, page)
	require.Contains(t, page, fmt.Sprintf("%x", sha256.Sum256([]byte(token[1]))), "the API got the digest of this token")
	require.Regexp(t, `dapple serve --node-id NAME --data-dir DATA_DIR --join [^, ]+,[^, ]+,[^, ]+`, page)
	status, page := v.send(remove, "force=no")
	require.Equal(t, 409, status)
	require.Contains(t, page, "the next loss would stop all writes")
	status, _ = v.send("demote?member=node3&membership=earlier", "force=yes")
	require.Equal(t, 412, status, "the members have changed since the user saw them")
	_, page = v.send("demote?member=node3", "force=yes")
	require.Contains(t, page, "node3 is a learner")
	_, page = v.send("remove-member?member=node3", "force=yes")
	require.Contains(t, page, "node3 is removed.")
}

func TestNewRSEForFilesWithOwnPaths(t *testing.T) {
	base, root := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("")
	for name, paths := range map[string]string{"OWN": "own", "COMPUTED": "computed"} {
		v.send("add-rse", "type=DISK&name="+name+"&paths="+paths)
		added, err := root.GetRSE(t.Context(), name)
		require.NoError(t, err)
		require.Equal(t, paths == "computed", added.Deterministic)
	}
}
