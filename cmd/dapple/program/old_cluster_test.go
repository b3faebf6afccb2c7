//go:build !windows

package program

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

const levelRoute = "/cluster/feature-level"

// tellLevel logs in through a proxy that responds to the question for the level itself. It returns the number of other
// requests, apart from logins.
func (l *laboratory) tellLevel(respond http.HandlerFunc) *atomic.Int64 {
	l.t.Helper()
	node, err := url.Parse(l.urls[0])
	require.NoError(l.t, err)

	others, forward := &atomic.Int64{}, testproxy.To(node)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == levelRoute {
			respond(w, r)
			return
		}
		if !strings.HasPrefix(r.URL.Path, "/auth/") {
			others.Add(1)
		}
		forward.ServeHTTP(w, r)
	}))
	l.t.Cleanup(proxy.Close)

	l.logIn([]string{proxy.URL}, "")
	return others
}

func respondWith(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }
}

func TestCommandsNeedTheLevelThatNodesNeed(t *testing.T) {
	require.EqualValues(t, kv.PreviousFeatureLevel, apicheck.MinLevel)
}

func TestCommandsSendNothingToAnOldCluster(t *testing.T) {
	l := newLaboratory(t, map[string]string{"f": "1"})
	for _, respond := range []http.HandlerFunc{http.NotFound, respondWith(`{}`), respondWith(`{"feature_level": 19}`)} {
		others := l.tellLevel(respond)
		for _, words := range []string{
			"add data lab:all --accept --yes", "put data lab:all --replace", "get lab:all copy --overwrite", "free data --yes", "verify lab:all",
			"did delete lab:all", "did detach lab:all lab:f", "did restore lab:all", "did rename lab:f lab:g --yes", "did meta lab:f lifetime=1d",
			"replica delete A lab:f", "replica bad A lab:f --reason gone", "rule delete 0", "rule move 0 A",
			"rse add A a", "rse delete A", "rse drain A", "rse release A --all",
			"trash empty --all --yes", "trash restore --replace lab:f", "check --rse A --declare-lost", "check --rse A --undo 1h",
			"account delete joe", "account add-mover north A", "account api-key revoke key", "ls lab", "dump -",
		} {
			code, _, said := l.run(words)
			assert.Equal(t, cli.ExitFailure, code, "%s: %s", words, said)
			assert.Contains(t, said, "docs/operate/upgrading.md", words)
			assert.Zero(t, others.Swap(0), words)
		}
		require.NoDirExists(t, "a")
		require.Equal(t, map[string]string{"f": "1"}, l.disk("data"))
	}
}

func TestCommandsForRepairsDoNotAskForTheLevel(t *testing.T) {
	l := newLaboratory(t, nil)
	l.tellLevel(func(w http.ResponseWriter, r *http.Request) {
		t.Error("a command has asked for the level")
		http.NotFound(w, r)
	})

	for _, words := range []string{
		"whoami", "cluster status", "cluster members", "cluster top", "cluster debug debug.tar.gz", "cluster check-upgrade",
		"cluster backup catalogue.backup", "cluster setting pause-deletions=true", "cluster join", "join-token",
	} {
		l.prints(words)
	}
	l.fails(cli.ExitNotFound, "has no member", "cluster remove other")
	l.prints("logout")
}

func TestCommandAsksForTheLevelOnce(t *testing.T) {
	l := newLaboratory(t, map[string]string{"f": "1"})
	var questions atomic.Int64
	l.throughProxy(func(r *http.Request) {
		if r.URL.Path == levelRoute {
			questions.Add(1)
		}
	})

	for _, words := range []string{"rse add A a", "put data lab:all --rse A", "did detach lab:all lab:f", "did attach lab:all lab:f"} {
		l.prints(words)
		assert.EqualValues(t, 1, questions.Swap(0), words)
	}
}
