package diagnosis

import (
	"encoding/json"
	"net"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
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
	require.Regexp(t, `msg="slow request" .*account=active .*status=503`, s.awaitLog(0, "account=active"))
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

func TestRefusalsLeaveALineWithoutSecrets(t *testing.T) {
	s := newSite(t, 1, "--trusted-proxy", "127.0.0.1")
	s.start()
	suspended := s.addAccount("suspended")
	s.mustDapple(0, "account", "suspend", "suspended")
	refused := func(from, token, line string, header ...string) {
		status, _ := s.send(0, token, line, "", append(header, "X-Forwarded-For", from)...)
		require.Equal(t, 401, status)
	}

	refused("192.0.2.1", "", "GET /rses/")
	refused("192.0.2.2", suspended, "GET /rses/")
	refused("192.0.2.3", s.root[:len(s.root)-8]+"AAAAAAAA", "GET /rses/")
	refused("192.0.2.4", "", "GET /auth/userpass", "X-Rucio-Username", "typed-password", "X-Rucio-Password", "wrong-password")
	refused("192.0.2.5", "", "GET /auth/userpass", "X-Rucio-Username", testnode.User, "X-Rucio-Password", "wrong-password")

	log := s.awaitLog(0, `level=INFO msg="a login has failed" address=192.0.2.5 method=userpass user=ddmlab`)
	require.Regexp(t, `level=INFO .*refused" address=192.0.2.2 route=\S+ account=suspended\n`, log)
	require.Regexp(t, `level=INFO .*refused" address=192.0.2.3 route=\S+\n`, log)
	require.Contains(t, log, "address=192.0.2.4 method=userpass\n")
	require.NotRegexp(t, `192.0.2.1|-password|eyJ`, log)
}

func TestExpiredTokenLeavesNoLine(t *testing.T) {
	s := newSite(t, 1, "--token-lifetime", "2s")
	s.start()
	require.Eventually(t, func() bool {
		status, _ := s.send(0, s.root, "GET /rses/", "")
		return status == 401
	}, patience, poll)

	s.send(0, "", "GET /auth/userpass", "")
	require.NotContains(t, s.awaitLog(0, "a login has failed"), "was refused")
}

func TestSourceOverItsShareIsLogged(t *testing.T) {
	s := newSite(t, 1, "--max-connections-per-source", "8")
	s.start()
	for range 9 {
		if conn, err := net.Dial("tcp", s.Members[0].HTTP); err == nil { // the node may have reset it already
			defer conn.Close()
		}
	}
	s.awaitLog(0, `has its share of the port" address=127.0.0.1 limit=8`)
}
