package hosts

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/compat"
)

const (
	// earlierRelease is the commit from which the tests upgrade.
	earlierRelease = compat.Previous

	// systemPackages are what a host has beyond Debian's minimal system.
	systemPackages = "systemd,systemd-sysv,dbus,sudo,logrotate"
)

var packageFlag = flag.String("package", "", "test this Debian package instead of building one")

// scratch is the folder of this run. It is in the cache folder, because /tmp is often an overlay, which cannot hold another.
var scratch string

func TestMain(m *testing.M) {
	status := m.Run()
	if scratch != "" {
		os.RemoveAll(scratch)
	}
	os.Exit(status)
}

// software has the paths of a Debian root, of today's package, and of the earlier release's package.
type software struct{ system, current, earlier string }

var (
	prepareOnce sync.Once
	prepared    software
)

// prepare returns the software for the hosts, which the first caller builds. It skips the test without DAPPLE_SYSTEMD.
func prepare(t *testing.T) software {
	t.Helper()
	if os.Getenv("DAPPLE_SYSTEMD") == "" {
		t.Skip("set DAPPLE_SYSTEMD=1 to boot hosts with systemd, which needs root on Debian, and debootstrap")
	}

	prepareOnce.Do(func() {
		cache, err := os.UserCacheDir()
		require.NoError(t, err)
		cache = filepath.Join(cache, "dapple", "hosts")
		require.NoError(t, os.MkdirAll(cache, 0o700))
		scratch, err = os.MkdirTemp(cache, "run.") //nolint:usetesting // it outlives this test
		require.NoError(t, err)

		prepared = software{system: debianRoot(t, cache), current: currentPackage(t), earlier: earlierPackage(t, cache)}
	})
	require.NotZero(t, prepared, "an earlier test has failed to build the hosts' software")
	return prepared
}

// cached returns a folder of the cache. If that is missing, build fills it first.
func cached(t *testing.T, folder string, build func(folder string)) string {
	t.Helper()
	if _, err := os.Stat(folder); err == nil {
		return folder
	}

	unfinished := filepath.Join(scratch, filepath.Base(folder))
	build(unfinished)
	if err := os.Rename(unfinished, folder); err != nil {
		require.DirExists(t, folder, "%v", err) // another run was faster
	}
	return folder
}

// debianRoot returns a root file system with this machine's release of Debian, from the mirror of its apt sources.
func debianRoot(t *testing.T, cache string) string {
	t.Helper()
	codename := command(t, "sh", "-c", `. /etc/os-release && echo "$VERSION_CODENAME"`)
	name := codename + "-" + strings.ReplaceAll(systemPackages, ",", "+")

	return cached(t, filepath.Join(cache, name), func(folder string) {
		mirrors := strings.Fields(command(t, "apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", "Codename: "+codename))
		require.NotEmpty(t, mirrors, "apt knows no mirror of Debian %s: run apt-get update", codename)

		// In a mount namespace of its own, a failed debootstrap leaves no mounts behind.
		command(t, "unshare", "--mount", "debootstrap", "--variant=minbase", "--include="+systemPackages, codename, folder, mirrors[0])
	})
}

func currentPackage(t *testing.T) string {
	t.Helper()
	if *packageFlag != "" {
		return *packageFlag
	}

	dist := filepath.Join(scratch, "dist")
	command(t, "env", releaseArguments("../..", dist)...)
	return packageIn(t, dist)
}

func earlierPackage(t *testing.T, cache string) string {
	t.Helper()
	return packageIn(t, cached(t, filepath.Join(cache, earlierRelease), func(dist string) {
		source := filepath.Join(scratch, "source")
		command(t, "git", "clone", "--quiet", "--shared", "--no-checkout", "../..", source)
		command(t, "git", "-C", source, "checkout", "--quiet", earlierRelease)

		tools, err := compat.FindToolchain(t.Context(), earlierRelease)
		require.NoError(t, err)
		_, err = output(tools.Command(t.Context(), releaseArguments(source, dist)...))
		require.NoError(t, err)
	}))
}

// releaseArguments returns the arguments with which env builds the files of a release, for this machine's architecture only.
func releaseArguments(source, dist string) []string {
	return []string{"DIST=" + dist, filepath.Join(source, "scripts", "release"), runtime.GOARCH}
}

func packageIn(t *testing.T, dist string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dist, "*.deb"))
	require.NoError(t, err)
	require.Len(t, found, 1)
	return found[0]
}

// command runs a program on this machine, which must succeed, and returns its output.
func command(t *testing.T, name string, arguments ...string) string {
	t.Helper()
	out, err := output(exec.Command(name, arguments...))
	require.NoError(t, err)
	return out
}

// output runs a command, and returns its standard output and error without surrounding space.
func output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		return text, fmt.Errorf("%s: %w: %s", cmd, err, text)
	}
	return text, nil
}
