package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// holdAtOldLevel starts a node that refuses the catalogue's routes. It has the admin ann and the user bob.
func holdAtOldLevel(t *testing.T, password string) (base string) {
	one := testcluster.Start(t, 1, func(cfg *node.Config) {
		cfg.FeatureLevel, cfg.ServeOldLevels = new(uint64(kv.PreviousFeatureLevel-1)), true
	})
	root, err := client.New(client.Config{URLs: one.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer root.Close()
	for _, name := range []string{"ann", "bob"} {
		require.NoError(t, root.AddAccount(t.Context(), name, "USER", name+"@example.org"))
		require.NoError(t, root.AddIdentity(t.Context(), name, client.Identity{Identity: name, Type: "USERPASS", Email: name + "@example.org"}, password))
	}
	require.NoError(t, root.Call(t.Context(), http.MethodPost, []string{"accounts", "ann", "attr", "admin"}, map[string]string{"value": "true"}, nil))

	one.StopNode(0)
	one.Configure(0, func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels, cfg.HoldFeatureLevel = nil, false, true })
	one.StartNode(0)
	return one.URLs()[0]
}

func TestOldLevelLeavesTheLoginAndTheOverview(t *testing.T) {
	const password, obstacle = "a long password", "member node1 holds the level"
	base := holdAtOldLevel(t, password)
	root := newVisitor(t, base)
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		_, page, _ := root.get("/readyz")
		if strings.Contains(page, obstacle) {
			break
		}
		require.True(t, time.Now().Before(deadline), page)
	}

	for user, secret := range map[string]string{testcluster.User: testcluster.Password, "ann": password, "bob": password} {
		v := newVisitor(t, base)
		status, page, at := v.post("/ui/login", url.Values{"user": {user}, "password": {secret}})
		require.Equal(t, http.StatusOK, status, user)
		require.Equal(t, "/ui/", at.Path, user)
		require.Contains(t, page, "<h1>The catalogue is unavailable</h1>", user)
		require.Contains(t, page, obstacle, user)
		require.NotContains(t, page, "Stuck rules", "the page must not count what it could not read")
		require.NotContains(t, page, "First steps", user)
		require.NotContains(t, page, "Reads still work", user)
		require.Equal(t, user != "bob", strings.Contains(page, `id="members"`), "only admins see the nodes: %s", user)

		status, _, _ = v.get("/ui/settings")
		require.Equal(t, http.StatusOK, status, user)

		for _, path := range []string{"rses", "dids", "rules", "accounts", "trash", "bad", "requests", "changes", "search?q=x"} {
			status, page, _ = v.get("/ui/" + path)
			require.Equal(t, http.StatusServiceUnavailable, status, "%s at %s", user, path)
			require.Contains(t, page, obstacle, "%s at %s", user, path)
		}

		_, _, at = v.post("/ui/logout", nil)
		require.Equal(t, "/ui/login", at.Path, user)
	}
}
