package diagnosis

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// repeat calls send in several goroutines until stop is called, which returns the number of calls.
func repeat(t *testing.T, clients int, pause time.Duration, send func(i int64)) (stop func() int) {
	t.Helper()
	var (
		sent    atomic.Int64
		stopped atomic.Bool
		running sync.WaitGroup
	)
	for range clients {
		running.Go(func() {
			for ; !stopped.Load(); time.Sleep(pause) {
				send(sent.Add(1))
			}
		})
	}
	stop = func() int {
		stopped.Store(true)
		running.Wait()
		return int(sent.Load())
	}
	t.Cleanup(func() { stop() })
	return stop
}

// awaitBusiest waits until top at the third node shows an account first, and returns what it shows.
func (s *site) awaitBusiest(account string) top {
	s.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(5 * poll) {
		shown := s.top(2)
		if shown.Accounts[0].Name == account {
			return shown
		}
		require.True(s.t, time.Now().Before(end), "%s is not first: %+v", account, shown)
	}
}

func TestTopNamesAFloodOfWrites(t *testing.T) {
	s := newSite(t, 3)
	s.start()
	s.awaitVoters()
	flooder, bystander := s.addAccount("flooder"), s.addAccount("bystander")
	addDataset := func(token, scope string, i int64) int {
		status, _ := s.send(0, token, fmt.Sprintf("POST /dids/%s/d%d", scope, i), `{"type": "DATASET"}`)
		return status
	}

	stopBystander := repeat(t, 1, poll, func(i int64) { addDataset(bystander, "bystander", i) })
	stopFlood := repeat(t, 16, 0, func(i int64) { addDataset(flooder, "flooder", i) })
	shown := s.awaitBusiest("flooder")
	require.Equal(t, "POST /dids/:scope/*name", shown.Accounts[0].Busiest)
	require.Equal(t, "flooder", named(shown.Routes, "POST /dids/:scope/*name").Busiest)
	require.Equal(t, "flooder", named(shown.Members, "n1").Busiest)
	require.Regexp(t, `^requests of the last minute on 3 of 3 members\n\nACCOUNT +TIME +REQUESTS +FAILED .*\nflooder .* POST /dids/:scope/\*name\n`,
		s.mustDapple(2, "cluster", "top"))

	sent := stopBystander()
	require.Equal(t, sent, named(s.top(1).Accounts, "bystander").Requests)
	_, metrics := s.send(0, "", "GET /metrics", "")
	require.NotContains(t, metrics, "flooder")

	s.mustDapple(2, "account", "suspend", "flooder")
	require.Equal(t, 401, addDataset(flooder, "flooder", -1))
	stopFlood()
	status, _ := s.send(0, flooder, "GET /dids/flooder/d1", "")
	require.Equal(t, 401, status, "reads are refused too")
	require.Equal(t, 201, addDataset(bystander, "bystander", -1))

	s.mustDapple(2, "account", "resume", "flooder")
	require.Equal(t, 201, addDataset(s.logIn("flooder", "flooder"), "flooder", -1))
}

func TestTopNamesHeavyScans(t *testing.T) {
	s := newSite(t, 3)
	s.start()
	s.awaitVoters()
	scanner, bystander := s.addAccount("scanner"), s.addAccount("bystander")
	s.addFiles("scanner", 6000)

	repeat(t, 1, poll/10, func(int64) { s.send(0, bystander, "GET /rses/DISK", "") })
	repeat(t, 8, 0, func(int64) { s.send(1, scanner, "GET /dids/scanner/dids/search?type=file&name=*none", "") })

	shown := s.awaitBusiest("scanner")
	require.Equal(t, "GET /dids/:scope/dids/search", shown.Accounts[0].Busiest)
	require.Zero(t, shown.Accounts[0].ClientErrors)
	require.Equal(t, "scanner", named(shown.Members, "n2").Busiest)
}

func TestCommandsRefuseWrongUse(t *testing.T) {
	s := newSite(t, 1)
	s.start()
	url := s.Members[0].URL()
	s.addAccount("ann")
	s.must("POST /accounts/gone", `{"type": "USER", "email": "a@example.org"}`)
	s.must("DELETE /accounts/gone", "")
	s.write("taken", "")

	for line, want := range map[string]string{
		"account suspend root":   "root can not be suspended",
		"account suspend nobody": "nobody",
		"account resume gone":    "is deleted",
		"account suspend gone":   "is deleted",
		"cluster top --limit=-1": "must not be negative",
		"cluster debug taken":    "exists already",
		"cluster debug no/file":  "does not exist",
		"cluster debug -":        "standard output",
	} {
		code, output := s.dapple(url, strings.Fields(line)...)
		require.NotZero(t, code, line)
		require.Contains(t, output, want, line)
	}

	for _, line := range []string{"cluster top", "cluster debug refused.tar.gz", "account suspend ann"} {
		code, output := s.dappleAs("ann", testnode.Password, url, strings.Fields(line)...)
		require.NotZero(t, code, line)
		require.Contains(t, output, "ann can not", line)
	}
	require.NoFileExists(t, s.home+"/refused.tar.gz")

	for name, kind := range map[string]string{"guest": "CONFINED", "portal": "READER"} {
		token := s.addLogin(name, kind)
		for _, line := range []string{"GET /cluster/top", "GET /cluster/debug"} {
			status, text := s.send(0, token, line, "")
			require.Equal(t, 401, status, "%s as %s", line, name)
			require.Contains(t, text, "AccessDenied")
		}
	}
}
