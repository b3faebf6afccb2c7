package system

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// operator runs the command line with a saved login at one node.
type operator struct {
	t       *testing.T
	program string
	home    string
}

func newOperator(t *testing.T, at *process) *operator {
	t.Helper()
	program, err := buildBinary()
	require.NoError(t, err)

	o := &operator{t, program, t.TempDir()}
	password := filepath.Join(o.home, "password")
	require.NoError(t, os.WriteFile(password, []byte(rootPassword), 0o600))
	o.must("login", "--url", at.url(), "--user", rootUser, "--password-file", password)
	return o
}

// run returns the standard output, the standard error and the exit code, which is -1 if the program did not start.
func (o *operator) run(args ...string) (out, messages string, code int) {
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(o.program, args...)
	cmd.Env = environ.Dapple("XDG_CONFIG_HOME=" + o.home)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	_ = cmd.Run()
	return stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()
}

func (o *operator) must(args ...string) string {
	o.t.Helper()
	out, messages, code := o.run(args...)
	require.Zero(o.t, code, "%v: %s%s", args, out, messages)
	return out
}

// awaitCause waits until the check fails, and the status matches a pattern.
func (o *operator) awaitCause(within time.Duration, pattern string) {
	o.t.Helper()
	began := time.Now()
	require.EventuallyWithT(o.t, func(t *assert.CollectT) {
		out, messages, code := o.run("cluster", "status", "--check")
		assert.Regexp(t, pattern, out)
		assert.Equal(t, 4, code, messages)
	}, within, 2*time.Second)

	out, messages, _ := o.run("cluster", "status", "--check")
	o.t.Logf("named after %s:\n%s%s", time.Since(began).Round(time.Second), out, messages)
}

// awaitAllClear waits until nothing needs attention.
func (o *operator) awaitAllClear() {
	o.t.Helper()
	require.EventuallyWithT(o.t, func(t *assert.CollectT) {
		out, messages, code := o.run("cluster", "status", "--check")
		assert.Zero(t, code, out+messages)
	}, patience, time.Second)
}

// members returns the keys of each member in the JSON status, by its name.
func (o *operator) members() map[string]map[string]any {
	o.t.Helper()
	var status struct{ Members []map[string]any }
	require.NoError(o.t, json.Unmarshal([]byte(o.must("cluster", "status", "--json")), &status))

	byName := map[string]map[string]any{}
	for _, m := range status.Members {
		byName[m["name"].(string)] = m
	}
	return byName
}

// startHealthy starts a cluster, lets n1 lead, and returns an operator at a node once nothing needs attention.
func startHealthy(c *cluster, at *process) *operator {
	c.t.Helper()
	c.start()
	root := login(c.t, c.nodes[0])
	waitWriting(c.t, root, len(c.nodes))
	root.prepare(c.t, "lab", "DISK")
	c.lead(root, c.nodes[0])

	o := newOperator(c.t, at)
	o.awaitAllClear()
	return o
}

// writeSteadily registers a file twice per second until the test ends, whatever the responses are.
func writeSteadily(t *testing.T, at *process) {
	root := login(t, at)
	var writing sync.WaitGroup
	writing.Go(func() {
		for ; t.Context().Err() == nil; time.Sleep(500 * time.Millisecond) {
			_, _, _ = root.do(t.Context(), http.MethodPost, "/replicas", registration("DISK", "lab", rand.Text()))
		}
	})
	t.Cleanup(writing.Wait)
}

func (p *process) logText() string {
	p.t.Helper()
	text, err := os.ReadFile(p.dir + ".log")
	require.NoError(p.t, err)
	return string(text)
}

// leaveFree fills the file system of a process until it has so many MiB left.
func (p *process) leaveFree(mib uint64) (free func()) {
	p.t.Helper()
	var space syscall.Statfs_t
	require.NoError(p.t, syscall.Statfs(p.dir, &space))

	ballast := filepath.Join(p.dir, "ballast")
	require.NoError(p.t, os.WriteFile(ballast, make([]byte, space.Bavail*uint64(space.Bsize)-mib<<20), 0o600))
	return func() { require.NoError(p.t, os.Remove(ballast)) }
}

// Each scene stages a fault on running nodes with the default timeouts, and asks another node for the status. The
// scenes mostly wait, so they run side by side.
func TestStatusNamesTheCause(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	for name, stage := range map[string]func(*testing.T){
		"cut link": stageCutLink, "thin link": stageThinLink, "slow disk": stageSlowDisk, "hanging disk": stageHangingDisk, "ending certificate": stageEndingCertificate,
		"nearly full disk": stageNearlyFullDisk, "failing requests": stageFailingRequests, "lost majority": stageLostMajority,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stage(t)
		})
	}
}

func stageCutLink(t *testing.T) {
	l := newHosts(t, 3, "--cluster-insecure")
	o := startHealthy(l.cluster, l.nodes[0])

	l.deafen(l.nodes[1], l.nodes[2])
	l.deafen(l.nodes[2], l.nodes[1])
	o.awaitCause(3*time.Minute, `alarm link_broken: (n2 cannot open a new connection to n3|n3 cannot open a new connection to n2)`)
}

// stageThinLink lets a follower that gets no requests fall behind.
func stageThinLink(t *testing.T) {
	l := newHosts(t, 3, "--cluster-insecure")
	o := startHealthy(l.cluster, l.nodes[0])

	l.slowDown(l.nodes[1], login(t, l.nodes[0]))
	o.awaitCause(90*time.Second, `\nn2 is refusing reads`)

	l.heal()
	o.awaitAllClear()
}

func stageSlowDisk(t *testing.T) {
	if _, err := exec.LookPath("strace"); err != nil {
		t.Skip("SKIPPED, strace is not installed")
	}
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED, needs root: strace must attach to a node")
	}
	c := newCluster(t, 3)
	slow := c.nodes[1]
	o := startHealthy(c, c.nodes[2])
	writeSteadily(t, c.nodes[0])

	delay := exec.Command("strace", "-f", "-o", os.DevNull, "-p", strconv.Itoa(slow.cmd.Process.Pid),
		"-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:delay_exit=300ms")
	require.NoError(t, delay.Start())
	repair := sync.OnceFunc(func() {
		_ = delay.Process.Signal(syscall.SIGTERM)
		_ = delay.Wait()
	})
	defer repair()

	o.awaitCause(time.Minute, `\nwarning slow_disk: the disk of n2 is slow`)
	require.GreaterOrEqual(t, o.members()["n2"]["log_sync_seconds"], 0.3)
	require.Regexp(t, `level=WARN msg="the disk of n2 is slow`, slow.logText())

	repair()
	o.awaitAllClear()
	require.Regexp(t, `warning is over.* reason=slow_disk`, slow.logText())
}

// stageHangingDisk freezes a follower's disk for 4 s in every 15.
func stageHangingDisk(t *testing.T) {
	c := newCluster(t, 3)
	disk := c.nodes[1].mountDisk()
	o := startHealthy(c, c.nodes[2])
	writeSteadily(t, c.nodes[0])

	ctx, cancel := context.WithCancel(t.Context())
	var hanging sync.WaitGroup
	defer hanging.Wait()
	defer cancel()
	hanging.Go(func() {
		for ctx.Err() == nil {
			assert.NoError(t, disk.Freeze())
			_ = timing.Sleep(ctx, 4*time.Second)
			assert.NoError(t, disk.Thaw())
			_ = timing.Sleep(ctx, 11*time.Second)
		}
	})

	o.awaitCause(90*time.Second, `\nwarning slow_disk: the disk of n2 is slow`)

	cancel()
	o.awaitAllClear()
}

func stageEndingCertificate(t *testing.T) {
	authority := testcert.NewAuthority(t)
	authority.Lifetime = 15 * 24 * time.Hour
	c := newCluster(t, 3)
	var files []testcert.Files
	host := func(p *process) string { return strings.Split(p.cluster, ":")[0] }
	for _, p := range c.nodes {
		f := authority.Issue(t, authority, host(p))
		p.extra = []string{"--cluster-tls-cert", f.Cert, "--cluster-tls-key", f.Key, "--cluster-tls-ca", f.CA}
		files = append(files, f)
	}
	o := startHealthy(c, c.nodes[2])

	authority.Lifetime = 13 * 24 * time.Hour
	authority.Reissue(t, files[1], host(c.nodes[1]))
	o.awaitCause(time.Minute, `\nwarning certificate_ends: the cluster certificate of n2 expires on .*\n$`)
	require.Regexp(t, `level=WARN msg="the cluster certificate of n2 expires on`, c.nodes[1].logText())
	require.NotContains(t, c.nodes[0].logText()+c.nodes[2].logText(), "reason=certificate_ends")

	end, err := time.Parse(time.RFC1123, o.members()["n2"]["cluster_certificate_expires"].(string))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(authority.Lifetime), end, time.Hour)

	authority.Lifetime = 15 * 24 * time.Hour
	authority.Reissue(t, files[1], host(c.nodes[1]))
	o.awaitAllClear()
}

func stageNearlyFullDisk(t *testing.T) {
	c := newCluster(t, 3, "--min-free-disk", "auto")
	c.nodes[1].small(128)
	o := startHealthy(c, c.nodes[2])

	free := c.nodes[1].leaveFree(4)
	o.awaitCause(time.Minute, `\nalarm disk_low: the disk of n2 is nearly full`)
	require.EventuallyWithT(t, func(t *assert.CollectT) { // the vitals are measured once per second, and may follow the alarm
		assert.Less(t, o.members()["n2"]["disk_free_bytes"], float64(16<<20), "4 MiB and the node's reserve")
	}, patience, time.Second)

	free()
	o.awaitAllClear()
}

// The writes fail because no node has the free space that it wants.
func stageFailingRequests(t *testing.T) {
	c := newCluster(t, 3, "--min-free-disk", "1PB")
	c.start()
	o := newOperator(t, c.nodes[2])

	writeSteadily(t, c.nodes[1])
	o.awaitCause(time.Minute, `\nwarning failing_requests: requests fail at n2`)
	require.Regexp(t, `level=WARN msg="requests fail at n2`, c.nodes[1].logText())
	require.NotContains(t, c.nodes[0].logText()+c.nodes[2].logText(), "reason=failing_requests")
}

func TestStatusHasRoundTripsAndCrashes(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, "--heartbeat-timeout", "2s") // a busy machine must not cause an election
	o := startHealthy(c, c.nodes[2])
	c.nodes[1].kill()
	c.nodes[1].start()
	c.waitReady(c.nodes[1])

	require.Eventually(t, func() bool {
		members := o.members()
		hasCrashes := members["n2"]["started_after_crash"] == true && members["n3"]["started_after_crash"] == false
		return hasCrashes && members["n2"]["round_trip_seconds"] != nil && members["n3"]["round_trip_seconds"] != nil
	}, patience, 500*time.Millisecond)
	o.awaitAllClear()
}

func stageLostMajority(t *testing.T) {
	c := newCluster(t, 3)
	o := startHealthy(c, c.nodes[2])
	urls := c.nodes[0].url() + "," + c.nodes[1].url() + "," + c.nodes[2].url()
	o.must("health", "--timeout", "1m", "--url", urls)

	c.nodes[0].kill()
	c.nodes[1].kill()
	o.awaitCause(time.Minute, `(?s)^writes are refused .*\nn1 +voter +away for .*\nn2 +voter +away for .*3 voters, 1 reachable, 2 needed`)
	members := o.members()
	require.NotContains(t, members["n1"], "uptime_seconds")
	require.Contains(t, members["n3"], "uptime_seconds")

	out, _, code := o.run("health", "--timeout", "1m", "--url", urls)
	require.Equal(t, 4, code)
	require.Regexp(t, `^http://\S+: cannot be reached: .*\nhttp://\S+: cannot be reached: .*\nhttp://\S+: not ready: .*\n$`, out)
}

// Each phase is longer than the 30 s after which a fault causes a warning.
func TestHealthyClusterNeedsNoAttention(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	const phase = 35 * time.Second
	c := newCluster(t, 3, "--heartbeat-timeout", "2s") // a busy machine must not cause an election
	o := startHealthy(c, c.nodes[2])
	repeat := func(step func()) {
		for end := time.Now().Add(phase); time.Now().Before(end); time.Sleep(2 * time.Second) {
			step()
			o.must("cluster", "status", "--check")
		}
	}

	repeat(func() {})

	repeat(func() {
		list := filepath.Join(o.home, "files.csv")
		lines := "name,bytes,adler32\n"
		for range 2000 {
			lines += rand.Text() + ",1,00000001\n"
		}
		require.NoError(t, os.WriteFile(list, []byte(lines), 0o600))
		o.must("import", list, "--scope", "lab", "--rse", "DISK")
	})

	var operators []*operator
	for _, p := range c.nodes {
		writeSteadily(t, p)
		operators = append(operators, newOperator(t, p))
	}
	for i, p := range c.nodes {
		other := operators[(i+1)%len(operators)]
		p.terminate()
		other.awaitCause(patience, fmt.Sprintf(`\n%s +voter +away for`, p.name))
		for end := time.Now().Add(phase / 3); time.Now().Before(end); time.Sleep(2 * time.Second) {
			_, messages, _ := other.run("cluster", "status", "--check")
			require.Contains(t, messages, "the cluster needs attention: "+p.name+" cannot be reached\n")
		}

		p.start()
		c.waitReady(p)
		other.awaitAllClear()
	}

	for _, p := range c.nodes {
		require.NotRegexp(t, `slow_disk|failing_requests|certificate_ends|alarm:`, p.logText(), p.name)
	}
}
