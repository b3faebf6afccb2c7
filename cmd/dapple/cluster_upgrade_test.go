//go:build !windows

package main

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
	"github.com/dapple-catalogue/dapple/node"
)

// A running node and its folder give the same list, with the files that movers will delete.
func TestCheckUpgrade(t *testing.T) {
	var folder string
	level := uint64(kv.Level8)
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.FeatureLevel, folder = &level, cfg.DataDir })
	u := newUser(t)
	u.logIn(cluster.URLs(), "")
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
	cluster.StopNode(0)
	require.Equal(t, want, u.prints("cluster check-upgrade "+folder+shown))
	u.fails(cli.ExitFailure, "is no data folder of a node", "cluster check-upgrade "+t.TempDir())
}
