package auth

import (
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// atOnce runs n requests at the same time and returns how often each status came back.
func atOnce(n int, request func(i int) int) map[int]int {
	var all sync.WaitGroup
	statuses := make([]int, n)
	for i := range n {
		all.Go(func() { statuses[i] = request(i) })
	}
	all.Wait()
	counts := map[int]int{}
	for _, status := range statuses {
		counts[status]++
	}
	return counts
}

func (ts *loginServer) login(address, user, secret string) int {
	from := func(r *http.Request) { r.RemoteAddr = address + ":1" }
	return ts.Do("GET", "/auth/userpass", "", apitest.Credentials("", user, secret), from).Code
}

// Guesses that are sent together are counted as those one after the other.
func TestGuessesAtTheSameTime(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.LoginFailures, c.Limits.Wait = 1, time.Minute })
	got := atOnce(33, func(int) int { return ts.login("1.1.1.1", "ddmlab", "wrong") })
	require.Equal(t, map[int]int{401: 1, 429: 32}, got)
	require.EqualValues(t, 32, apitest.CounterValue(t, ts.Registry(), "dapple_http_limit_refusals_total", "limit", "login"))
}

// Good logins at the same time all succeed, however few failures are allowed.
func TestGoodLoginsAtTheSameTime(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.LoginFailures, c.Limits.Wait = 1, time.Minute })
	require.Equal(t, map[int]int{200: 12}, atOnce(12, func(int) int { return ts.login("1.1.1.1", "ddmlab", "secret") }))
	require.Zero(t, ts.who.loginLimit.seen.Len(), "nothing is kept of what succeeded")
}

// Once a source has failed too often, each user behind it may fail once per interval. Correct
// logins still succeed.
func TestGuessesBehindASharedAddress(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.LoginFailures = 2 })
	now := time.Now()
	ts.who.loginLimit.now = func() time.Time { return now }
	for i := range 40 {
		require.Equal(t, 401, ts.login("3.3.3.3", "user"+strconv.Itoa(i), "wrong"))
	}
	for range 3 {
		require.Equal(t, 200, ts.login("3.3.3.3", "ddmlab", "secret"))
	}
	require.Equal(t, 401, ts.login("3.3.3.3", "another", "wrong"))
	require.Equal(t, 429, ts.login("3.3.3.3", "another", "wrong"), "of two that it may have elsewhere")
	require.Equal(t, 401, ts.login("4.4.4.4", "another", "wrong"))
	require.Equal(t, 401, ts.login("4.4.4.4", "another", "wrong"))
	require.Equal(t, 429, ts.login("4.4.4.4", "another", "wrong"))
	now = now.Add(6 * time.Second)
	require.Equal(t, 401, ts.login("3.3.3.3", "another", "wrong"))
	require.Equal(t, 429, ts.login("3.3.3.3", "another", "wrong"))
}

// The node hashes no password for a client that may not add identities, and new passwords never
// delay logins.
func TestNewPasswordsDoNotStopLogins(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Limits.Wait = time.Minute })
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "ann", Type: "USER"})
	joe, root := ts.Token("joe"), ts.Token("root")
	leave := takeAllPermits(t, ts.who.hashQueue)
	add := func(token string) int {
		return ts.Do("PUT", "/identities/ann/userpass", "", apitest.Bearing(token), apitest.Header("X-Rucio-Username", "ann"),
			apitest.Header("X-Rucio-Password", "a long enough one"), apitest.Header("X-Rucio-Email", "a@b.c")).Code
	}
	index := ts.Store.AppliedIndex()
	require.Equal(t, map[int]int{401: 60}, atOnce(60, func(int) int { return add(joe) }), "permission comes first")
	require.Equal(t, index, ts.Store.AppliedIndex(), "and writes nothing to the log")
	ts.Limits().Wait = 50 * time.Millisecond
	require.Equal(t, 503, add(root), "there is no permit")
	ts.Limits().Wait = time.Minute
	require.Equal(t, 200, ts.login("1.1.1.1", "ddmlab", "secret"))
	leave()
	require.Equal(t, 201, add(root))
}

// One source takes at most half of the places at the password check.
func TestOneSourceCannotFillTheLoginQueue(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.Logins, c.Limits.Wait = 4, time.Minute })
	_, err := ts.who.loginQueue.clients.Take(t.Context(), "1.1.1.1", ts.who.loginQueue.clients.Share)
	require.NoError(t, err)
	ts.Limits().Wait = 10 * time.Millisecond
	require.Equal(t, 503, ts.login("1.1.1.1", "ddmlab", "secret"))
	ts.Limits().Wait = time.Minute
	require.Equal(t, 200, ts.login("2.2.2.2", "ddmlab", "secret"))
	require.EqualValues(t, 1, apitest.CounterValue(t, ts.Registry(), "dapple_http_limit_refusals_total", "limit", "login_queue"))
}

// Jobs that start together behind one address all log in, however few places it has.
func TestManyJobsLogInTogether(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.Logins, c.Limits.Wait = 4, time.Hour })
	require.Equal(t, map[int]int{200: 12}, atOnce(12, func(int) int { return ts.login("1.1.1.1", "ddmlab", "secret") }))
}

// A permission that this node has not seen yet counts: a refusal is confirmed on a state that is
// not old.
func TestRefusalIsConfirmed(t *testing.T) {
	ahead := newLoginServer(t)
	behind := newLoginServer(t, func(c *loginConfig) { c.Limits.Wait = time.Minute })
	joe := behind.Token("joe")
	ahead.Command(command.TypeSetAccountAttribute, &command.SetAccountAttribute{Account: "joe", Key: "admin", Value: "true"})
	ahead.Store.Advance(100)
	behind.Freshness.Index = 100
	done := make(chan apitest.Answer)
	go func() {
		done <- behind.Do("PUT", "/identities/joe/userpass", "", apitest.Bearing(joe), apitest.Header("X-Rucio-Username", "new"),
			apitest.Header("X-Rucio-Password", "a long enough one"), apitest.Header("X-Rucio-Email", "a@b.c"))
	}()
	behind.Store.AwaitWaiter(t)
	behind.Store.Adopt(ahead.Store)
	(<-done).Want(t, 201, "")
}

func TestWrongPasswordsAreSlowedDown(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.LoginFailures = 3 })
	now := time.Now()
	ts.who.loginLimit.now = func() time.Time { return now }
	from := func(address string) apitest.Option { return func(r *http.Request) { r.RemoteAddr = address } }
	attempt := func(address, user, secret string) int {
		return ts.Do("GET", "/auth/userpass", "", apitest.Credentials("", user, secret), from(address)).Code
	}
	statuses := map[int]int{}
	for range 100 {
		statuses[attempt("1.1.1.1:1", "ddmlab", "wrong")]++
	}
	require.Equal(t, map[int]int{401: 3, 429: 97}, statuses)
	require.EqualValues(t, 97, apitest.CounterValue(t, ts.Registry(), "dapple_http_logins_total", "outcome", "overloaded"))
	limited := ts.Do("GET", "/auth/userpass", "", apitest.Credentials("", "ddmlab", "secret"), from("1.1.1.1:2")).Want(t, 429, "ResourceTemporaryUnavailable")
	require.Regexp(t, `the limit is 3 in a row, then one per \w+: --login-failures, --login-interval`, limited.Body.String())
	require.Equal(t, "6", limited.Header().Get("Retry-After"))
	require.Equal(t, 200, attempt("2.2.2.2:1", "ddmlab", "secret"), "its owner, from elsewhere")
	require.Equal(t, 401, attempt("1.1.1.1:1", "another", "wrong"), "another user, from there")
	now = now.Add(6 * time.Second)
	require.Equal(t, 401, attempt("1.1.1.1:1", "ddmlab", "wrong"))
	require.Equal(t, 429, attempt("1.1.1.1:1", "ddmlab", "wrong"))
	now = now.Add(6 * time.Second)
	for range 5 {
		require.Equal(t, 200, attempt("1.1.1.1:1", "ddmlab", "secret"), "what succeeds costs nothing")
	}
	for i := range 20 {
		attempt("3.3.3.3:1", "user"+string(rune('a'+i)), "wrong")
	}
	require.Equal(t, 200, attempt("3.3.3.3:1", "ddmlab", "secret"), "others behind the same address log in")
	require.NotContains(t, ts.Logs.String(), "wrong")
}

// takeAllPermits occupies a queue, and returns the function that frees one permit.
func takeAllPermits(t *testing.T, queue *passwordQueue) (leave func()) {
	for i := range int(queue.running.Total) {
		var err error
		leave, err = queue.acquireSlot(t.Context(), strconv.Itoa(i))
		require.NoError(t, err)
	}
	return leave
}
