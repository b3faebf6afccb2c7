package diagnosis

import (
	"encoding/json"
	"fmt"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// addKey makes an API key for the account of a token.
func (s *site) addKey(token, account, name string, lifetime time.Duration) string {
	body := fmt.Sprintf(`{"password": %q, "lifetime": %d}`, testnode.Password, int(lifetime.Seconds()))
	status, text := s.send(0, token, "POST /accounts/"+account+"/api-keys/"+name, body)
	require.Equal(s.t, 201, status, text)

	var made struct{ Key string }
	require.NoError(s.t, json.Unmarshal([]byte(text), &made))
	return made.Key
}

func (s *site) metrics() string {
	_, text := s.send(0, "", "GET /metrics", "")
	return text
}

func TestRefusedKeysAreLoggedAndCountedWithTheirAccounts(t *testing.T) {
	s := newSite(t, 1)
	s.start()
	expired := s.addKey(s.addAccount("late"), "late", "nightly", time.Second)
	revoked := s.addKey(s.addAccount("gone"), "gone", "portal", time.Hour)
	s.mustDapple(0, "account", "api-key", "revoke", "portal", "--owner", "gone")
	require.Eventually(t, func() bool { return !strings.Contains(s.must("GET /cluster/status", ""), "nightly") }, patience, poll)
	require.Regexp(t, `\nlate +nightly +late +no +expired `, s.mustDapple(0, "account", "api-key", "list", "--all"))

	for _, key := range []string{expired, revoked, strings.Replace(revoked, "gone", "nobody", 1)} {
		status, _ := s.send(0, key, "GET /rses/", "")
		require.Equal(t, 401, status)
		code, _ := s.dappleAs("", key, s.URLs()[0], "whoami")
		require.NotZero(t, code)
	}

	require.EqualValues(t, 2, s.loadOf("late").ClientErrors)
	require.EqualValues(t, 2, s.loadOf("(unknown key of gone)").ClientErrors)
	require.Zero(t, s.loadOf("gone").ClientErrors, "anybody can make up such a key")

	log := s.awaitLog(0, "route=/auth/userpass account=gone")
	for _, route := range []string{"/rses", "/auth/userpass"} {
		require.Regexp(t, `an expired API key was refused" address=\S+ route=`+route+` account=late api_key=nightly\n`, log)
		require.Regexp(t, `API key was refused" address=\S+ route=`+route+` account=gone\n`, log)
	}
	require.NotRegexp(t, `nobody|dapple_(late|gone)`, log)
}

func TestEndingKeysAreAnnounced(t *testing.T) {
	const day, metric = 24 * time.Hour, "\ndapple_api_key_expiry_timestamp_seconds "
	s := newSite(t, 1)
	s.start()
	require.NotContains(t, s.metrics(), metric)

	token := s.addAccount("jdoe")
	s.addKey(token, "jdoe", "lasting", 15*day)
	s.addKey(s.addAccount("paused"), "paused", "idle", day/2)
	s.mustDapple(0, "account", "suspend", "paused")
	require.NotContains(t, s.mustDapple(0, "cluster", "status"), "API key")

	for days := 6; days > 0; days-- {
		s.addKey(token, "jdoe", fmt.Sprint("job", days), time.Duration(days)*day)
	}
	require.Regexp(t, `(?s)\nthe API key job1 of jdoe expires on .*job5.*\n6 API keys expire soon`, s.mustDapple(0, "cluster", "status", "--check"))

	var end float64
	_, value, _ := strings.Cut(s.metrics(), metric)
	_, err := fmt.Sscan(value, &end)
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(day), time.Unix(int64(end), 0), time.Hour)
	require.NotRegexp(t, "jdoe|job1", s.metrics())

	all := s.mustDapple(0, "account", "api-key", "list", "--all", "-o", "{{.account}} {{.name}} {{.state}}")
	require.Regexp(t, `(?s)^paused idle suspended\njdoe job1 expiring\n.*\njdoe lasting valid\n$`, all)

	code, out := s.dappleAs("jdoe", testnode.Password, s.URLs()[0], "account", "api-key", "list", "--all")
	require.Equal(t, 6, code, out)
	require.Contains(t, out, "only an admin")
}

func TestAdminsAreShownGrantedAndRevoked(t *testing.T) {
	s := newSite(t, 1)
	s.start()
	for _, name := range []string{"ann", "bob", "eve"} {
		s.addAccount(name)
	}
	s.must("POST /accounts/bob/attr/admin", `{"value": "false"}`)
	s.must("POST /accounts/eve/attr/admin", `{"value": "yes"}`)
	admins := func() []string {
		return strings.Fields(s.mustDapple(0, "account", "list", "-o", "{{if .admin}}{{.account}}{{end}}"))
	}
	require.Equal(t, []string{"eve", "root"}, admins())

	for _, name := range []string{"ann", "ann", "bob"} {
		s.mustDapple(0, "account", "admin", "grant", name)
	}
	require.Equal(t, []string{"ann", "bob", "eve", "root"}, admins())

	s.mustDapple(0, "account", "suspend", "eve")
	require.Regexp(t, `\nadmin: +yes\n`, s.mustDapple(0, "account", "show", "eve"))
	s.mustDapple(0, "account", "admin", "revoke", "eve")
	require.Contains(t, s.mustDapple(0, "account", "show", "eve", "--json"), `"admin":false`)

	s.addLogin("portal", "READER")
	for words, cause := range map[string]string{
		"revoke eve": "is not an admin", "revoke root": "always an admin", "grant eve": "only an active", "grant portal": "READER", "grant nobody": "nobody",
	} {
		code, out := s.dapple(s.URLs()[0], append([]string{"account", "admin"}, strings.Fields(words)...)...)
		require.NotZero(t, code, words)
		require.Contains(t, out, cause)
	}
}

func TestNodeShowsItsConnectionsMemoryAndCrash(t *testing.T) {
	const crash = "the last run of this node ended in a crash"
	s := newSite(t, 1)
	s.start()
	s.addAccount("jdoe")

	connections := func() (open int) {
		_, value, _ := strings.Cut(s.metrics(), "\ndapple_http_connections ")
		_, _ = fmt.Sscan(value, &open)
		return open
	}
	var idle []net.Conn
	for range 20 {
		conn, err := net.Dial("tcp", strings.TrimPrefix(s.URLs()[0], "http://"))
		require.NoError(t, err)
		idle = append(idle, conn)
	}
	require.Eventually(t, func() bool { return connections() > 20 }, patience, poll)
	for _, conn := range idle {
		require.NoError(t, conn.Close())
	}
	require.Eventually(t, func() bool { return connections() < 20 }, patience, poll)

	if runtime.GOOS == "linux" {
		var status client.ClusterStatus
		require.NoError(t, json.Unmarshal([]byte(s.must("GET /cluster/status", "")), &status))
		require.Greater(t, status.Members[0].MemoryBytes, uint64(10<<20))
		require.Greater(t, status.Members[0].MemoryLimitBytes, status.Members[0].MemoryBytes)
	}

	require.NotContains(t, s.awaitLog(0, "level=INFO"), crash)
	s.Kill()
	s.start()
	s.awaitLog(0, `level=WARN msg="`+crash)
}
