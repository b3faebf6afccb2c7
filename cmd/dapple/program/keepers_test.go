//go:build !windows

package program

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

// throughProxy lets all later commands pass their requests to edit, before the node gets them.
func (l *laboratory) throughProxy(edit func(*http.Request)) {
	l.t.Helper()
	node, err := url.Parse(l.urls[0])
	require.NoError(l.t, err)
	forward := testproxy.To(node)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		edit(r)
		forward.ServeHTTP(w, r)
	}))
	l.t.Cleanup(proxy.Close)
	l.logIn([]string{proxy.URL}, "")
}

// withoutKeepers makes the node ignore the request for keepers.
func (l *laboratory) withoutKeepers() {
	l.t.Helper()
	l.throughProxy(func(r *http.Request) {
		body, err := io.ReadAll(r.Body)
		assert.NoError(l.t, err)
		r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte(`"keepers":true`), []byte(`"keepers":null`), 1)))
	})
}

func TestKeepersSayUntilWhen(t *testing.T) {
	l, lasting := newKeptElsewhere(t, map[string]string{"a": "1", "b": "2", "c": "3"})
	for _, words := range []string{
		"did add lab:week lab:a lab:b --lifetime 7d", "did add lab:month lab:a --lifetime 30d", "did add lab:top --type container lab:week lab:month",
		"account add joe", "account quota joe DISK2=unlimited", "did meta lab:c lifetime=3d --yes",
	} {
		l.prints(words)
	}
	joes := strings.TrimSpace(l.prints("rule add lab:top 1 DISK2 --owner joe --lifetime 20d"))
	root, query := l.rootClient(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: "all"}}, Keepers: true}
	files, err := client.Collect(root.ListReplicas(t.Context(), query))
	require.NoError(t, err)
	asJSON, err := client.Collect(client.Lines[client.Replicas](t.Context(), root, []string{"replicas", "list"}, nil, query))
	require.NoError(t, err)
	days := map[string]map[string]int{}
	for i, f := range files {
		require.Equal(t, asJSON[i].Keepers, f.Keepers)
		days[f.Name] = map[string]int{}
		for _, rule := range f.Keepers.Rules {
			require.Equal(t, []string{"DISK2"}, rule.RSEs)
			require.Equal(t, rule.ID == lasting, rule.Trusted)
			if days[f.Name][rule.ID] = 0; !rule.Lasts() {
				until, err := time.Parse(time.RFC1123, rule.Until)
				require.NoError(t, err)
				days[f.Name][rule.ID] = int(time.Until(until).Round(24*time.Hour).Hours() / 24)
			}
		}
	}
	require.Equal(t, map[string]map[string]int{"a": {lasting: 0, joes: 20}, "b": {lasting: 0, joes: 7}, "c": {lasting: 3}}, days)
}

func TestCommandsAreSafeAtANodeWithoutKeepers(t *testing.T) {
	l, rule := newWithoutOriginals(t)
	l.renameOnDisk("here", "there")
	l.moveOnce()
	folder, backup := l.disk("data"), l.stored("backup/lab")
	l.withoutKeepers()
	const unknown = "the node does not say which rules keep a copy"
	for _, words := range []string{"free data/there --yes", "did rename lab:here lab:there --yes", "verify lab:there"} {
		code, _, said := l.run(words)
		require.NotZero(t, code, words)
		require.Contains(t, said, unknown, words)
	}
	l.fails(0, "this may give up the last copies of files, because the search for them has failed: "+unknown, "rule delete "+rule)
	require.Equal(t, folder, l.disk("data"))
	require.Equal(t, backup, l.stored("backup/lab"))
}

// newWithApplication returns a laboratory in which the application app has registered the file app:f at MAIN.
func newWithApplication(t *testing.T) *laboratory {
	t.Helper()
	l := newLaboratory(t, map[string]string{"unused": "0"})
	l.prints("rse add MAIN main")
	l.prints("rse add SPARE spare")
	password := strings.TrimSpace(l.prints("account add-application app MAIN --quota 1MB"))
	app, err := client.New(client.Config{URLs: l.urls, User: "app", Password: password, Account: "app"})
	require.NoError(t, err)
	t.Cleanup(app.Close)
	l.write("main", map[string]string{"app/f": "1"})
	require.NoError(t, app.AddReplicas(t.Context(), "MAIN", []client.NewFile{{Scope: "app", Name: "f", Bytes: 1, Adler32: "00320032"}}))
	return l
}

func TestWarningsKnowTheOriginalOfAnApplication(t *testing.T) {
	l := newWithApplication(t)
	for _, scratch := range []string{"MAIN", "SPARE"} { // only scratch space needs the warnings
		l.prints("rse attribute " + scratch + " keep_last_copies=false")
	}
	l.prints("did add app:set app:f")
	rule := strings.TrimSpace(l.prints("rule add app:set 2 MAIN|SPARE --wait"))
	l.saysNothingOfLastCopies("rule delete " + rule)
	l.fails(0, "no original of app:f "+lastCopiesWarning, "rule delete --purge "+rule)
	l.prints("rule update --endless " + rule)
	l.saysNothingOfLastCopies("did delete app:set")
	require.Eventually(t, func() bool {
		l.moveOnce("--greedy")
		return len(l.stored("spare")) == 0
	}, time.Minute, 50*time.Millisecond)
	require.Equal(t, map[string]string{"app/f": "1"}, l.stored("main"))
}

func TestDrainMovesTheOriginalOfAnApplication(t *testing.T) {
	l := newWithApplication(t)
	l.prints("rule add app:f 1 SPARE --lifetime 30d --wait")
	l.prints("rse update MAIN --no-write")
	l.fails(exitFailure, "dapple account add-application app NEW_RSE", "rse drain MAIN")
	l.prints("account add-application app SPARE --quota 1MB")
	code, _, said := l.run("rse drain MAIN")
	require.Equal(t, exitFailure, code)
	require.Contains(t, said, "1 originals of applications, such as app:f")
	rule := ""
	for _, printed := range regexp.MustCompile(`(?m)^ +(RULE=\$\()?dapple ([^)\n]*)`).FindAllStringSubmatch(said, -1) {
		if out := l.prints(strings.NewReplacer("$RULE", rule, "'", "").Replace(printed[2])); printed[1] != "" {
			rule = strings.TrimSpace(out)
		}
	}
	l.fails(0, "MAIN may be switched off", "rse drain MAIN --interval 1s")
	files, err := client.Collect(l.rootClient().ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "app", Name: "f"}}, Keepers: true}))
	require.NoError(t, err)
	require.Equal(t, map[string]string{"SPARE": "app"}, files[0].Keepers.Originals)

	l.withoutKeepers()
	code, _, said = l.run("rse drain MAIN")
	require.NotZero(t, code)
	require.NotContains(t, said, "may be switched off")
}
