package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Names are those of the experiment: 60 or 83 characters, all different, at two RSEs that are not the same.
func TestNames(t *testing.T) {
	seen, use := map[string]bool{}, map[int]int{}
	for d := range 20000 {
		name := datasetName(d)
		require.False(t, seen[name], name)
		seen[name] = true
		require.Len(t, fileName(d, 999), []int{60, 83}[d%2])
		first, second := places(d)
		require.NotEqual(t, first, second)
		use[first]++
		use[second]++
	}
	require.Len(t, use, rseCount)
	for rse, n := range use {
		require.InDelta(t, 400, n, 100, rseName(rse))
	}
	files := datasetOf(7)
	require.Len(t, files, datasetFiles)
	require.Equal(t, fileName(7, 3), files[3].Name)
	require.Len(t, files[3].Adler32, 8)
	require.NotEqual(t, files[3].Adler32, files[4].Adler32)
}

// The durations of snapshots come from a node's log.
func TestSnapshots(t *testing.T) {
	p := &process{Member: &testnode.Member{Node: testnode.Node{Name: "n1", Dir: filepath.Join(t.TempDir(), "n1")}}}
	require.NoError(t, os.WriteFile(p.Log(), []byte(`{"time":"2026-01-01T10:00:00.5Z","level":"INFO","msg":"starting snapshot up to","component":"raft","index":100}
not JSON
{"time":"2026-01-01T10:00:00.6Z","level":"INFO","msg":"compacting logs","from":1,"to":50}
{"time":"2026-01-01T10:00:01.75Z","level":"INFO","msg":"snapshot complete up to","component":"raft","index":100}
{"time":"2026-01-01T10:01:00Z","level":"INFO","msg":"starting snapshot up to","component":"raft","index":200}
`), 0o600))
	all, err := p.snapshots()
	require.NoError(t, err)
	begun := time.Date(2026, 1, 1, 10, 0, 0, 500_000_000, time.UTC)
	require.Equal(t, []snapshot{{"n1", 100, begun, 1.25}}, all)
	require.InDelta(t, 1.25, longest(all), 1e-9)
}

// processAt returns a node n1 for which a test's server responds.
func processAt(server *httptest.Server, f *fleet) *process {
	return &process{Member: &testnode.Member{Node: testnode.Node{Name: "n1", HTTP: server.Listener.Addr().String()}}, fleet: f}
}

// Metrics are summed over their series.
func TestMetrics(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `# TYPE dapple_http_requests_total counter
dapple_http_requests_total{code="201",method="POST",route="/replicas"} 5
dapple_http_requests_total{code="503",method="POST",route="/replicas"} 2
dapple_http_requests_total{code="504",method="POST",route="/replicas"} 1
dapple_http_requests_total{code="201",method="POST",route="/replicas/bad"} 7
dapple_http_requests_total{code="200",method="GET",route="/metrics"} 9
# TYPE go_goroutines gauge
go_goroutines 12
`)
	}))
	t.Cleanup(server.Close)
	p := processAt(server, &fleet{web: server.Client()})
	m, err := p.metrics(t.Context())
	require.NoError(t, err)
	require.InDelta(t, 12, m.value("go_goroutines"), 0)
	require.Zero(t, m.value("no_such"))
	require.InDelta(t, 24, m.value("dapple_http_requests_total"), 0)
}

func TestMemoryAndDisk(t *testing.T) {
	now, peak, err := residentMemory(os.Getpid())
	require.NoError(t, err)
	require.Positive(t, now)
	require.GreaterOrEqual(t, peak, now)
	_, _, err = residentMemory(0)
	require.Error(t, err)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "f"), make([]byte, 1<<20), 0o600))
	used, err := diskUsage(dir)
	require.NoError(t, err)
	require.InDelta(t, 1<<20, used, 1<<16)
}

// Each milestone has the means of the steps since the one before.
func TestTable(t *testing.T) {
	nodes := []nodeSample{{State: 20_000, RSSPeak: 3 << 20}}
	r := &sizeReport{
		Steps: []step{
			{Replicas: 1000, Seconds: 1, Rate: 1000, CPU: 5, Nodes: nodes},
			{Replicas: 4000, Seconds: 1, Rate: 3000, CPU: 2, Nodes: nodes},
			{Replicas: 10_000, Seconds: 8, Rate: 750, CPU: 8, Nodes: nodes},
		},
		Milestones: []milestone{{Replicas: 1000, Nodes: nodes, Join: 0.5}, {Replicas: 10_000, Nodes: nodes, Join: 5}},
	}
	for _, line := range []string{
		"| replicas | 1,000 | 10,000 |", "| load, replicas per second | 1,000 | 1,000 |", "µs per replica | 5.00 | 6.00 |", "bytes per replica | 20.0 | 2.00 |",
	} {
		require.Contains(t, r.table(), line)
	}
}

func TestMemoryCgroup(t *testing.T) {
	for own, want := range map[string][2]string{
		"5:devices:/\n4:memory:/a/b\n0::/\n": {"/sys/fs/cgroup/memory/a/b", "memory.limit_in_bytes"},
		"0::/user.slice/session-1.scope\n":   {"/sys/fs/cgroup/user.slice", "memory.max"},
	} {
		parent, limit := memoryCgroup(own)
		require.Equal(t, want, [2]string{parent, limit})
	}
}

// The commands run whole, at the smallest size.
func TestCommands(t *testing.T) {
	if !testrun.Long() {
		t.Skip("the measurements keep all processors busy: with DAPPLE_LONG alone")
	}
	binary, err := testrun.Program(t.TempDir())
	require.NoError(t, err)
	of := func(t *testing.T) common {
		return common{Binary: binary, Dir: t.TempDir(), JSON: filepath.Join(t.TempDir(), "report.json"), Serve: []string{"--cache-bytes=8000000"}}
	}
	t.Run("size", func(t *testing.T) {
		t.Parallel()
		requireSized(t, of(t))
	})
	t.Run("soak", func(t *testing.T) {
		t.Parallel()
		requireSoaked(t, of(t))
	})
	t.Run("share", func(t *testing.T) {
		t.Parallel()
		c := of(t)
		share := &shareCmd{common: c, Duration: 2 * time.Second, Clients: []int{1}, Files: 100, Every: 200 * time.Millisecond, Wait: time.Minute}
		require.NoError(t, share.Run(t.Context()))
		var runs []shareRun
		report(t, c, &runs)
		require.Positive(t, runs[0].Loader[2].Count)
		require.Zero(t, runs[0].Refused)
	})
}

// report reads what a command has written.
func report(t *testing.T, c common, into any) {
	t.Helper()
	require.NoError(t, readReportFile(c.JSON, into))
}

// requireSized loads a catalogue, and then more in a second run with more nodes.
func requireSized(t *testing.T, c common) {
	t.Helper()
	load := &sizeCmd{common: c, Files: 2 * datasetFiles, First: 2 * datasetFiles, Nodes: 1, Clients: 2, Probe: true, Read: 200 * time.Millisecond}
	require.NoError(t, load.Run(t.Context()))
	load.Files, load.Nodes = 5*datasetFiles, 3
	require.NoError(t, load.Run(t.Context()))
	var sized sizeReport
	report(t, c, &sized)
	require.Len(t, sized.Steps, 5)
	require.Len(t, sized.Milestones, 2)
	require.Len(t, sized.Milestones[1].Nodes, 3)
	for _, row := range rows() {
		if row.name != "longest snapshot" && row.unit != "µs per replica" { // these take more data
			require.Positive(t, sized.values(row)[1], row.name)
		}
	}
	require.EqualValues(t, readClients*coldReads, sized.Milestones[1].Cold.Count)
	for _, s := range sized.Steps {
		require.Zero(t, s.Probe.Failed, s.Probe.Example)
	}
	load.Files = datasetFiles
	require.ErrorContains(t, load.Run(t.Context()), "has 5000 files on 3 nodes")
}

// A slow write is explained by the readings just before and after it.
func TestWorkDuringAWrite(t *testing.T) {
	reads := 0.0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		reads++
		fmt.Fprintf(w, `# TYPE dapple_fsm_apply_seconds histogram
dapple_fsm_apply_seconds_sum %v
# TYPE dapple_fsm_command_seconds histogram
dapple_fsm_command_seconds_sum{command="Slow"} %v
dapple_fsm_command_seconds_count{command="Slow"} %v
dapple_fsm_command_seconds_sum{command="Idle"} 7
dapple_pebble_memtables %v
`, 3*reads, reads, 5*reads, 10-reads)
	}))
	defer server.Close()
	f := &fleet{web: server.Client()}
	f.nodes = []*process{processAt(server, f)}
	w := &metricWatch{fleet: f, readings: make([][]watchedMetrics, 1)}
	for i := range 6 {
		w.read(t.Context(), 0)
		w.readings[0][i].asked, w.readings[0][i].answered = time.Unix(int64(10*i), 0), time.Unix(int64(10*i+1), 0)
	}
	require.Equal(t, []nodeWork{{Node: "n1", Seconds: 21, Commands: map[string]commandWork{"Slow": {10, 2}}, Commit: 4, Memtables: 8}},
		w.during(time.Unix(15, 0), time.Unix(25, 0)))

	_, err := (&hostileCmd{Only: []string{"typo"}}).parts()
	require.ErrorContains(t, err, "largest bulk writes")
}
