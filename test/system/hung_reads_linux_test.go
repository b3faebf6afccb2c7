package system

import (
	"crypto/rand"
	"flag"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testdisk"
)

var (
	hangTrials  = flag.Int("hangs", 0, "number of trials in which TestDiskHangsInARead measures the pause, and enforces its limits")
	hangProgram = flag.String("hang-program", "", "the program that TestDiskHangsInARead runs instead of today's")
)

// coldRead is a write at a follower for which the leader must read its disk.
type coldRead struct {
	name   string
	method string // in which the leader reads
	send   func(s *coldCluster) (status int)
}

var coldReads = []coldRead{
	{"apply", "ApplyBatch", func(s *coldCluster) int {
		return s.post(s.root, "/replicas/suspicious", map[string]any{"pfns": []string{loadPFN(coldFile)}, "reason": "cold"})
	}},
	{"a login check", "checkLogin", func(s *coldCluster) int {
		return s.post(s.coldUser, "/dids/user."+coldAccount+"/"+rand.Text(), map[string]any{"type": "DATASET"})
	}},
}

// Both names are in the middle of their kind, so that no other request has read their blocks.
const coldAccount, coldFile = "user300x", "file2500"

// A follower's writes resume if the leader's disk hangs for reads and writes, and the leader is in a read. Each trial
// has a fresh cluster.
func TestDiskHangsInARead(t *testing.T) {
	isMeasurement := *hangTrials > 0
	if !isMeasurement {
		onlyLong(t)
		t.Parallel()
	}

	var pauses []time.Duration
	for trial := range max(*hangTrials, len(coldReads)) {
		read := coldReads[trial%len(coldReads)]
		t.Run(read.name, func(t *testing.T) {
			s := newColdCluster(t)
			pause := s.stage(read, func() {})
			t.Logf("writes paused for %s", pause.Round(time.Millisecond))
			pauses = append(pauses, pause)

			s.hung.kill() // it exits by itself if its disk has hung for long
			s.hung.start()
			s.waitReady(s.nodes...)
			s.requireEqualDigests(s.root)
		})
	}
	if !isMeasurement || len(pauses) == 0 {
		return
	}

	slices.Sort(pauses)
	median, longest := pauses[len(pauses)/2], slices.Max(pauses)
	t.Logf("%d trials: median %s, longest %s", len(pauses), median.Round(time.Millisecond), longest.Round(time.Millisecond))
	assert.LessOrEqual(t, median, 1500*time.Millisecond)
	assert.LessOrEqual(t, longest, 5*time.Second)
}

// The time for which a process is paused does not count as a hang of the sync with which it probes its disk.
func TestPauseDuringAProbeEndsNoNode(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	s := newColdCluster(t)

	s.stage(coldReads[0], func() {
		for began := time.Now(); !s.runs("Probe", "syscall.Fdatasync"); time.Sleep(10 * time.Millisecond) {
			if time.Since(began) > 2*time.Second {
				t.Log("no probe has begun, so the pause meets another write")
				break
			}
		}

		require.NoError(t, s.hung.cmd.Process.Signal(syscall.SIGSTOP))
		time.Sleep(15 * time.Second)
		require.NoError(t, s.hung.cmd.Process.Signal(syscall.SIGCONT))
		time.Sleep(1500 * time.Millisecond) // the node checks its writes once per second
	})

	s.waitReady(s.nodes...)
	s.requireEqualDigests(s.root)
}

// coldCluster has three nodes, of which the first has a disk of its own.
type coldCluster struct {
	*cluster
	hung           *process
	disk           *testdisk.Disk
	profiles       *client // of the hung node
	root, coldUser *client // at a follower
}

func newColdCluster(t *testing.T) *coldCluster {
	s := &coldCluster{cluster: newCluster(t, 3, "--min-free-disk", "0", "--stop-delay", "0")}
	for _, p := range s.nodes {
		p.program = *hangProgram
	}

	address := testcluster.FreeAddress(t)
	s.hung, s.profiles = s.nodes[0], newClient("http://"+address, "")
	s.hung.extra = slices.Concat(s.hung.extra, []string{"--debug-addr", address})
	s.disk = s.hung.mountDisk()

	s.start()
	s.root = login(t, s.nodes[1])
	s.waitVoters(s.root, 3)
	s.fill()
	return s
}

// fill adds files and accounts that need many blocks of the store.
func (s *coldCluster) fill() {
	s.root.prepare(s.t, loadScope, loadRSE)
	s.coldUser = s.root.plainAccount(s.t, coldAccount)

	var names []string
	for i := range 5000 {
		names = append(names, fmt.Sprintf("file%04d", i))
	}
	for batch := range slices.Chunk(names, 1000) {
		require.Equal(s.t, http.StatusCreated, s.post(s.root, "/replicas", registration(loadRSE, loadScope, batch...)))
	}

	var adding sync.WaitGroup
	account := map[string]any{"type": "USER", "email": strings.Repeat("a", 200) + "@example.org"}
	for first := range 20 {
		adding.Go(func() {
			for i := first; i < 600; i += 20 {
				assert.Equal(s.t, http.StatusCreated, s.post(s.root, fmt.Sprintf("/accounts/user%03d", i), account))
			}
		})
	}
	adding.Wait()
}

// post repeats a write with one idempotency key until it gets a final status. It returns 0 if the write gets none.
func (s *coldCluster) post(c *client, path string, body any) int {
	c = c.once(rand.Text())
	for began := time.Now(); time.Since(began) < patience; time.Sleep(10 * time.Millisecond) {
		status, _, err := c.do(s.t.Context(), http.MethodPost, path, body)
		if err != nil {
			return 0
		}
		if status < http.StatusInternalServerError {
			return status
		}
	}
	return 0
}

// coolLeader makes the first node the leader, with nothing in its caches but what root's login needs.
func (s *coldCluster) coolLeader() {
	// The node stores all earlier writes in its tables, or it would replay them into its memory.
	s.root.at(s.hung).must(s.t, http.MethodGet, "/scopes", nil, http.StatusOK)
	s.hung.terminate()
	s.hung.start()
	s.waitReady(s.hung)
	s.lead(s.root, s.hung)
	require.Equal(s.t, http.StatusCreated, s.post(s.root, fmt.Sprint("/accounts/root/scopes/s", time.Now().UnixMilli()), nil))

	require.NoError(s.t, filepath.WalkDir(filepath.Join(s.hung.dir, "state"), func(path string, _ fs.DirEntry, _ error) error {
		f, err := os.Open(path)
		if err != nil {
			return nil //nolint:nilerr // a compaction has removed the file
		}
		defer f.Close()
		return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
	}))
}

// stage calls hangIn until the leader hangs. On a busy machine, the leader may change before the write arrives.
func (s *coldCluster) stage(read coldRead, whileHanging func()) (pause time.Duration) {
	for range 5 {
		s.coolLeader()
		if pause, hasHung := s.hangIn(read, whileHanging); hasHung {
			return pause
		}
		s.t.Logf("the leader has not hung in %s", read.name)
	}
	require.FailNow(s.t, "the fault cannot be staged")
	return 0
}

// hangIn sends a write while the leader's reads hang. As soon as the leader is in that read, its writes hang too. The
// pause counts from when the write is sent. hasHung is false if the write was done before.
func (s *coldCluster) hangIn(read coldRead, whileHanging func()) (pause time.Duration, hasHung bool) {
	throttle, err := s.disk.Throttle(s.hung.cmd.Process.Pid)
	if err != nil {
		s.t.Log(err)
		s.t.Skip("this machine cannot throttle a device")
	}
	defer func() { require.NoError(s.t, throttle.Close()) }()

	require.NoError(s.t, throttle.HangReads())
	sent, answered := time.Now(), make(chan int, 1)
	go func() { answered <- read.send(s) }()
	for !s.runs(read.method, "syscall.pread") {
		if len(answered) > 0 {
			return 0, false
		}
		time.Sleep(10 * time.Millisecond)
	}
	require.NoError(s.t, throttle.HangWrites())
	whileHanging()

	select {
	case status := <-answered:
		require.Equal(s.t, http.StatusCreated, status)
	case <-time.After(15 * time.Second): // three times the limit; a leader that misses the stall needs over 20 s
		require.FailNow(s.t, "writes have not resumed after 15 s")
	}
	return time.Since(sent), true
}

// runs reports whether a goroutine of the first node is in a system call below a method.
func (s *coldCluster) runs(method, systemCall string) bool {
	stacks := s.profiles.must(s.t, http.MethodGet, "/debug/pprof/goroutine?debug=1", nil, http.StatusOK)
	return slices.ContainsFunc(strings.Split(string(stacks), "\n\n"), func(stack string) bool {
		return strings.Contains(stack, "."+method+"+") && strings.Contains(stack, systemCall)
	})
}
