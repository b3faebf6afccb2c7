//go:build !windows

package program

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// cutter is a proxy that cuts a command off from the catalogue, as a kill would.
type cutter struct {
	*laboratory
	proxy http.Handler
	// left is the number of requests up to the cut, while armed. With reaches, only writes count, and the last one takes effect.
	left    atomic.Int64
	armed   atomic.Bool
	reaches atomic.Bool
	isCut   atomic.Bool
}

func newCutter(l *laboratory) *cutter {
	target, err := url.Parse(l.urls[0])
	require.NoError(l.t, err)
	c := &cutter{laboratory: l, proxy: testproxy.To(target)}
	server := httptest.NewServer(c)
	l.t.Cleanup(server.Close)
	l.logIn([]string{server.URL}, "")
	l.prints("add data lab:all") // the folders are named for each URL
	l.prints("rse add DISK2 backup")
	return c
}

func (c *cutter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if c.armed.Load() { // the next run would wait for the leases of this one
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(`"seconds":600`), []byte(`"seconds":  1`))))
		if isRead := r.Method == http.MethodGet; (!isRead || !c.reaches.Load()) && c.left.Add(-1) == 0 {
			if c.isCut.Store(true); c.reaches.Load() {
				c.proxy.ServeHTTP(httptest.NewRecorder(), r)
			}
		}
	}
	if c.isCut.Load() {
		http.Error(w, "cut off", http.StatusTeapot)
		return
	}
	c.proxy.ServeHTTP(w, r)
}

// runUpTo runs a command up to its nth request, and reports whether it has made that request.
func (c *cutter) runUpTo(n int, reaches bool, words string) bool {
	c.left.Store(int64(n))
	c.reaches.Store(reaches)
	c.armed.Store(true)
	c.run(words)
	c.armed.Store(false)
	return c.isCut.Swap(false)
}

func (l *laboratory) checkInvariants() {
	l.t.Helper()
	backup := l.t.TempDir() + "/backup"
	l.prints("cluster backup " + backup)
	code, _, problem := verify(l.t, backup, "--state", backup+".state")
	require.Zero(l.t, code, problem)
}

func TestAcceptLosesNothingAtAnyRequest(t *testing.T) {
	testrun.OnlyLong(t)
	for _, reaches := range []bool{false, true} {
		t.Run(fmt.Sprint("the last request takes effect: ", reaches), func(t *testing.T) {
			l := newBackedUp(t, map[string]string{"edited": "v", "kept": "1"})
			c := newCutter(l)
			l.prints("did add lab:other lab:edited")
			l.prints("did meta lab:edited organism=mouse events=7")
			const accept = "add data lab:all --accept --yes"
			old, halfway := "v", 0
			l.prints("rse attribute DISK2 keep_last_copies=true")
			for n, isCut := 1, true; isCut; n++ {
				edit := old + "v"
				l.writeAt("data/edited", edit, time.Duration(n)*time.Minute)
				isCut = c.runUpTo(n, reaches, accept)
				meta := l.prints("did meta lab:edited --json")
				require.Contains(t, meta, "mouse", n)
				require.Equal(t, []string{"edited"}, l.names("lab:other"), n)
				if strings.Contains(meta, "WITHDRAWN") {
					halfway++
					l.fails(cli.ExitFailure, "lab:edited is withdrawn", "rule wait lab:all")
					l.expect("did show lab:other --complete", 0, "no: the file has no")
				} else if l.prints("did show lab:edited -o {{.bytes}}") == fmt.Sprintln(len(old)) {
					require.Equal(t, old, l.stored("backup/lab")["edited"], n)
					continue
				}
				if halfway == 1 {
					l.checkInvariants()
				}
				l.prints(accept)
				l.expect("rule wait lab:all", 0, "all 4 copies")
				require.Equal(t, map[string]string{"edited": edit, "kept": "1"}, l.stored("backup/lab"), n)
				require.Contains(t, slices.Collect(maps.Values(l.disk("backup/.dapple-trash"))), old, n)
				_, _, said := l.run("trash list")
				require.NotContains(t, said, "last cop", "%d: the old content must expire", n)
				old = edit
			}
			require.Greater(t, halfway, 3)
			require.Contains(t, l.prints("did meta lab:edited"), "mouse")
			l.prints("verify lab:other")
			l.prints("trash restore --replace lab:edited")
			require.Equal(t, old[1:], l.stored("backup/lab")["edited"])
			l.checkInvariants()
		})
	}
}

func TestVerifyNamesAWithdrawnFileBesideOtherFindings(t *testing.T) {
	l := newBackedUp(t, map[string]string{"f": "1"})
	l.prints("did meta lab:f availability=WITHDRAWN")
	l.write("data", map[string]string{"f": "edited"})

	l.fails(cli.ExitFindings, "dapple trash restore --wait lab:f", "verify lab:all")
	l.fails(cli.ExitFindings, "dapple trash restore --wait lab:f", "verify lab:f")
}

func TestWithdrawnFileIsReinstated(t *testing.T) {
	l := newBackedUp(t, map[string]string{"f": "1"})
	l.fails(cli.ExitFailure, "must be WITHDRAWN or AVAILABLE", "did meta lab:f availability=LOST")
	l.prints("did close lab:all")
	l.expect("did meta lab:f availability=WITHDRAWN", cli.ExitConflict, "cannot be withdrawn")
	l.prints("did reopen lab:all")
	l.prints("did meta lab:f availability=WITHDRAWN")
	l.fails(cli.ExitFindings, "dapple trash restore --wait lab:f", "verify lab:all")
	l.fails(cli.ExitConflict, "is withdrawn and cannot be attached", "did add lab:other lab:f")
	l.prints("mover --once --greedy --named-folders")
	require.Equal(t, map[string]string{"f": "1"}, l.stored("backup/lab"), "a withdrawn file is not evicted")
	require.Equal(t, map[string]string{"f": "1"}, l.disk("data"))

	l.prints("did meta lab:f availability=AVAILABLE")
	l.expect("rule wait lab:all", 0, "all 2 copies")
	require.Equal(t, map[string]string{"f": "1"}, l.stored("backup/lab"))
	l.checkInvariants()

	l.becomeJoe()
	code, _, _ := l.run("did meta lab:f availability=WITHDRAWN")
	require.Equal(t, cli.ExitDenied, code)
}

// The time of the file is later than its registration, as after a touch, and the damage has kept that time.
func TestReplacementNeedsAnAdministrator(t *testing.T) {
	l := newBackedUp(t, map[string]string{"edited": "1"})
	for _, action := range []string{"delete_replicas", "set_tombstone", "detach_dids"} {
		l.prints("cluster setting permission/" + action + "=anyone")
	}
	l.becomeJoe()
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.writeAt("data/edited", "11", time.Minute)
	l.fails(cli.ExitDenied, "only an administrator", "add data lab:all --accept --yes")
	require.Equal(t, map[string]string{"edited": "1"}, l.stored("backup/lab"))
}

func TestAcceptLeavesDamageToAFileWithALateTime(t *testing.T) {
	l := newBackedUp(t, map[string]string{"f": "right"})
	late := time.Now().Add(time.Minute)
	require.NoError(t, os.Chtimes("data/f", late, late))
	l.prints("add data lab:all")
	require.NoError(t, os.Truncate("data/f", 2))
	require.NoError(t, os.Chtimes("data/f", late, late))
	l.expect("add data lab:all --accept --yes", cli.ExitFindings, "leave f: it is damaged")
	require.Equal(t, map[string]string{"f": "right"}, l.stored("backup/lab"))
}

func TestUndoDoesNotDestroyTheAcceptedContent(t *testing.T) {
	l := newBackedUp(t, map[string]string{"f": "old"})
	l.writeAt("data/f", "accepted", time.Minute)
	l.prints("add data lab:all --accept --yes")
	l.prints("rule wait lab:all")
	l.prints("rse attribute DISK2 trash_days=0 keep_last_copies=false")
	l.fails(cli.ExitConflict, "no trash would have the present content of lab:f", "trash restore --replace lab:f")
	require.Equal(t, map[string]string{"f": "accepted"}, l.stored("backup/lab"))
}

func TestFileTakesTheNameOfAFormerFolder(t *testing.T) {
	l := newBackedUp(t, map[string]string{"run/deep/f": "1", "kept": "2"})
	l.prints("did delete lab:run/deep/f")
	require.NoError(t, os.RemoveAll("data/run"))
	l.write("data", map[string]string{"run": "now a file"})
	l.prints("add data lab:all")
	l.prints("rule wait lab:all")
	require.Equal(t, map[string]string{"run": "now a file", "kept": "2"}, l.stored("backup/lab"))
}
