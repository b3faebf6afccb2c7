package readme

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// offered finds the lines that a page of the console offers for a shell.
var offered = regexp.MustCompile(`<div class="line"><code>([^<]*)</code>`)

// consolePages are those that show something.
var consolePages = []string{
	"", "dids", "dids?scope=s&name=f", "dids/s/d", "dids/s/f1", "search?q=f", "unread", "rules", "rules?state=STUCK&account=root", "rses",
	"rses?expression=DISK", "rses/DISK", "requests", "copies", "copies?file=s:f1", "bad", "bad?state=BAD&rse=DISK", "accounts", "accounts/root",
	"settings", "reports", "reports?show=growth", "reports?show=moved", "reports?show=datasets", "reports?show=space&by=account",
	"dids?scope=s&sort=-bytes", "dids?scope=s&prefix=&type=all&name=00000001",
}

// consoleActions are the changes that the console makes, each twice: once for dapple, and once for curl. RULE1 and so
// on are rules that wait for approval.
var consoleActions = map[string][2]string{
	"declare-bad":         {"did=s:f1&rse=DISK&reason=wrong checksum", "did=s:f2&rse=DISK&reason=it's gone"},
	"declare-several-bad": {"replicas=s:f3\ns:f4&rse=DISK&reason=lost", "replicas=s:f5&rse=DISK&reason=lost"},
	"set-state":           {"did=s:f6&rse=DISK&state=UNAVAILABLE", "did=s:f7&rse=DISK&state=UNAVAILABLE"},
	"set-available":       {"did=s:f6&rse=DISK", "did=s:f7&rse=DISK"},
	"add-rule":            {"did=s:f8&copies=1&expression=DISK&days=2&comment=for the shift", "did=s:f9&copies=1&expression=DISK"},
	"approve-rule":        {"rule=RULE1", "rule=RULE2"},
	"boost-rule":          {"rule=RULE3", "rule=RULE4"},
	"deny-rule":           {"rule=RULE5&comment=no space", "rule=RULE6&comment=no space"},
	"delete-rule":         {"rule=RULE7", "rule=RULE8"},
	"add-rse":             {"name=NEW1&type=TAPE", "name=NEW2&type=DISK"},
	"add-protocol":        {"rse=DISK&address=davs://one.example.org:443/data", "rse=DISK&address=davs://two.example.org/data"},
	"add-did":             {"did=s:d1&type=DATASET&content=s:f1\ns:f2", "did=s:c1&type=CONTAINER&content=s:d"},
	"set-writes":          {"rse=OTHER&writes=off", "rse=OTHER&writes=on"},
	"add-account":         {"name=ann&type=USER&email=ann@example.org", "name=bob&type=USER"},
	"add-scope":           {"name=user.ann&account=root", "name=user.bob"},
	"set-quota":           {"account=root&rse=OTHER&bytes=5TB", "account=root&rse=OTHER&bytes=unlimited"},
}

// consoleSteps are changes that depend on those before them. They are made once with dapple, and once with curl. WAY
// stands for a number that differs between the two. The pages of the second group need what the first one has made.
var consoleSteps = [][]string{{
	"add-identity?account=root&identity=/CN=joeWAY&type=X509&email=joe@example.org",
	"delete-identity?account=root&identity=/CN=joeWAY&type=X509",
	"set-attribute?rse=OTHER&key=site&value=north", "delete-attribute?rse=OTHER&key=site",
	"set-distance?rse=DISK&destination=OTHER&distance=3", "delete-distance?rse=DISK&destination=OTHER",
	"add-protocol?rse=OTHER&address=davs://old.example.org:443/data", "delete-protocol?rse=OTHER&address=davs://old.example.org:443/data",
	`add-subscription?name=rawWAY&account=root&comment=all&filter={"scope": ["s"]}&rules=[{"copies": 1, "rse_expression": "DISK", "activity": "Staging"}]`,
}, {
	`change-subscription?name=rawWAY&account=root&comment=some&filter={"project": ["p"]}&rules=[{"copies": 1, "rse_expression": "DISK", "activity": "Staging"}]`,
	"end-subscription?name=rawWAY&account=root",
	"set-setting?setting=lost-grace&value=48h", "reset-setting?setting=lost-grace", "set-permission?action=add_scope&value=admin",
	"resume-deletions?ended=yes",
}}

// TestLinesOfTheConsole pastes the lines that the pages of the console offer into a shell. Each works as it stands.
func TestLinesOfTheConsole(t *testing.T) {
	testrun.Slow(t)
	for _, tool := range []string{"bash", "curl", "grep", "cut", "tr"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not here", tool)
		}
	}
	base := testcluster.Start(t, 1).URLs()[0]
	rules := fillConsole(t, base)
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	browser := http.Client{Jar: jar}
	answer, err := browser.PostForm(base+"/ui/login", url.Values{"user": {testcluster.User}, "password": {testcluster.Password}})
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	lines := func(page string) (login string, commands, curls []string) {
		t.Helper()
		answer, err := browser.Get(base + "/ui/" + page)
		require.NoError(t, err)
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, answer.StatusCode, page)
		for _, line := range offered.FindAllStringSubmatch(string(body), -1) {
			switch text := html.UnescapeString(line[1]); {
			case strings.HasPrefix(text, "dapple "):
				commands = append(commands, text)
			case strings.HasPrefix(text, "curl "):
				curls = append(curls, text)
			default:
				login = text
			}
		}
		require.NotEmpty(t, commands, page)
		require.NotEmpty(t, curls, page)
		return login, commands, curls
	}

	login, _, _ := lines("rules")
	script := []string{
		strings.NewReplacer("USER", testcluster.User, "PASSWORD", testcluster.Password).Replace(login),
		"dapple login --url " + base + " --user " + testcluster.User,
	}
	for _, page := range consolePages {
		_, commands, curls := lines(page)
		script = slices.Concat(script, commands, curls)
	}
	for action, values := range consoleActions {
		for i, query := range values {
			for n, rule := range rules {
				query = strings.ReplaceAll(query, fmt.Sprintf("RULE%d", n+1), rule)
			}
			_, commands, curls := lines("actions/" + action + "?" + encoded(query))
			script = append(script, [][]string{commands, curls}[i]...)
		}
	}
	paste(t, script)
	for _, steps := range consoleSteps {
		script = script[:2] // the logins
		for way := range 2 {
			for _, step := range steps {
				action, query, _ := strings.Cut(strings.ReplaceAll(step, "WAY", fmt.Sprint(way)), "?")
				_, commands, curls := lines("actions/" + action + "?" + encoded(query))
				script = append(script, [][]string{commands, curls}[way]...)
			}
		}
		paste(t, script)
	}

	root := rootOf(t, base)
	for _, n := range []int{0, 1} {
		rule, err := root.GetRule(t.Context(), rules[n])
		require.NoError(t, err)
		require.NotEqual(t, "WAITING_APPROVAL", rule.State)
		_, err = root.GetRule(t.Context(), rules[4+n])
		require.ErrorIs(t, err, client.ErrNotFound, "a rule that is denied is gone")
	}
}

// encoded escapes the values of a query.
func encoded(query string) string {
	values := url.Values{}
	for part := range strings.SplitSeq(query, "&") {
		key, value, _ := strings.Cut(part, "=")
		values.Set(key, value)
	}
	return values.Encode()
}

// paste runs lines in one shell. Each must succeed.
func paste(t *testing.T, lines []string) {
	t.Helper()
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, ".curlrc"), []byte("silent\nshow-error\nfail-with-body\n"), 0o644))
	script := "set -eo pipefail\nset -x\n" + strings.Join(lines, "\n")
	cmd := exec.CommandContext(t.Context(), "bash", "-c", script)
	cmd.Dir = t.TempDir()
	cmd.Env = environ.Dapple("XDG_CONFIG_HOME="+cmd.Dir, "CURL_HOME="+folder, "PATH="+filepath.Dir(sharedProgram(t))+":"+os.Getenv("PATH"), "DAPPLE_PASSWORD="+testcluster.Password)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out[max(0, len(out)-3000):]))
}

func rootOf(t *testing.T, base string) *client.Client {
	t.Helper()
	root, err := client.New(client.Config{URLs: []string{base}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(root.Close)
	return root
}

// fillConsole adds what the pages are about, and returns rules that wait for approval.
func fillConsole(t *testing.T, base string) (rules []string) {
	t.Helper()
	root, ctx := rootOf(t, base), t.Context()
	require.NoError(t, root.AddScope(ctx, "root", "s"))
	for _, rse := range []string{"DISK", "OTHER"} {
		require.NoError(t, root.AddRSE(ctx, rse, client.RSESettings{}))
		require.NoError(t, root.SetAccountLimit(ctx, "root", rse, -1))
	}
	dataset := client.NewDID{Scope: "s", Name: "d", Type: "DATASET"}
	for i := range 9 {
		name := fmt.Sprintf("f%d", i+1)
		require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "s", Name: name, Bytes: 1, Adler32: "00000001"}}))
		dataset.Children = append(dataset.Children, client.DIDName{Scope: "s", Name: name})
	}
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{dataset}))
	for _, file := range dataset.Children[:8] {
		ids, err := root.AddRules(ctx, []client.DIDName{file}, client.NewRule{Copies: 1, RSEExpression: "OTHER", AskApproval: true})
		require.NoError(t, err)
		rules = append(rules, ids...)
	}
	return rules
}
