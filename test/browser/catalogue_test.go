package browser

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// site is a cluster with a small catalogue: a period of three runs at two RSEs, and a third RSE that
// lacks copies.
type site struct {
	*testcluster.Cluster
	root    *client.Client
	browser context.Context // for openTab
}

// The users of a site beside root.
const (
	guest         = "alice"
	guestPassword = "alice-secret"
)

// unhurried gives an election more time than the browser may keep the processors and the disk busy.
// Raft gives up a transfer of the leadership that takes longer.
func unhurried(cfg *node.Config) {
	cfg.Timing.Heartbeat, cfg.Timing.Election, cfg.Timing.Lease = time.Second, 2*time.Second, time.Second/2
}

// watchingDisk gives the chart of the disk its values. One free byte is enough, so that no machine is too full.
func watchingDisk(cfg *node.Config) { cfg.ClusterLimits.MinFreeDisk = 1 }

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{browser: startBrowser(t), Cluster: testcluster.Start(t, 3, unhurried, watchingDisk)}
	var err error
	s.root, err = client.New(client.Config{URLs: s.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(s.root.Close)
	ctx := t.Context()
	require.NoError(t, s.root.AddScope(ctx, "root", "data26"))
	for i, name := range []string{"CERN_DATADISK", "DESY_DATADISK", "RAL_TAPE"} {
		require.NoError(t, s.root.AddRSE(ctx, name, client.RSESettings{}))
		require.NoError(t, s.root.AddProtocol(ctx, name, client.Protocol{
			Scheme: "davs", Hostname: fmt.Sprintf("se%d.example.org", i+1), Port: 443, Prefix: "/" + strings.ToLower(name), Impl: "rucio.rse.protocols.gfal.Default",
			LAN: client.Priorities{Read: 1, Write: 1, Delete: 1}, WAN: client.Priorities{Read: 1, Write: 1, Delete: 1},
		}))
		require.NoError(t, s.root.SetAccountLimit(ctx, "root", name, 1e15))
	}
	var runs []client.DIDName
	for run := range 3 {
		var files []client.NewFile
		var names []client.DIDName
		for i := range 8 {
			name := fmt.Sprintf("run%d.%02d.root", run+1, i+1)
			files = append(files, client.NewFile{Scope: "data26", Name: name, Bytes: uint64(1e9 + i*7e7), Adler32: fmt.Sprintf("%08x", 7919*i+run)})
			names = append(names, client.DIDName{Scope: "data26", Name: name})
		}
		require.NoError(t, s.root.AddReplicas(ctx, "CERN_DATADISK", files))
		require.NoError(t, s.root.AddReplicas(ctx, "DESY_DATADISK", files[:3*run+1]))
		dataset := client.DIDName{Scope: "data26", Name: fmt.Sprintf("run%d.RAW", run+1)}
		require.NoError(t, s.root.AddDIDs(ctx, []client.NewDID{{Scope: dataset.Scope, Name: dataset.Name, Type: "DATASET", Children: names}}))
		runs = append(runs, dataset)
	}
	require.NoError(t, s.root.AddDIDs(ctx, []client.NewDID{{Scope: "data26", Name: "periodA", Type: "CONTAINER", Children: runs}}))
	_, err = s.root.AddRules(ctx, runs[:1], client.NewRule{Copies: 1, RSEExpression: "CERN_DATADISK"})
	require.NoError(t, err)
	_, err = s.root.AddRules(ctx, runs[1:2], client.NewRule{Copies: 2, RSEExpression: "CERN_DATADISK|RAL_TAPE", Lifetime: 240 * time.Hour})
	require.NoError(t, err)
	require.NoError(t, s.root.AddAccount(ctx, guest, "USER", "alice@example.org"))
	s.addIdentity(t)
	return s
}

// addIdentity gives the guest a password.
func (s *site) addIdentity(t *testing.T) {
	t.Helper()
	ask := func(method, path string, header map[string]string) http.Header {
		r, err := http.NewRequestWithContext(t.Context(), method, s.URLs()[0]+path, nil)
		require.NoError(t, err)
		for name, value := range header {
			r.Header.Set(name, value)
		}
		answer, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer answer.Body.Close()
		require.Less(t, answer.StatusCode, 300, path)
		return answer.Header
	}
	login := ask(http.MethodGet, "/auth/userpass", map[string]string{"X-Rucio-Account": "root", "X-Rucio-Username": testcluster.User, "X-Rucio-Password": testcluster.Password})
	ask(http.MethodPut, "/identities/"+guest+"/userpass", map[string]string{
		"X-Rucio-Auth-Token": login.Get("X-Rucio-Auth-Token"), "X-Rucio-Username": guest, "X-Rucio-Password": guestPassword, "X-Rucio-Email": "alice@example.org",
	})
}

// copySome does what a mover does: some copies are made, one has failed, and one goes on.
func (s *site) copySome(t *testing.T) {
	t.Helper()
	jobs, err := s.root.LeaseCopies(t.Context(), client.Lease{Limit: 5, Seconds: 3600})
	require.NoError(t, err)
	require.Len(t, jobs, 5)
	reports := []client.JobReport{{
		Job: jobs[0].Job, Outcome: client.JobFailed, Cause: client.CauseRefused, Reason: "PUT https://se3.example.org/ral_tape/data26/run2.01.root: 403 Forbidden",
	}}
	for _, job := range jobs[1:4] {
		reports = append(reports, client.JobReport{Job: job.Job, Outcome: client.JobDone, Source: "CERN_DATADISK"})
	}
	require.NoError(t, s.root.ReportCopies(t.Context(), reports))
}

// keepBusy registers files until the test ends, so that charts have something to show.
func (s *site) keepBusy(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	t.Cleanup(func() { cancel(); writer.Wait() })
	require.NoError(t, s.root.AddScope(ctx, "root", "load"))
	writer.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			file := client.NewFile{Scope: "load", Name: fmt.Sprintf("f%06d", i), Bytes: 1, Adler32: "00000001"}
			if err := s.root.AddReplicas(ctx, "RAL_TAPE", []client.NewFile{file}); err != nil && ctx.Err() == nil {
				t.Error(err)
				return
			}
			select {
			case <-time.After(time.Duration(5+i%40) * time.Millisecond): // a load that is not even
			case <-ctx.Done():
			}
		}
	})
}
