package system

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// fullPipe makes a named pipe that accepts no further byte, and returns its reading end.
func fullPipe(t *testing.T, path string) *os.File {
	t.Helper()
	require.NoError(t, syscall.Mkfifo(path, 0o600))
	reader, err := os.OpenFile(path, os.O_RDWR, 0)
	require.NoError(t, err)
	t.Cleanup(func() { reader.Close() })
	fd, err := syscall.Open(path, syscall.O_WRONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	require.NoError(t, err)
	defer syscall.Close(fd)
	for _, size := range []int{4096, 1} {
		for err = nil; err == nil; {
			_, err = syscall.Write(fd, make([]byte, size))
		}
		require.ErrorIs(t, err, syscall.EAGAIN)
	}
	return reader
}

// startWithFullLog starts a node whose output is a full pipe, and returns the reading end.
func (p *process) startWithFullLog() *os.File {
	reader := fullPipe(p.t, p.dir+".log")
	p.start()
	require.NoError(p.t, os.Remove(p.dir+".log"))
	return reader
}

// stopInOrder sends SIGTERM and requires exit code 0.
func (p *process) stopInOrder() {
	p.t.Helper()
	require.NoError(p.t, p.cmd.Process.Signal(syscall.SIGTERM))
	select {
	case <-p.exited:
	case <-time.After(patience):
		p.t.Fatalf("%s does not stop", p.name)
	}
	require.True(p.t, p.cmd.ProcessState.Success(), p.cmd.ProcessState.String())
}

func (p *process) asRoot() *api.Client {
	c, err := api.New(api.Config{URLs: []string{p.url()}, User: rootUser, Password: rootPassword, Account: "root"})
	require.NoError(p.t, err)
	p.t.Cleanup(func() { c.Close() })
	return c
}

func awaitText(t *testing.T, text func() string, want string) {
	t.Helper()
	require.Eventually(t, func() bool { return strings.Contains(text(), want) }, patience, 20*time.Millisecond, "no %q", want)
}

func fileText(path string) func() string {
	return func() string {
		text, _ := os.ReadFile(path)
		return string(text)
	}
}

func readInBackground(r io.Reader) func() string {
	var text testlog.Buffer
	go io.Copy(&text, r)
	return text.String
}

// The log reader of one node stalls, and those of the others exit. All three work and stop.
func TestLogReadersCannotStopTheCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.nodes[0].startWithFullLog()
	for _, p := range c.nodes[1:] {
		require.NoError(t, p.startWithFullLog().Close())
	}
	c.waitReady(c.nodes...)
	require.Positive(t, c.nodes[0].metric(`dapple_log_blocked_seconds{log="main"}`))
	require.Positive(t, c.nodes[1].metric(`dapple_log_dropped_lines_total{log="main"}`))
	c.nodes[2].stopInOrder()
	root := c.nodes[0].asRoot()
	require.Eventually(t, func() bool {
		return root.AddScope(t.Context(), "root", fmt.Sprint("s", time.Now().UnixMilli())) == nil
	}, patience, 50*time.Millisecond)
	c.nodes[0].stopInOrder()
	c.nodes[1].stopInOrder()
}

func TestHangupReopensLogFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	audit, access, traces := filepath.Join(dir, "audit"), filepath.Join(dir, "access"), filepath.Join(dir, "traces")
	c := newCluster(t, 1, "--audit-log", audit, "--access-log", access, "--trace-file", traces)
	c.start()
	p, root := c.nodes[0], c.nodes[0].asRoot()
	require.NoError(t, root.AddScope(t.Context(), "root", "before"))
	for _, file := range []string{audit, access, traces} {
		require.NoError(t, os.Rename(file, file+".1"))
	}
	require.NoError(t, p.cmd.Process.Signal(syscall.SIGHUP))
	for _, file := range []string{audit, access, traces} {
		awaitText(t, fileText(p.dir+".log"), `msg="a log file was reopened" file=`+file)
		require.FileExists(t, file)
	}
	require.NoError(t, root.AddScope(t.Context(), "root", "after"))
	p.stopInOrder()
	require.Contains(t, fileText(audit+".1")(), "/scopes/before")
	require.NotContains(t, fileText(audit+".1")(), "/scopes/after")
	require.Contains(t, fileText(audit)(), "/scopes/after")
	require.Contains(t, fileText(access)(), "/scopes/after")
}

// The node reads its configuration from a pipe here, so the signal arrives before it has one. The
// exit message then shows that the last lines are written.
func TestHangupDuringTheStart(t *testing.T) {
	t.Parallel()
	p := newCluster(t, 1).nodes[0]
	config := p.dir + ".yml"
	require.NoError(t, syscall.Mkfifo(config, 0o600))
	p.extra = []string{"--config", config}
	p.start()
	var pipe *os.File
	require.Eventually(t, func() bool {
		pipe, _ = os.OpenFile(config, os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails until the node reads
		return pipe != nil
	}, patience, 20*time.Millisecond)
	require.NoError(t, p.cmd.Process.Signal(syscall.SIGHUP))
	fmt.Fprintln(pipe, "no-such-setting: 1")
	require.NoError(t, pipe.Close())
	<-p.exited
	require.Equal(t, 2, p.cmd.ProcessState.ExitCode(), p.cmd.ProcessState.String())
	require.Contains(t, fileText(p.dir+".log")(), `unknown setting "no-such-setting"`)
}

// Requests succeed while the log files block, and the main log has each missing audit line.
func TestBlockedLogFiles(t *testing.T) {
	t.Parallel()
	audit, access := filepath.Join(t.TempDir(), "audit"), filepath.Join(t.TempDir(), "access")
	reader := fullPipe(t, audit)
	require.NoError(t, syscall.Mkfifo(access, 0o600)) // it never gets a reader
	c := newCluster(t, 1, "--audit-log", audit, "--access-log", access)
	c.start()
	p := c.nodes[0]
	require.NoError(t, p.asRoot().AddScope(t.Context(), "root", "delayed"))
	awaitText(t, fileText(p.dir+".log"), "the audit log lacks a line")
	require.Regexp(t, `ERROR.* action=AddScope outcome=ok account=root .* path=/accounts/root/scopes/delayed index=\d+ change=.*name.*delayed`, fileText(p.dir+".log")())
	require.Positive(t, p.metric(`dapple_log_blocked_seconds{log="audit"}`))

	awaitText(t, readInBackground(reader), "/scopes/delayed")
	require.Zero(t, p.metric(`dapple_log_dropped_lines_total{log="audit"}`))
	p.stopInOrder()
	require.Contains(t, fileText(p.dir+".log")(), `loses its last lines" file=`+access)
}

func TestAuditLogOnAFullDisk(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip("this system has no /dev/full")
	}
	audit := filepath.Join(t.TempDir(), "audit")
	require.NoError(t, os.Symlink("/dev/full", audit))
	c := newCluster(t, 1, "--audit-log", audit)
	c.start()
	p := c.nodes[0]
	require.NoError(t, p.asRoot().AddScope(t.Context(), "root", "lost"))
	awaitText(t, fileText(p.dir+".log"), "path=/accounts/root/scopes/lost")
	require.EqualValues(t, 1, p.metric(`dapple_log_dropped_lines_total{log="audit"}`))
}

func TestIdleConnectionsLeaveFilesToTheNode(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "--stop-delay", "0", "--min-free-disk", "0")
	p := c.nodes[0]
	binary, err := buildBinary()
	require.NoError(t, err)
	p.program = filepath.Join(t.TempDir(), "dapple")
	require.NoError(t, os.WriteFile(p.program, []byte("#!/bin/sh\nulimit -n 1024\nexec "+binary+` "$@"`+"\n"), 0o700))
	c.start()
	for range 1020 {
		conn, err := net.Dial("tcp", p.http)
		require.NoError(t, err)
		defer conn.Close()
	}
	health := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: patience}
	response, err := health.Get(p.url() + "/healthz")
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusOK, response.StatusCode)
	require.NoError(t, p.asRoot().AddScope(t.Context(), "root", "s"))
	p.stopInOrder()
	require.NotContains(t, fileText(p.dir+".log")(), "too many open files")
	require.Contains(t, fileText(p.dir+".log")(), "max_connections=128 open_files_limit=1024")
}

// Mover and notify keep trying a server that fails, and log that. They survive SIGHUP and stop in
// order, whether their output is full or has no reader.
func TestAgentsOutliveTheirLogReaders(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.start()
	root := c.nodes[0].asRoot()
	require.NoError(t, root.AddScope(t.Context(), "root", "s"))
	require.NoError(t, root.AddDID(t.Context(), api.DIDName{Scope: "s", Name: "d"}, "DATASET"))
	binary, err := buildBinary()
	require.NoError(t, err)
	for _, name := range []string{"mover full", "mover closed", "notify full", "notify closed"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var requests atomic.Int64
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				requests.Add(1)
				w.WriteHeader(http.StatusInternalServerError)
			}))
			defer server.Close()
			dir := t.TempDir()
			command, state, _ := strings.Cut(name, " ")
			// A password on the command line causes a warning before the first request.
			args := []string{command, "--user", rootUser, "--password", rootPassword, "--account", "root"}
			if command == "notify" {
				args = append(args, "--url", c.nodes[0].url(), "--state-file", filepath.Join(dir, "state"), "--since", "0", "--webhook", server.URL)
			} else {
				args = append(args, "--url", server.URL)
			}
			reader := fullPipe(t, filepath.Join(dir, "log"))
			log, err := os.OpenFile(filepath.Join(dir, "log"), os.O_WRONLY, 0)
			require.NoError(t, err)
			defer log.Close()
			if state == "closed" {
				require.NoError(t, reader.Close())
			}
			cmd := exec.Command(binary, args...)
			cmd.Env, cmd.Stdout, cmd.Stderr = environ.Dapple(), log, log
			require.NoError(t, cmd.Start())
			p := &process{t: t, name: name, cmd: testnode.Watch(cmd)}
			p.exited = p.cmd.Exited
			defer p.kill()
			require.Eventually(t, func() bool { return requests.Load() > 0 }, patience, 20*time.Millisecond)
			require.NoError(t, p.cmd.Process.Signal(syscall.SIGHUP))
			p.stopInOrder()
		})
	}
}

// A short command still ends without a message when its reader, such as head, has exited.
func TestShortCommandEndsWithItsReader(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	binary, err := buildBinary()
	require.NoError(t, err)
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	defer writer.Close()
	require.NoError(t, reader.Close())
	cmd := exec.Command(binary, "version")
	cmd.Env, cmd.Stdout = environ.Dapple(), writer
	require.EqualError(t, cmd.Run(), "signal: broken pipe")
}
