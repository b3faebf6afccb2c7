package volumes

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const patience, poll = 2 * time.Minute, 20 * time.Millisecond

var programFlag = flag.String("program", "", "the program to test instead of this checkout's")

// shared is the folder for the program, the real data folder and its backup.
var shared string

func TestMain(m *testing.M) {
	testrun.AtOnce(4)
	var err error
	if shared, err = os.MkdirTemp("", "dapple-volumes-"); err != nil {
		panic(err)
	}
	if err = os.Chmod(shared, 0o755); err != nil { // other users run the program too
		panic(err)
	}

	code := m.Run()
	os.RemoveAll(shared)
	os.Exit(code)
}

var buildProgram = sync.OnceValues(func() (string, error) {
	if *programFlag != "" {
		return *programFlag, nil
	}
	return testrun.Program(shared)
})

func program(t *testing.T) string {
	path, err := buildProgram()
	require.NoError(t, err)
	return path
}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func newCluster(t *testing.T, size int, flags ...string) *testnode.Cluster {
	flags = append(flags, "--stop-delay", "0")
	c, err := testnode.NewCluster(program(t), t.TempDir(), size, flags...)
	require.NoError(t, err)
	c.CloseAfter(t)
	return c
}

func command(t *testing.T, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(patient(t), program(t), args...)
	cmd.Env = environ.Dapple(environ.SmallReserve, "DAPPLE_ROOT_USER="+testnode.User, "DAPPLE_ROOT_PASSWORD="+testnode.Password)
	return cmd
}

func logIn(t *testing.T, m *testnode.Member) (token string) {
	token, err := testnode.LogIn(patient(t), http.DefaultClient, m.URL(), "root", testnode.User)
	require.NoError(t, err)
	return token
}

// send returns the body of a successful response.
func send(ctx context.Context, m *testnode.Member, token, method, path, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, m.URL()+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("X-Rucio-Auth-Token", token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		return "", fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	}
	return string(text), err
}

func post(t *testing.T, m *testnode.Member, token, path, body string) {
	_, err := send(patient(t), m, token, http.MethodPost, path, body)
	require.NoError(t, err)
}

var fillShared sync.Once

// realData returns the folder of a stopped server with 5,000 files, and a backup of it. Tests must only read them.
func realData(t *testing.T) (folder, backup string) {
	folder, backup = filepath.Join(shared, "real"), filepath.Join(shared, "real.backup")
	fillShared.Do(func() {
		c := newCluster(t, 1, "--min-free-disk", "0")
		m := c.Members[0]
		m.Dir = folder
		require.NoError(t, c.Start(patient(t)))

		token := logIn(t, m)
		post(t, m, token, "/accounts/root/scopes/real", "")
		post(t, m, token, "/rses/REAL", "{}")
		for range 5 {
			var files []string
			for range 1000 {
				files = append(files, fmt.Sprintf(`{"scope": "real", "name": %q, "bytes": 1, "adler32": "0cc737eb"}`, rand.Text()))
			}
			post(t, m, token, "/replicas", `{"rse": "REAL", "files": [`+strings.Join(files, ",")+`]}`)
		}

		content, err := send(patient(t), m, token, http.MethodGet, "/cluster/backup", "")
		require.NoError(t, err)
		require.NoError(t, m.Stop(syscall.SIGTERM))
		require.NoError(t, os.Mkdir(filepath.Join(folder, "backups"), 0o700))
		require.NoError(t, os.WriteFile(backup, []byte(content), 0o600))
	})
	require.FileExists(t, backup)
	return folder, backup
}

func copyFolder(t *testing.T, from, to string) {
	out, err := exec.Command("cp", "-a", from+"/.", to).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// describe returns the mode, the time of the last change and the content's hash of everything in a folder, by name.
func describe(dir string) (map[string]string, error) {
	all := map[string]string{}
	return all, fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			return err
		}

		var content []byte
		if !info.IsDir() {
			content, err = os.ReadFile(filepath.Join(dir, name))
		}
		all[name] = fmt.Sprintf("%s %s %x", info.Mode(), info.ModTime(), sha256.Sum256(content))
		return err
	})
}

// awaitStandstill waits until a path exists, and its folder no longer changes. A swap can then fall between no check
// and its operation.
func awaitStandstill(t *testing.T, path string) {
	var last map[string]string
	require.Eventually(t, func() bool {
		_, missing := os.Stat(path)
		now, err := describe(filepath.Dir(path))
		isStill := errors.Join(missing, err) == nil && maps.Equal(now, last)
		last = now
		return isStill
	}, patience, 300*time.Millisecond, "%s", path)
}

func mount(t *testing.T, source, target, kind string, flags uintptr, options string) {
	if os.Geteuid() != 0 {
		t.Skip("mounts need root")
	}
	err := unix.Mount(source, target, kind, flags, options)
	if errors.Is(err, unix.EPERM) {
		t.Skip("this container may not mount")
	}
	require.NoError(t, err)
	t.Cleanup(func() { _ = unix.Unmount(target, unix.MNT_DETACH) }) // a test may have unmounted it
}

func bind(t *testing.T, source, target string) { mount(t, source, target, "", unix.MS_BIND, "") }

// awaitExit returns the exit code of a node that stops by itself, and the lines that follow its log.
func awaitExit(t *testing.T, m *testnode.Member) (code int, said string) {
	select {
	case <-m.Running.Exited:
	case <-time.After(30 * time.Second):
		t.Error("the node keeps running")
		m.Running.Process.Kill()
		<-m.Running.Exited
	}

	log, err := os.ReadFile(m.Log())
	require.NoError(t, err)
	for line := range bytes.Lines(log) {
		if !bytes.HasPrefix(line, []byte("time=")) {
			said += string(line)
		}
	}
	return m.Running.ProcessState.ExitCode(), said
}
