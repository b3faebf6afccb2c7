package auth

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// clusterClock is a cluster whose time differs from the clock of the node.
type clusterClock struct {
	state.Freshness
	ahead time.Duration
	wrong error
}

func (c *clusterClock) CheckTime() (time.Time, error) {
	return time.Now().Add(c.ahead), c.wrong
}

func TestTokensFollowTheTimeOfTheCluster(t *testing.T) {
	clock := &clusterClock{ahead: -48 * time.Hour}
	ts := newLoginServer(t, func(cfg *loginConfig) { clock.Freshness, cfg.Freshness = cfg.Freshness, clock })
	password := apitest.Credentials("joe", "ddmlab", "secret")
	login := ts.Do("GET", "/auth/userpass", "", password).Want(t, 200, "")
	expires, err := time.Parse(time.RFC1123, login.Header().Get(rucio.HeaderExpires))
	require.NoError(t, err)
	require.True(t, expires.Before(time.Now()), "the token is dated by the cluster's time")
	token := apitest.Bearing(login.Header().Get(rucio.HeaderToken))

	clock.wrong = command.Errorf(command.CodeNotReady, "wrong clock")
	ts.Do("GET", "/accounts/whoami", "", token).Want(t, 200, "")
	require.Equal(t, 503, ts.Do("GET", "/auth/userpass", "", password).Code)
	require.Equal(t, 503, ts.Do("GET", "/auth/renew", "", token).Code)
	clock.ahead = 0
	require.Equal(t, 401, ts.Do("GET", "/accounts/whoami", "", token).Code)
	clock.wrong = command.Errorf(command.CodeNoLeader, "unconfirmed clock")
	require.Equal(t, 503, ts.Do("GET", "/accounts/whoami", "", token).Code, "only a doubtful clock says that the token has expired")
}

// A node whose time is behind its log still accepts tokens that were issued by the time of that log.
func TestLogTimeVouchesForTokens(t *testing.T) {
	clock := &clusterClock{}
	ts := newLoginServer(t, func(cfg *loginConfig) { clock.Freshness, cfg.Freshness = cfg.Freshness, clock })
	login := ts.Do("GET", "/auth/userpass", "", apitest.Credentials("joe", "ddmlab", "secret")).Want(t, 200, "")
	kv.PutClock(ts.Store.Tx, ts.Store.Revision, time.Now().UnixMicro())
	clock.ahead = -10 * time.Hour
	ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(login.Header().Get(rucio.HeaderToken))).Want(t, 200, "")
}
