package browser

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// TestConsole uses the console of one cluster in several ways. Those that change its catalogue come
// late, and the one that stops a node comes last.
func TestConsole(t *testing.T) {
	s := newSite(t)
	old := openTab(s.browser, t, s.URLs()[2])
	old.logIn(testcluster.User, testcluster.Password)
	for _, use := range []struct {
		name string
		test func(*testing.T, *site)
	}{
		{"user without rights", testUserWithoutRights},
		{"every stop of the tab key", testStops},
		{"escape leads back", testEscape},
		{"charts", testCharts},
		{"parts of pages", testParts},
		{"review of access", testAccessReview},
		{"operator tasks", testOperatorTasks},
		{"tasks by keyboard", testTasksByKeyboard},
	} {
		t.Run(use.name, func(t *testing.T) { use.test(t, s) })
	}
	t.Run("node is gone", func(t *testing.T) { testNodeIsGone(t, s, old) })
}

// testOperatorTasks does in the console what an operator does on a normal day.
func testOperatorTasks(t *testing.T, s *site) {
	b := openTab(s.browser, t, s.URLs()[0])
	b.logIn(testcluster.User, testcluster.Password)
	b.see("3 of 3")

	// Find a dataset, open a file, see its replicas and rules.
	b.follow("Data")
	b.fill("scope", "data26")
	b.fill("name", "run2")
	b.follow("Search")
	b.follow("data26:run2.RAW")
	b.see("8 of 8")
	b.follow("run2.03.root")
	ask[bool](b, "document.querySelector('main details').open = true")
	for _, text := range []string{"Available", "CERN_DATADISK", "davs://se2.example.org", "Copying", "Replica added as available"} {
		b.see(text)
	}

	// The live feed shows what another client does.
	b.follow("Changes")
	b.see("run1.RAW")
	require.NoError(t, s.root.AddReplicas(t.Context(), "RAL_TAPE", []client.NewFile{{Scope: "data26", Name: "just.now", Bytes: 1, Adler32: "00000001"}}))
	b.see("data26:just.now")

	// A new rule, its progress, and its end.
	b.follow("data26:just.now")
	b.follow("New rule")
	b.fill("expression", "DESY_DATADISK")
	b.follow("Create rule")
	b.see("Rule created.")
	b.follow("Show rule")
	b.see("0 of 1")
	require.NoError(t, s.root.UpdateStates(t.Context(), "DESY_DATADISK", []client.NewState{{Scope: "data26", Name: "just.now", State: "A"}}))
	b.see("1 of 1")

	// Hand over the leadership and see who leads.
	b.follow("Overview")
	b.follow("Make leader")
	words := strings.Fields(ask[string](b, "document.querySelector('main p').innerText"))
	b.follow("Hand over")
	b.await("[...document.querySelectorAll('#members tr')].some((r) => r.innerText.includes("+quoted(words[0])+") && r.innerText.includes('Leader'))", words[0]+" does not lead")

	b.follow("Log out")
	b.open("/ui/rules")
	b.see("Password")
}

// testNodeIsGone looks at a page of node3, which has been open for a while, when the node stops: it
// says that it is old.
func testNodeIsGone(t *testing.T, s *site, b *tab) {
	b.t = t
	b.await("performance.now() > 8000 && /Updated [0-3] s ago/.test(document.getElementById('fresh').innerText)", "the page does not refresh")
	b.mu.Lock()
	b.alone = true
	b.mu.Unlock()
	s.StopNode(2)
	b.see("No connection to ")
	require.True(t, ask[bool](b, "document.querySelector('main').classList.contains('old')"))
	b.see("Go on at node1 or node2")
	b.do(chromedp.Navigate(ask[string](b, "document.querySelector('#offline a').href")))
	b.see("2 of 3 nodes are up")
}

func quoted(text string) string { return `"` + text + `"` }

// testUserWithoutRights sees no action that is not for them, and forging one does nothing.
func testUserWithoutRights(t *testing.T, s *site) {
	b := openTab(s.browser, t, s.URLs()[0])
	b.logIn(guest, guestPassword)
	for _, page := range []string{"/ui/", "/ui/dids/data26/run1.01.root", "/ui/rules", "/ui/rses/RAL_TAPE", "/ui/bad"} {
		b.open(page)
		for _, action := range []string{"Declare bad", "Set available", "Make leader", "Take one now", "End rule"} {
			require.NotContains(t, ask[string](b, "document.body.innerText"), action, page)
		}
	}

	forge := func(action string, form url.Values) int {
		script := "fetch('/ui/actions/" + action + "', {method: 'POST', headers: {'Content-Type': 'application/x-www-form-urlencoded'}, body: '" + form.Encode() + "'}).then((r) => { window.status_ = r.status })"
		ask[bool](b, "window.status_ = 0; "+script+"; true")
		b.await("window.status_ > 0", "no answer")
		return ask[int](b, "window.status_")
	}
	bad := url.Values{"did": {"data26:run1.01.root"}, "rse": {"CERN_DATADISK"}, "reason": {"forged"}}
	require.Equal(t, http.StatusForbidden, forge("declare-bad", bad))
	require.Equal(t, http.StatusForbidden, forge("lead", url.Values{"member": {"node2"}}))

	// Without a login, and from another site.
	post := func(header http.Header) int {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URLs()[0]+"/ui/actions/declare-bad", strings.NewReader(bad.Encode()))
		require.NoError(t, err)
		r.Header = header
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		answer, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer answer.Body.Close()
		return answer.StatusCode
	}
	require.Equal(t, http.StatusUnauthorized, post(http.Header{}))
	require.Equal(t, http.StatusForbidden, post(http.Header{"Origin": {"https://evil.example.org"}, "Sec-Fetch-Site": {"cross-site"}}))
	b.open("/ui/dids/data26/run1.01.root")
	b.see("CERN_DATADISK")
	require.NotContains(t, ask[string](b, "document.querySelector('#replicas').innerText"), "BAD")
}
