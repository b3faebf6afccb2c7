package program

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// newSites returns a user of a cluster with the RSEs ONE, TWO and THREE, where root and joe may keep anything.
func newSites(t *testing.T) (*user, *client.Client) {
	t.Helper()
	u, urls := newUser(t), testcluster.Start(t, 1).URLs()
	u.logIn(urls, "")
	u.prints("scope add s")
	u.prints("account add joe")
	for _, rse := range []string{"ONE", "TWO", "THREE"} {
		u.prints("rse add " + rse)
		u.prints("account limit root " + rse + " unlimited")
		u.prints("account limit joe " + rse + " unlimited")
	}
	api, err := client.New(client.Config{URLs: urls, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(api.Close)
	return u, api
}

// startCopying makes the copies that rules wait for, until the test ends.
func startCopying(t *testing.T, api *client.Client) {
	t.Helper()
	stop, stopped := make(chan struct{}), make(chan struct{})
	t.Cleanup(func() {
		close(stop)
		<-stopped
	})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stop:
				return
			case <-time.After(20 * time.Millisecond):
			}
			for rule, err := range api.ListRules(t.Context(), map[string]string{"state": "REPLICATING"}) {
				if err != nil {
					break
				}
				for lock, err := range api.LocksOf(t.Context(), rule.ID) {
					if err == nil && lock.State == "REPLICATING" { // a failure is tried again
						_ = api.UpdateStates(t.Context(), lock.RSE, []client.NewState{{Scope: lock.Scope, Name: lock.Name, State: "A"}})
					}
				}
			}
		}
	}()
}

// placesOf returns where the rules on a DID keep copies of its files.
func (u *user) placesOf(did string) string {
	u.t.Helper()
	var all []string
	for _, id := range strings.Fields(u.prints("rule list -o {{.id}} --did " + did)) {
		all = append(all, strings.Join(strings.Fields(u.prints("rule locks -o {{.name}}@{{.rse}} "+id)), "+"))
	}
	return strings.Join(all, " ")
}

func timeOf(t *testing.T, text string) time.Time {
	t.Helper()
	at, err := time.Parse(time.RFC1123, text)
	require.NoError(t, err)
	return at
}

const drainFast = " --interval 50ms"

func TestDrain(t *testing.T) {
	testrun.Slow(t)
	u, api := newSites(t)
	u.prints("replica add ONE s:a 1000")
	u.prints("replica add ONE s:b 1000")
	u.prints("did add s:d s:a s:b")
	id := strings.TrimSpace(u.prints("rule add s:d 1 ONE --owner joe --lifetime 2w --activity Debug --comment why"))
	u.prints("rule update " + id + " --locked")
	old, err := api.GetRule(t.Context(), id)
	require.NoError(t, err)

	code, out, problem := u.run("rse drain ONE" + drainFast)
	require.Equal(t, cli.ExitFailure, code)
	require.Contains(t, strings.Join(strings.Fields(out), " "), id+" joe s:d STAYS it needs 1 other RSEs")
	require.Contains(t, problem, "ONE is still needed: 1 rules stay there")
	require.Equal(t, "RULE ACCOUNT DID RESULT WHERE OR WHY\n"+id+" joe s:d MOVES TWO\n", u.prints("rse drain ONE --to TWO --dry-run"))
	require.Equal(t, "a@ONE+b@ONE", u.placesOf("s:d"))

	startCopying(t, api)
	u.fails(cli.ExitFailure, "close it with dapple rse update ONE --no-write", "rse drain ONE --to TWO"+drainFast)
	require.Equal(t, "a@TWO+b@TWO", u.placesOf("s:d"))
	for rule, err := range api.RulesOf(t.Context(), client.DIDName{Scope: "s", Name: "d"}) {
		require.NoError(t, err)
		require.True(t, rule.Locked)
		require.Equal(t, []string{"joe", "Debug", "why"}, []string{rule.Account, rule.Activity, *rule.Comment})
		require.WithinDuration(t, timeOf(t, *old.ExpiresAt), timeOf(t, *rule.ExpiresAt), 2*time.Second)
	}

	u.prints("rse update ONE --no-write")
	u.fails(cli.ExitFailure, "only ONE keeps 2 files for good", "rse drain ONE"+drainFast) // the moved rule ends
	u.prints("rule add s:d 1 TWO")
	code, _, problem = u.run("rse drain ONE" + drainFast)
	require.Zero(t, code, problem)
	require.Contains(t, problem, "ONE may be switched off")
	u.prints("rse update ONE --write")
	u.prints("replica add ONE s:only 1000")
	u.prints("rse update ONE --no-write")
	u.fails(cli.ExitFailure, "it has the last good copies of 1 files, such as s:only", "rse drain ONE"+drainFast)
	u.fails(cli.ExitNotFound, "NONE", "rse drain NONE")
}

// No file has fewer copies afterwards: a rule does not move to the copy of another rule.
func TestDrainKeepsTheNumberOfCopies(t *testing.T) {
	testrun.Slow(t)
	u, api := newSites(t)
	for _, name := range []string{"s:a", "s:b"} {
		u.prints("replica add ONE " + name + " 1000")
		u.prints("replica add TWO " + name + " 1000")
	}
	u.prints("did add s:d s:b")
	u.prints("did add s:c --type container s:d")
	for _, rule := range []string{
		"s:a 1 ONE", "s:a 1 TWO", "s:a 1 ONE --owner joe", // two of them have a copy in common
		"s:b 2 ONE|TWO",
		"s:d 1 ONE", "s:c 1 TWO",
	} {
		u.prints("rule add " + rule)
	}
	u.prints("rse update ONE --no-write")
	startCopying(t, api)
	u.prints("rse drain ONE --to TWO|THREE" + drainFast)
	require.Equal(t, "a@TWO a@THREE a@THREE", u.placesOf("s:a"))
	require.Contains(t, []string{"b@THREE+b@TWO", "b@TWO+b@THREE"}, u.placesOf("s:b"))
	require.Equal(t, "b@THREE", u.placesOf("s:d"))
}

// Files of a dataset may be in further datasets, or have rules of their own. Their copies count, too.
func TestDrainLooksAtEachFile(t *testing.T) {
	testrun.Slow(t)
	u, api := newSites(t)
	for _, name := range []string{"s:a", "s:b", "s:c"} {
		u.prints("replica add ONE " + name + " 1000")
	}
	u.prints("replica add TWO s:b 1000")
	u.prints("did add s:d s:a s:b s:c")
	u.prints("did add s:other s:b")
	u.prints("rule add s:d 1 ONE")
	u.prints("rule add s:other 1 TWO")
	u.prints("rse update ONE --no-write")
	startCopying(t, api)
	u.fails(cli.ExitFailure, "ONE is still needed: 1 rules stay there", "rse drain ONE --to TWO"+drainFast)
	u.prints("rse drain ONE --to TWO|THREE" + drainFast)
	require.Equal(t, "a@THREE+b@THREE+c@THREE", u.placesOf("s:d"))
	require.Equal(t, "b@TWO", u.placesOf("s:other"))
}

// A run goes on where the last one ended, and a program learns what became of each rule.
func TestDrainGoesOn(t *testing.T) {
	testrun.Slow(t)
	u, api := newSites(t)
	for _, name := range []string{"s:a", "s:b", "s:c"} {
		u.prints("replica add ONE " + name + " 1000")
	}
	u.prints("account add jane")
	u.prints("account limit jane ONE unlimited")
	moved := strings.TrimSpace(u.prints("rule add s:a 1 ONE"))
	u.prints("rule update " + moved + " --locked")
	u.prints("rule move " + moved + " TWO")
	u.prints("rule add s:b 1 ONE")
	stays := strings.TrimSpace(u.prints("rule add s:c 1 ONE --owner jane"))
	u.prints("rse update ONE --no-write")
	startCopying(t, api)

	code, out, problem := u.run("rse drain ONE --to TWO --json" + drainFast)
	require.Equal(t, cli.ExitFailure, code, problem)
	results := map[string]string{}
	for line := range strings.Lines(out) {
		var r struct{ DID, Result, Reason string }
		require.NoError(t, json.Unmarshal([]byte(line), &r))
		results[r.DID+" "+r.Result] = r.Reason
	}
	require.Len(t, results, 2)
	require.Contains(t, results, "s:b MOVES")
	require.Contains(t, results["s:c STAYS"], "insufficient quota")
	require.Equal(t, "a@TWO", u.placesOf("s:a"))
	require.Equal(t, stays+"\n", u.prints("rule list --rse ONE -o {{.id}}"))
}

// The command does not say that an RSE may go while it has what no lock on a file shows.
func TestDrainLooksBeyondLocks(t *testing.T) {
	testrun.Slow(t)
	u, api := newSites(t)
	u.prints("did add s:open")
	u.prints("rule add s:open 1 ONE") // what comes to the dataset will be there
	u.prints("replica add ONE s:away 1000")
	u.prints("replica state ONE s:away TEMPORARY_UNAVAILABLE")
	u.prints("rse update ONE --no-write")
	u.fails(cli.ExitFailure, "ONE is still needed: 1 rules stay there", "rse drain ONE"+drainFast)
	u.fails(cli.ExitFailure, "it has the last good copies of 1 files, such as s:away", "rse drain ONE --to TWO"+drainFast)
	for rule, err := range api.RulesOf(t.Context(), client.DIDName{Scope: "s", Name: "open"}) {
		require.NoError(t, err)
		require.Equal(t, "TWO", rule.RSEExpression)
	}
}

// An RSE may go only if the copies elsewhere can be relied on.
func TestDrainLooksForGoodCopies(t *testing.T) {
	testrun.Slow(t)
	u, api := newSites(t)
	u.prints("replica add ONE s:a 1000")
	u.prints("replica add TWO s:a 1000")
	u.prints("rse update ONE --no-write")
	u.prints("rse drain ONE" + drainFast)
	u.prints("rse update TWO --no-read")
	u.fails(cli.ExitFailure, "it has the last good copies of 1 files, such as s:a", "rse drain ONE"+drainFast)
	u.prints("rse update TWO --read")
	_, err := api.DeclareSuspiciousAt(t.Context(), "TWO", []client.DIDName{{Scope: "s", Name: "a"}}, "odd")
	require.NoError(t, err)
	u.fails(cli.ExitFailure, "it has the last good copies of 1 files, such as s:a", "rse drain ONE"+drainFast)
	u.prints("replica add THREE s:a 1000")
	u.prints("rse drain ONE" + drainFast)
}

// A rule that shares its files with too many others stays, and the others move.
func TestDrainPassesOverACrowdedRule(t *testing.T) {
	crowded := ""
	_, proxy := newProxy(t, func(r *http.Request) {
		if r.URL.Path == "/rules/"+crowded+"/neighbours" {
			r.Header.Set("Refuse", "413")
		}
	})
	u := newUser(t)
	u.logIn([]string{proxy}, "")
	u.prints("scope add s")
	for _, rse := range []string{"ONE", "TWO"} {
		u.prints("rse add " + rse)
		u.prints("account limit root " + rse + " unlimited")
	}
	u.prints("replica add ONE s:a 1000")
	u.prints("replica add ONE s:b 1000")
	crowded = strings.TrimSpace(u.prints("rule add s:a 1 ONE"))
	u.prints("rule add s:b 1 ONE")
	plan := u.prints("rse drain ONE --to TWO --dry-run")
	require.Contains(t, plan, "s:a STAYS too many others")
	require.Contains(t, plan, "s:b MOVES TWO")
}

// newProxy returns the URL of a new node, and that of a proxy that shows requests to watch first. It refuses those that
// get the header Refuse there.
func newProxy(t *testing.T, watch func(r *http.Request)) (node, proxy string) {
	t.Helper()
	node = testcluster.Start(t, 1).URLs()[0]
	to, err := url.Parse(node)
	require.NoError(t, err)
	forward := testproxy.To(to)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		watch(r)
		if r.Header.Get("Refuse") != "" {
			http.Error(w, `{"ExceptionClass": "RequestEntityTooLarge", "ExceptionMessage": "too many others"}`, http.StatusRequestEntityTooLarge)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return node, server.URL
}

// A node that is cut off knows old copies, so its answers must not decide that an RSE may be switched off.
func TestDrainBelievesNoStaleNode(t *testing.T) {
	var mu sync.Mutex
	levels := map[string]string{}
	_, proxy := newProxy(t, func(r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		levels[r.URL.Path] = r.Header.Get("X-Dapple-Consistency")
	})
	u := newUser(t)
	u.logIn([]string{proxy}, "")
	u.prints("scope add s")
	u.prints("rse add ONE")
	u.prints("replica add ONE s:a 1000")
	u.prints("rse update ONE --no-write")
	u.fails(cli.ExitFailure, "it has the last good copies of 1 files", "rse drain ONE"+drainFast)
	mu.Lock()
	defer mu.Unlock()
	for _, path := range []string{"/rules", "/rses/ONE/accounts/usage", "/dumps/replicas", "/replicas/list"} {
		require.Equal(t, "linearizable", levels[path], path)
	}
}

// Two people may drain the same RSE.
func TestDrainAfterAFasterOne(t *testing.T) {
	var faster func(id string)
	node, proxy := newProxy(t, func(r *http.Request) {
		if path, moves := strings.CutSuffix(r.URL.Path, "/move"); moves {
			faster(strings.TrimPrefix(path, "/rules/"))
		}
	})
	u := newUser(t)
	u.logIn([]string{proxy}, "")
	api, err := client.New(client.Config{URLs: []string{node}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(api.Close)
	faster = func(id string) {
		_, err := api.MoveRule(t.Context(), id, "TWO")
		assert.NoError(t, err)
	}
	startCopying(t, api)
	u.prints("scope add s")
	for _, rse := range []string{"ONE", "TWO"} {
		u.prints("rse add " + rse)
		u.prints("account limit root " + rse + " unlimited")
	}
	u.prints("replica add ONE s:a 1000")
	u.prints("rule add s:a 1 ONE")
	u.prints("rse update ONE --no-write")
	u.prints("rse drain ONE --to TWO" + drainFast)
}
