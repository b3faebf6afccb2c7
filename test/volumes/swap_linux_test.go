package volumes

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testdisk"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// lateVolume is a host whose real data folder, volume/node, has yet to arrive at the data folder's path, link/node.
// Until then, link leads to the folder parent.
type lateVolume struct {
	t       *testing.T
	base    string
	arrive  func(*lateVolume) (realDir string)
	realDir string // where the real folder is now
	before  map[string]string
}

func (v *lateVolume) path(name string) string { return filepath.Join(v.base, name) }
func (v *lateVolume) dataDir() string         { return v.path("link/node") }

// arrivals are the ways in which the real folder can arrive.
var arrivals = map[string]func(*lateVolume) (realDir string){
	"mount": func(v *lateVolume) string {
		bind(v.t, v.path("volume/node"), v.path("parent/node"))
		return v.path("volume/node")
	},
	"mount over a parent": func(v *lateVolume) string {
		bind(v.t, v.path("volume"), v.path("parent"))
		return v.path("volume/node")
	},
	"mount over state": func(v *lateVolume) string {
		bind(v.t, v.path("volume/node/state"), v.path("parent/node/state"))
		return v.path("volume/node")
	},
	"rename": func(v *lateVolume) string {
		require.NoError(v.t, unix.Renameat2(unix.AT_FDCWD, v.path("volume/node"), unix.AT_FDCWD, v.path("parent/node"), unix.RENAME_EXCHANGE))
		return v.path("parent/node")
	},
	"link": func(v *lateVolume) string {
		require.NoError(v.t, os.Symlink("volume", v.path("next")))
		require.NoError(v.t, os.Rename(v.path("next"), v.path("link")))
		return v.path("volume/node")
	},
}

// forEachArrival runs a scene, which must call swap, for each way. The real folder must then be unchanged.
func forEachArrival(t *testing.T, scene func(t *testing.T, v *lateVolume)) {
	testrun.Slow(t)
	t.Parallel()
	original, _ := realData(t)

	for name, arrive := range arrivals {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := &lateVolume{t: t, base: t.TempDir(), arrive: arrive}
			require.NoError(t, os.MkdirAll(v.path("parent/node"), 0o700))
			require.NoError(t, os.MkdirAll(v.path("volume/node"), 0o700))
			require.NoError(t, os.Symlink("parent", v.path("link")))
			copyFolder(t, original, v.path("volume/node"))

			var err error
			v.before, err = describe(v.path("volume/node"))
			require.NoError(t, err)

			scene(t, v)

			after, err := describe(v.realDir)
			require.NoError(t, err)
			require.Equal(t, v.before, after)
		})
	}
}

func (v *lateVolume) swap() { v.realDir = v.arrive(v) }

// use gives a node the data folder. The node's log stays outside.
func (v *lateVolume) use(m *testnode.Member) {
	m.Flags = append(m.Flags, "--data-dir", v.dataDir())
}

func assertExitsForSwap(t *testing.T, m *testnode.Member) {
	code, said := awaitExit(t, m)
	assert.Equal(t, 15, code, said)
	assert.Regexp(t, `^dapple: .* was replaced by another folder .*\nStart the node again`, said)
}

func TestVolumeArrivesWhileTheNodeWaits(t *testing.T) {
	forEachArrival(t, func(t *testing.T, v *lateVolume) {
		m := newCluster(t, 3).Members[0]
		v.use(m)
		require.NoError(t, m.Start())
		awaitStandstill(t, filepath.Join(v.dataDir(), "node.json"))

		v.swap()
		assertExitsForSwap(t, m)
	})
}

func TestVolumeArrivesBeforeTheClusterForms(t *testing.T) {
	forEachArrival(t, func(t *testing.T, v *lateVolume) {
		c := newCluster(t, 2)
		m := c.Members[0]
		v.use(m)
		require.NoError(t, m.Start())
		awaitStandstill(t, filepath.Join(v.dataDir(), "node.json"))

		v.swap()
		require.NoError(t, c.Members[1].Start())
		assertExitsForSwap(t, m)
	})
}

// startServer starts a single server on the empty folder, and waits until it has an unflushed write and is idle.
func startServer(t *testing.T, v *lateVolume, flags ...string) (m *testnode.Member, token string) {
	c := newCluster(t, 1, flags...)
	m = c.Members[0]
	v.use(m)
	require.NoError(t, c.Start(patient(t)))

	token = logIn(t, m)
	post(t, m, token, "/rses/EMPTY", "{}")
	awaitStandstill(t, filepath.Join(v.dataDir(), "memory.json"))
	return m, token
}

func TestVolumeArrivesWhileTheNodeIdles(t *testing.T) {
	forEachArrival(t, func(t *testing.T, v *lateVolume) {
		m, _ := startServer(t, v)
		v.swap()
		assertExitsForSwap(t, m)
	})
}

// The stop flushes the state, writes the small files, and archives the log.
func TestVolumeArrivesWhileTheNodeStops(t *testing.T) {
	forEachArrival(t, func(t *testing.T, v *lateVolume) {
		backups := filepath.Join(v.dataDir(), "backups")
		require.NoError(t, os.Mkdir(backups, 0o700))
		m, token := startServer(t, v, "--backup-to", backups, "--archive")
		awaitStandstill(t, filepath.Join(v.dataDir(), "last-backup"))
		post(t, m, token, "/rses/LAST", "{}")

		v.swap()
		_ = m.Stop(syscall.SIGTERM)
		assertExitsForSwap(t, m)
	})
}

func TestVolumeArrivesBeforeLogsAreReopened(t *testing.T) {
	forEachArrival(t, func(t *testing.T, v *lateVolume) {
		m, _ := startServer(t, v,
			"--audit-log", v.path("link/node/audit"), "--access-log", v.path("link/node/logs/access"), "--trace-file", v.path("parent/node/traces"))

		v.swap()
		_ = m.Running.Process.Signal(syscall.SIGHUP) // it may have exited
		assertExitsForSwap(t, m)
	})
}

func TestVolumeArrivesDuringASnapshot(t *testing.T) {
	forEachArrival(t, func(t *testing.T, v *lateVolume) {
		c := newCluster(t, 1, "--cluster-insecure")
		_, backup := realData(t)
		out, err := command(t, "cluster", "restore", backup, "--data-dir", c.Members[0].Dir, "--node-id", "n1").CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.NoError(t, c.Start(patient(t)))

		// A restored node has no log, so a new member needs a snapshot.
		m, err := c.Add()
		require.NoError(t, err)
		v.use(m)
		resume := stallLongStreams(t, m)
		require.NoError(t, m.Start())
		awaitStandstill(t, filepath.Join(v.dataDir(), "state", "store-2"))

		v.swap()
		close(resume)
		assertExitsForSwap(t, m)
	})
}

// stallLongStreams puts a proxy before a node's cluster port. A connection stalls after 64 KiB until resume is closed.
func stallLongStreams(t *testing.T, m *testnode.Member) (resume chan struct{}) {
	behind, err := ports.Reserve()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, behind.Release()) })
	m.Listen = behind.Address

	listener, err := net.Listen("tcp", m.Cluster)
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })

	resume = make(chan struct{})
	forward := func(from net.Conn) {
		defer from.Close()
		to, err := net.Dial("tcp", m.Listen)
		if err != nil {
			return
		}
		defer to.Close()

		go io.Copy(from, to)
		io.CopyN(to, from, 64<<10)
		select {
		case <-resume:
			io.Copy(to, from)
		case <-t.Context().Done():
		}
	}

	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(conn)
		}
	}()
	return resume
}

// runWithSwap starts a command, swaps the folder once await returns, calls resume, and checks that the command fails.
func runWithSwap(t *testing.T, v *lateVolume, cmd *exec.Cmd, await, resume func()) {
	var said bytes.Buffer
	cmd.Stderr = &said
	require.NoError(t, cmd.Start())
	await()

	v.swap()
	resume()
	assert.Error(t, cmd.Wait())
	assert.Contains(t, said.String(), "was replaced by another folder")
}

func TestVolumeArrivesDuringARestore(t *testing.T) {
	forEachArrival(t, func(t *testing.T, v *lateVolume) {
		_, backup := realData(t)
		content, err := os.ReadFile(backup)
		require.NoError(t, err)
		half := len(content) / 2

		cmd := command(t, "cluster", "restore", "/dev/stdin", "--data-dir", v.dataDir(), "--node-id", "n1")
		input, err := cmd.StdinPipe()
		require.NoError(t, err)
		runWithSwap(t, v, cmd, func() {
			_, err := input.Write(content[:half])
			require.NoError(t, err)
			awaitStandstill(t, filepath.Join(v.dataDir(), "state", "CURRENT"))
		}, func() {
			input.Write(content[half:]) // the command may fail before it has read all
			input.Close()
		})
	})
}

// The commands hang when they lock the state, when they open the log, or when they print what they have found.
func TestVolumeArrivesDuringARepair(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, arguments := range map[string]func(*testing.T, *lateVolume) []string{"recover": recoverArguments, "skip-entry": skipArguments} {
		for _, file := range []string{"state/LOCK", "raft.db"} {
			t.Run(name+" at "+filepath.Base(file), func(t *testing.T) {
				forEachArrival(t, func(t *testing.T, v *lateVolume) {
					cmd := command(t, arguments(t, v)...)
					lease := testdisk.BlockWriters(t, filepath.Join(v.dataDir(), file))
					runWithSwap(t, v, cmd, func() { lease.AwaitBlocked(t) }, lease.Release)
				})
			})
		}

		t.Run(name+" at its output", func(t *testing.T) {
			forEachArrival(t, func(t *testing.T, v *lateVolume) {
				cmd := command(t, arguments(t, v)...)
				output, input := fullPipe(t)
				cmd.Stdout = input
				runWithSwap(t, v, cmd, func() { awaitBlockedOutput(t, cmd.Process.Pid) }, func() { go io.Copy(io.Discard, output) })
			})
		})
	}
}

// useCopy makes the hidden folder a second copy of the real one, so a command could succeed in either.
func (v *lateVolume) useCopy() { copyFolder(v.t, v.path("volume/node"), v.dataDir()) }

func recoverArguments(_ *testing.T, v *lateVolume) []string {
	v.useCopy()
	return []string{"cluster", "recover", "--yes", "--data-dir", v.dataDir()}
}

// skipArguments removes the state's stores from both folders, so that they have yet to apply the entry.
func skipArguments(t *testing.T, v *lateVolume) []string {
	stores, err := filepath.Glob(v.path("volume/node/state/store-*"))
	require.NoError(t, err)
	for _, path := range append(stores, v.path("volume/node/state/CURRENT")) {
		require.NoError(t, os.RemoveAll(path))
	}
	v.before, err = describe(v.path("volume/node"))
	require.NoError(t, err)
	v.useCopy()

	arguments := []string{"skip-entry", "--data-dir", v.dataDir(), "--index", "8"}
	out, err := command(t, arguments...).Output()
	require.NoError(t, err)
	digest := regexp.MustCompile(`--digest (\w+)`).FindSubmatch(out)
	require.NotNil(t, digest, "%s", out)
	return append(arguments, "--digest", string(digest[1]))
}

func fullPipe(t *testing.T) (output, input *os.File) {
	output, input, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { input.Close(); output.Close() })

	size, err := unix.FcntlInt(input.Fd(), unix.F_GETPIPE_SZ, 0)
	require.NoError(t, err)
	_, err = input.Write(make([]byte, size))
	require.NoError(t, err)
	return output, input
}

// awaitBlockedOutput waits until a thread of a process is in a write to standard output.
func awaitBlockedOutput(t *testing.T, pid int) {
	require.Eventually(t, func() bool {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/syscall", pid))
		for _, thread := range threads {
			if call, _ := os.ReadFile(thread); strings.HasPrefix(string(call), fmt.Sprintf("%d 0x1 ", unix.SYS_WRITE)) {
				return true
			}
		}
		return false
	}, patience, poll)
}
