package system

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/compat"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

var historyStalls = flag.Int("stalls", stallScenes, "number of stalls of TestHistoryAcrossStalls")

// A leader whose log hangs forwards its clients' writes, and refuses the requests that would wait for its disk. No
// timeout could end their wait.
func TestRequestsAtAStalledLeader(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var hangs atomic.Value
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	c := newCutClusterOf(t, 3, func(cfg *node.Config) {
		cfg.Timing.Heartbeat, cfg.Timing.Election, cfg.Timing.Lease = 3*time.Second, 3*time.Second, 3*time.Second
		cfg.Timing.SilentAfter, cfg.Timing.StallLimit, cfg.Limits.Wait = time.Hour, time.Hour, time.Hour
		cfg.RefuseAppend = func() error {
			if hangs.Load() == cfg.NodeID {
				<-released
			}
			return nil
		}
	})
	defer release()
	name, _ := c.leader()
	number, err := strconv.Atoi(name[len("node"):])
	require.NoError(t, err)
	stalled := c.nodes[number-1]
	stalled.must(t, http.MethodGet, "/scopes", nil, http.StatusOK)
	hangs.Store(name)
	var wrote told
	require.Eventually(t, func() bool { // on a busy machine, the first write may time out
		wrote, err = stalled.ask(t.Context(), http.MethodPost, fmt.Sprint("/accounts/root/scopes/s", rand.Uint32()), "", nil)
		return err == nil && wrote.status == http.StatusCreated
	}, patience, time.Millisecond, "the write is not forwarded")

	for level, status := range map[string]int{"": 503, "linearizable": 503, "session": 503, "local": 200} {
		header := http.Header{}
		if level != "" {
			header.Set("X-Dapple-Consistency", level)
		}
		if level == "session" {
			header.Set("X-Dapple-Min-Index", fmt.Sprint(wrote.index))
		}
		got, err := stalled.ask(t.Context(), http.MethodGet, "/scopes", "", header)
		require.NoError(t, err, level)
		require.Equal(t, status, got.status, "%s: %s", level, got.body)
		require.Empty(t, got.header.Get("X-Dapple-Fallback"))
	}
	require.Contains(t, string(stalled.must(t, http.MethodGet, "/readyz", nil, 503)), "its disk has stalled")
	stalled.must(t, http.MethodGet, "/healthz", nil, http.StatusOK)
	require.Contains(t, string(stalled.must(t, http.MethodGet, "/metrics", nil, http.StatusOK)), "\ndapple_raft_stall_handovers_total 1\n")

	release()
	c.WaitReady()
	require.Eventually(t, func() bool {
		got, err := stalled.ask(t.Context(), http.MethodGet, "/scopes", "", nil)
		return err == nil && got.status == http.StatusOK && got.index >= wrote.index
	}, patience, 20*time.Millisecond, "reads do not resume")
}

// The history of plain clients is linearizable while the disks of leaders stall, mixed with kills and partitions. With
// DAPPLE_LONG, some nodes run the previous release.
func TestHistoryAcrossStalls(t *testing.T) {
	t.Parallel()
	kinds := []struct{ nodes, earlier int }{{3, 0}, {5, 1}, {3, 0}, {3, 1}, {5, 0}}
	for i := 0; i*stallScenes < *historyStalls; i++ {
		kind := kinds[i%len(kinds)]
		if !testrun.Long() {
			kind.earlier = 0
		}
		t.Run(fmt.Sprintf("%d nodes, %d of the previous release", kind.nodes, kind.earlier), func(t *testing.T) {
			s := &stallingCluster{freeze: map[*process]func(){}, thaw: map[*process]func(){}}
			s.cluster, s.cutOff = cutOffHosts(t, kind.nodes)
			for _, p := range s.nodes[:kind.earlier] {
				p.program = compat.PreviousProgram(t)
			}
			for _, p := range s.nodes {
				s.freeze[p], s.thaw[p] = p.freezable()
			}
			s.failLeaders(min(stallScenes, *historyStalls-i*stallScenes), s.stall, othersMayRefuse)
			handovers := 0
			for _, p := range s.nodes {
				log, err := os.ReadFile(p.dir + ".log")
				require.NoError(t, err)
				handovers += bytes.Count(log, []byte("the disk of this leader has stalled"))
			}
			t.Logf("%d stalls, %d handovers", s.stalls, handovers)
		})
	}
}

// stallScenes is the number of different faults of stallingCluster.stall.
const stallScenes = 6

type stallingCluster struct {
	*cluster
	cutOff       leaderFault
	freeze, thaw map[*process]func()
	stalls       int
}

// stall freezes the leader's disk, each time with another further fault. Most scenes end with a restart, because a node
// that remembers a stall is spared the next handover.
func (s *stallingCluster) stall(leader *process) (repair func()) {
	// aroundHandover waits for about as long as a handover takes.
	aroundHandover := func() { time.Sleep(350*time.Millisecond + rand.N(400*time.Millisecond)) }
	restart := func() {
		_ = leader.cmd.Process.Kill() // it dies only once its disk has thawed
		s.thaw[leader]()
		leader.kill()
		leader.start()
	}
	s.stalls++
	s.freeze[leader]()
	aroundHandover()
	switch s.stalls {
	case 1: // the stalled node serves clients for a while
		return func() { aroundHandover(); restart() }
	case 2: // the disk returns during the handover
		s.thaw[leader]()
		return restart
	case 3: // a partition begins during the handover, and the disk returns within it
		heal := s.cutOff(leader)
		aroundHandover()
		s.thaw[leader]()
		return func() { heal(); aroundHandover(); restart() }
	case 4: // another node dies, which may be the successor
		other := s.others(leader)[rand.N(len(s.nodes)-1)]
		other.kill()
		other.start()
		s.waitReady(other)
		return restart
	case 5: // the stalled node stays, and catches up
		aroundHandover()
		aroundHandover()
		s.thaw[leader]()
	default: // the other disks stall too
		for _, p := range s.others(leader) {
			s.freeze[p]()
		}
		aroundHandover()
		for _, p := range s.nodes {
			s.thaw[p]()
		}
	}
	return func() {}
}
