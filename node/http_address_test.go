package node

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

func TestPlainHTTPStaysOnLoopback(t *testing.T) {
	earlier, recent := t.TempDir(), t.TempDir()
	own, err := nodefile.NewIdentity("n")
	require.NoError(t, err)
	require.NoError(t, nodefile.SaveIdentity(pinned.Unchecked(recent), own))
	require.NoError(t, nodefile.SaveIdentity(pinned.Unchecked(earlier), nodefile.Identity{Name: "n", Incarnation: "1"}))

	for name, c := range map[string]struct {
		folder, listen, admin, advertise string
		wantListen, wantAdmin, refusal   string
	}{
		"default":               {listen: ":8080", admin: ":8081", wantListen: "127.0.0.1:8080", wantAdmin: "127.0.0.1:8081"},
		"restart":               {folder: recent, listen: ":8080", wantListen: "127.0.0.1:8080"},
		"loopback":              {folder: earlier, listen: "[::1]:8080", advertise: "http://LocalHost:8080", wantListen: "[::1]:8080"},
		"all interfaces":        {listen: "0.0.0.0:8080", refusal: "http-addr is 0.0.0.0:8080"},
		"a host":                {listen: "n1.example.org:8080", refusal: "http-addr is n1.example.org:8080"},
		"admin":                 {listen: ":8080", admin: "[::]:8081", refusal: "admin-addr is [::]:8081"},
		"advertised":            {listen: "127.0.0.1:8080", advertise: "https://ann:hidden@n1.example.org", refusal: "http-advertise names n1.example.org"},
		"earlier folder":        {folder: earlier, listen: ":8080", refusal: "set it to 127.0.0.1:8080"},
		"earlier folder, admin": {folder: earlier, listen: "127.0.0.1:8080", admin: ":8081", refusal: "set it to 127.0.0.1:8081"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := Config{
				NodeID: "n", DataDir: cmp.Or(c.folder, t.TempDir()), ClusterAddr: "127.0.0.1:0",
				HTTPAddr: c.listen, AdminAddr: c.admin, HTTPAdvertise: c.advertise,
			}
			insecure, proxied, certified := cfg, cfg, cfg
			insecure.HTTPInsecure = true
			proxied.TrustedProxies = []string{"192.0.2.1"}
			certified.HTTPTLSCert, certified.HTTPTLSKey = "cert", "key"
			for _, allowed := range []Config{insecure, proxied, certified} {
				requireListensAt(t, allowed, c.listen, c.admin)
			}

			if c.refusal == "" {
				requireListensAt(t, cfg, c.wantListen, c.wantAdmin)
				return
			}
			refusal := cfg.checkPlainHTTP()
			require.ErrorIs(t, refusal, ErrSettings)
			require.ErrorContains(t, refusal, c.refusal)
			require.NotContains(t, refusal.Error(), "hidden")
		})
	}
}

func requireListensAt(t *testing.T, cfg Config, address, admin string) {
	t.Helper()
	require.NoError(t, cfg.checkPlainHTTP())
	cfg, err := cfg.withDefaults()
	require.NoError(t, err)
	require.Equal(t, []string{address, admin}, []string{cfg.HTTPAddr, cfg.AdminAddr})
}
