//go:build !windows

package program

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// userOfOldCluster returns a user whose commands store data at a node below the level that they need. A proxy tells them
// a higher one.
func userOfOldCluster(t *testing.T, cluster *testcluster.Cluster) *user {
	target, err := url.Parse(cluster.URLs()[0])
	require.NoError(t, err)
	routes := http.NewServeMux()
	routes.Handle("/", httputil.NewSingleHostReverseProxy(target))
	routes.HandleFunc("/cluster/feature-level", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"feature_level": %d}`, kv.PreviousFeatureLevel)
	})
	proxy := httptest.NewServer(routes)
	t.Cleanup(proxy.Close)

	u := newUser(t)
	u.logIn([]string{proxy.URL}, "")
	return u
}

// A running node and its folder give the same list, with the files that movers will delete.
func TestCheckUpgrade(t *testing.T) {
	testrun.Slow(t)
	var folder string
	level := uint64(kv.Level8)
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels, folder = &level, true, cfg.DataDir })
	u := userOfOldCluster(t, cluster)
	require.Contains(t, u.prints("cluster check-upgrade"), "No stored setting starts to delete or declare anything when the feature level rises from 8 to ")
	for _, words := range []string{
		"scope add s", "rse add ONE --protocol davs://one.example.org:443/data", "rse add TWO", "account limit root ONE unlimited",
		"rse limit ONE MinFreeSpace=1000", "rse attribute ONE enable_suspicious_file_recovery=true", "rse attribute TWO greedyDeletion=true",
		"replica add ONE s:released 3000", "replica add ONE s:never-locked 500",
		`subscription add raw --filter {"stream_name":["N"]} --rules [{"copies":1,"rse_expression":"ONE","activity":"Staging"}]`,
		`subscription add exact --filter {"stream_name":["RAW"]} --rules [{"copies":1,"rse_expression":"ONE","activity":"Staging"}]`,
	} {
		u.prints(words)
	}
	api, err := client.New(client.Config{URLs: cluster.URLs(), Account: "root", User: testcluster.User, Password: testcluster.Password})
	require.NoError(t, err)
	defer api.Close()
	report := map[string]any{"pfns": []map[string]string{{"scope": "s", "name": "never-locked", "rse": "ONE"}}, "reason": "slow"}
	require.NoError(t, api.Call(t.Context(), http.MethodPost, []string{"replicas", "suspicious"}, report, nil))
	u.prints("rule update --lifetime 1s " + strings.TrimSpace(u.prints("rule add s:released 1 ONE")))

	const (
		shown = " -o {{.rse}},{{.setting}},{{.files}},{{.bytes}}"
		want  = "ONE,MinFreeSpace=1000,1,3000\nONE,enable_suspicious_file_recovery=true,1,500\nTWO,greedyDeletion=true,0,0\n,subscription root/raw,0,0\n"
	)
	require.EventuallyWithT(t, func(c *assert.CollectT) { require.Equal(c, want, u.prints("cluster check-upgrade"+shown)) }, time.Minute, 20*time.Millisecond)
	require.Contains(t, u.prints("cluster check-upgrade"), "ONE MinFreeSpace=1000 1 3.0 kB movers delete replicas without a rule")
	require.Contains(t, u.prints("cluster check-upgrade"), "if so, run: dapple rse attribute ONE keep_last_copies=false")

	// Without the proxy, and at a node that serves only operators.
	cluster.StopNode(0)
	cluster.Configure(0, func(cfg *node.Config) { cfg.ServeOldLevels = false })
	cluster.StartNode(0)
	require.Eventually(t, func() bool {
		return strings.Contains(fmt.Sprint(cluster.Node(0).Ready(t.Context())), "the cluster has feature level 8")
	}, time.Minute, 20*time.Millisecond)
	u.logIn(cluster.URLs(), "")
	require.Equal(t, want, u.prints("cluster check-upgrade"+shown))
	require.Equal(t, "8\n", u.prints("cluster status -o {{.feature_level}}"))

	cluster.StopNode(0)
	require.Equal(t, want, u.prints("cluster check-upgrade "+folder+shown))
	require.Contains(t, u.prints("cluster check-upgrade "+folder), "TWO may be scratch space or a cache (greedyDeletion=true)")
	u.fails(cli.ExitFailure, "is not the data folder of a node", "cluster check-upgrade "+t.TempDir())
}

func TestCheckUpgradeNamesWhatLosesItsEffect(t *testing.T) {
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels = new(uint64(kv.Level9)), true })
	u := userOfOldCluster(t, cluster)
	for _, words := range []string{
		"scope add s", "account add bob", "rse add ONE", "rse add TWO", "account limit bob ONE unlimited", "account limit root ONE unlimited",
		"rse limit ONE MinFreeSpace=1000", "rse attribute TWO greedyDeletion=true trash_days=0",
		"replica add ONE s:borrowed 3000", "replica add ONE s:spare 500", "replica add TWO s:spare 500", "replica add ONE s:owned 70", "rule add s:owned 1 ONE",
	} {
		u.prints(words)
	}
	api, err := client.New(client.Config{URLs: cluster.URLs(), Account: "root", User: testcluster.User, Password: testcluster.Password})
	require.NoError(t, err)
	defer api.Close()
	files := []client.DIDName{{Scope: "s", Name: "borrowed"}, {Scope: "s", Name: "spare"}, {Scope: "s", Name: "owned"}}
	_, err = api.AddRules(t.Context(), files, client.NewRule{Account: "bob", Copies: 1, RSEExpression: "ONE"})
	require.NoError(t, err)
	require.Equal(t, "ONE,MinFreeSpace=1000,0,0\n,rules of other accounts,1,3000\n", u.prints("cluster check-upgrade -o {{.rse}},{{.setting}},{{.files}},{{.bytes}}"))
}
