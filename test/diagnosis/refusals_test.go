package diagnosis

import (
	"encoding/json"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// loadOf returns an account's row of top.
func (s *site) loadOf(account string) client.Load {
	var shown client.ClusterTop
	require.NoError(s.t, json.Unmarshal([]byte(s.must("GET /cluster/top", "")), &shown))
	for _, row := range shown.Accounts {
		if row.Name == account {
			return row
		}
	}
	return client.Load{}
}

const minIndex, futureIndex = "X-Dapple-Min-Index", "99999999"

func TestRefusedWaitCountsForItsAccount(t *testing.T) {
	s := newSite(t, 1, "--index-timeout", "200ms", "--slow-request", "100ms")
	s.start()
	active, suspended := s.addAccount("active"), s.addAccount("suspended")
	s.mustDapple(0, "account", "suspend", "suspended")

	for _, token := range []string{active, suspended} {
		status, _ := s.send(0, token, "GET /rses/", "", minIndex, futureIndex)
		require.Equal(t, 503, status)
	}

	require.EqualValues(t, 1, s.loadOf("active").Requests)
	require.Zero(t, s.loadOf("suspended").Requests)
	s.awaitLog(`msg="slow request" .*account=active .*status=503`)
}

// awaitLog waits until the first node's log matches a pattern, and returns the log.
func (s *site) awaitLog(pattern string) (log string) {
	require.Eventually(s.t, func() bool {
		text, _ := os.ReadFile(s.Members[0].Log())
		log = string(text)
		return regexp.MustCompile(pattern).MatchString(log)
	}, patience, poll, pattern)
	return log
}

func TestFutureIndexIsTheClientsErrorOnlyAtANodeThatIsUpToDate(t *testing.T) {
	s := newSite(t, 2, "--index-timeout", "3s")
	s.start()
	s.awaitVoters()
	token := s.addAccount("early")
	readAt := func(node int) {
		status, _ := s.send(node, token, "GET /rses/", "", minIndex, futureIndex)
		require.Equal(t, 503, status)
	}

	readAt(0)
	readAt(1)
	require.EqualValues(t, 2, s.loadOf("early").ClientErrors)

	_ = s.Members[1].Stop(os.Kill)
	readAt(0)
	require.EqualValues(t, 1, s.loadOf("early").Failed, "no leader has confirmed an index")
}
