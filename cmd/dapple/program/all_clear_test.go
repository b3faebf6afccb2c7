//go:build !windows

package program

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
)

const moverOnce = "mover --once --named-folders"

// addNAS adds the RSE NAS with a copy of lab:all. A request for which intercept returns true is not served.
func (l *laboratory) addNAS(intercept func(http.ResponseWriter, *http.Request) bool) *httptest.Server {
	l.t.Helper()
	files := &webdav.Handler{FileSystem: webdav.Dir(l.t.TempDir()), LockSystem: webdav.NewMemLS()}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if intercept == nil || !intercept(w, r) {
			files.ServeHTTP(w, r)
		}
	}))
	reserved, err := ports.Reserve() // no other process gets the port if a test closes the server
	require.NoError(l.t, err)
	l.t.Cleanup(func() { require.NoError(l.t, reserved.Release()) })
	require.NoError(l.t, server.Listener.Close())
	server.Listener, err = net.Listen("tcp", reserved.Address)
	require.NoError(l.t, err)
	server.Start()
	l.t.Cleanup(server.Close)
	l.prints("rse add NAS " + server.URL)
	l.prints("rule add lab:all 1 NAS")
	l.prints(moverOnce)
	return server
}

// requireOneErrorLine runs a command that must fail, and print a single line to standard error.
func (l *laboratory) requireOneErrorLine(words string, code int, pattern string) (out string) {
	l.t.Helper()
	got, out, problem := l.run(words)
	require.Equal(l.t, code, got, "%s: %s", words, problem)
	require.Regexp(l.t, "^dapple: .*"+pattern+".*\n$", problem)
	return out
}

func TestServerThatIsDownIsAway(t *testing.T) {
	l := newBackedUp(t, map[string]string{"a": "1", "b": "2"})
	l.addNAS(nil).Close()
	_, found := l.report(cli.ExitFindings, "verify lab:all")
	require.Equal(t, []string{"away  NAS"}, found)
	l.expect("rule wait lab:all", exitFailure, "the copies at NAS do not count")
	l.expect("did show lab:all --complete", 0, "yes, but 2 replicas are")
	l.requireOneErrorLine(moverOnce, exitFailure, "away.*NAS")

	// The copy on the server may be the last one, so its absence must not let the file leave the catalogue.
	require.NoError(t, os.Remove("data/a"))
	require.NoError(t, os.Remove("backup/lab/a"))
	l.expect("add data lab:all --accept --yes a", cli.ExitConflict, "NAS")
	require.Equal(t, []string{"a", "b"}, l.names("lab:all"))
}

func TestServerIsAwayOnlyWhileItHangs(t *testing.T) {
	l := newBackedUp(t, map[string]string{"a": "1", "b": "2"})
	var hangs atomic.Bool
	l.addNAS(func(_ http.ResponseWriter, r *http.Request) bool {
		if hangs.Load() {
			<-r.Context().Done()
		}
		return r.Context().Err() != nil
	})
	for _, next := range []string{"rule wait lab:all", "verify lab:all", moverOnce} {
		hangs.Store(true)
		_, found := l.report(cli.ExitFindings, "verify lab:all --rses NAS --stall 100ms")
		require.Equal(t, []string{"away  NAS"}, found)
		l.expect("rse list", 0, "(away)")
		hangs.Store(false)
		l.prints(next)
		require.NotContains(t, l.prints("rse list"), "(away)", next)
	}
}

func TestWeeklyDiskIsNotCalledUnreadable(t *testing.T) {
	l := newBackedUp(t, map[string]string{"a": "1", "b": "2"})
	require.NoError(t, os.Rename("backup", "shelf"))
	for range 2 { // without the mount point, and with an empty one
		l.requireOneErrorLine(moverOnce, exitFailure, "away.*DISK2")
		out := l.requireOneErrorLine("verify lab:all", cli.ExitFindings, "no damage.*DISK2")
		require.Contains(t, out, "0 missing, 2 away\n")
		require.NoError(t, os.MkdirAll("backup", 0o755))
	}
	l.prints("rse add DISK3 other")
	require.NoError(t, os.RemoveAll("other"))
	_, _, problem := l.run(moverOnce + " --folder unmounted")
	require.Regexp(t, "^.*DISK2.*\n.*DISK3.*\n.*unmounted is missing.*\n$", problem)
}

func TestWaitKeepsALockedRuleAfterItsEnd(t *testing.T) {
	testrun.Slow(t)
	files := map[string]string{"a": "1"}
	l := newLaboratory(t, files)
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	rule := strings.TrimSpace(l.prints("rule add lab:all 1 DISK2"))
	l.prints("rule update " + rule + " --locked --lifetime 1s")
	time.Sleep(time.Second)
	l.prints("rule wait lab:all")
	require.Equal(t, files, l.disk("backup/lab"))
}

func TestUndoFromAServerKeepsAFilePrivate(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "old"})
	l.prints("add data lab:all")
	l.addNAS(nil)
	l.writeAt("data/a", "edited", time.Minute)
	l.prints("add data lab:all --accept --yes")
	l.writeAt("data/a", "edited", -time.Hour)
	edited, err := os.Stat("data/a")
	require.NoError(t, err)
	l.prints("trash restore --replace lab:a")
	require.Equal(t, map[string]string{"a": "old"}, l.stored("data"))
	restored, err := os.Stat("data/a")
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), restored.Mode())
	require.True(t, restored.ModTime().After(edited.ModTime()))
}

func TestWaitFollowsAMovedRule(t *testing.T) {
	files := map[string]string{"a": "1", "b": "2"}
	l := newBackedUp(t, files)
	rule := strings.TrimSpace(l.prints("rule add lab:all 2 * --wait"))
	require.NoError(t, os.Remove("data/a"))
	l.expect("verify lab:all", cli.ExitFindings, "1 missing")
	l.prints("rse add DISK3 third")
	l.prints("rule move " + rule + ` *\DATA`)
	for range 2 {
		l.expect("rule wait lab:all", 0, "all 4 copies")
	}
	require.Equal(t, files, l.disk("third/lab"))
}

func TestVerifyFirstAdvisesToKeepAnEditedOriginal(t *testing.T) {
	l := newBackedUp(t, map[string]string{"a": "1", "b": "2"})
	l.writeAt("data/a", "edited", time.Minute)
	_, _, said := l.run("verify lab:all")
	first, _, _ := strings.Cut(said, "\n")
	require.Contains(t, first, "repeat your dapple add with --accept")
	l.prints("add data lab:all --accept --yes")
	l.prints("rule wait lab:all")

	l.write("data", map[string]string{"b": "X"})
	l.writeAt("backup/lab/a", "an edited copy", time.Minute)
	_, _, said = l.run("verify lab:all")
	require.NotContains(t, said, "--accept", "damage and edited copies cannot be accepted")
}

func TestWaitIgnoresFailuresOfOtherRules(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("rse add DISK3 weekly")
	l.write("backup", map[string]string{"lab": "a file in the way of the folder"})
	l.expect("rule add lab:all 1 DISK2 --wait", exitFailure, "has failed")

	l.write("more", map[string]string{"b": "2"})
	l.prints("add more other:all")
	require.NoError(t, os.RemoveAll("weekly"))
	ids := strings.Fields(l.prints("rule add other:all 2 DISK2|DISK3"))
	api, err := client.New(client.Config{URLs: l.urls, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer api.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second) // ends before the other rule's retry
	defer cancel()
	_, err = localcopies.Wait(ctx, localcopies.Config{Client: api, Err: io.Discard, Patience: time.Millisecond}, ids)
	require.ErrorContains(t, err, "mount its disk")
}

// The folder may be a clone on another host, so its faults count, but its intact copies clear nothing.
func TestVerifyRecordsFaultsInAFolderThatTheUserHasNotNamed(t *testing.T) {
	files := map[string]string{"a": "1", "b": "2"}
	l := newBackedUp(t, files)
	config, err := os.UserConfigDir()
	require.NoError(t, err)
	require.NoError(t, os.Remove(config+"/dapple/folders"))
	l.write("backup/lab", map[string]string{"a": "X"})
	numbers, _ := l.report(cli.ExitFindings, "verify lab:all")
	require.Zero(t, numbers["recorded"])
	l.expect("rule wait lab:all", exitFailure, "1 of 4 copies are not good")
	l.prints("rule wait lab:all --folder data --folder backup")
	require.Equal(t, files, l.disk("backup/lab"))
}
