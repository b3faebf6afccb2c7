//go:build !windows

package program

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

const lastCopiesWarning = "remains, and no other rule applies, so movers may delete the last copies"

// newWithoutOriginals returns a laboratory whose files gone/a and gone/b are only at the scratch space DISK2, and
// the rule that keeps them.
func newWithoutOriginals(t *testing.T) (l *laboratory, rule string) {
	t.Helper()
	l = newLaboratory(t, map[string]string{"gone/a": "1", "gone/b": "2", "here": "3"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup --no-keep-last-copies")
	rule = strings.TrimSpace(l.prints("rule add lab:all 1 DISK2 --wait"))
	require.NoError(t, os.RemoveAll("data/gone"))
	l.prints("replica delete DATA lab:gone/a") // the catalogue has not heard that gone/b is missing
	return l, rule
}

// saysNothingOfLastCopies runs a command that must succeed without a warning.
func (l *laboratory) saysNothingOfLastCopies(words string) {
	l.t.Helper()
	code, _, said := l.run(words)
	require.Zero(l.t, code, said)
	require.NotContains(l.t, said, "last copies", words)
}

func TestEveryWayToGiveUpLastCopiesWarns(t *testing.T) {
	l, rule := newWithoutOriginals(t)
	const both = "no original of lab:gone/a and 1 more " + lastCopiesWarning
	for _, step := range []struct{ words, undo string }{
		{"did delete lab:all --after 7d", "did meta lab:all lifetime=null"},
		{"did meta lab:all lifetime=7d --yes", "did meta lab:all lifetime=null"},
		{"rule delete " + rule, "rule update --endless " + rule},
		{"rule update --lifetime 1h " + rule, "rule update --endless " + rule},
	} {
		l.fails(0, both, step.words)
		l.saysNothingOfLastCopies(step.undo)
	}
	l.saysNothingOfLastCopies("did detach lab:all lab:here")

	l.prints("did add lab:choice lab:gone/a")
	l.saysNothingOfLastCopies("did delete lab:choice --after 7d") // it has no rule, and lab:all keeps its file
	l.prints("rule add lab:choice 1 DISK2 --wait")
	l.fails(0, both, "did delete lab:all --after 7d") // lab:choice ends too
	l.prints("did meta lab:choice lifetime=null")
	l.fails(0, "no original of lab:gone/b "+lastCopiesWarning, "did delete lab:all --after 7d")
	l.prints("rule add lab:gone/b 1 DISK2 --wait")
	l.saysNothingOfLastCopies("did delete lab:all")

	l.prints("did add lab:box lab:choice --type container")
	l.saysNothingOfLastCopies("did delete lab:box --after 7d") // its dataset stays, with its rule
	l.fails(0, "no original of lab:gone/a "+lastCopiesWarning, "did detach lab:choice lab:gone/a")
}

// A node that is cut off answers every other read from its old state, in which a dataset is still open.
func TestDeletionReadsOnlyFreshData(t *testing.T) {
	l := newBackedUp(t, map[string]string{"f": "1", "g": "2"})
	target, err := url.Parse(l.urls[0])
	require.NoError(t, err)
	var levels sync.Map // by route
	proxy := testproxy.To(target)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, "/dids/") || r.URL.Path == "/replicas/list" {
			levels.Store(r.Header.Get("X-Dapple-Consistency"), r.URL.Path)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	l.logIn([]string{server.URL}, "")
	for _, words := range []string{"did delete lab:f", "did meta lab:all lifetime=7d --yes", "did detach lab:all lab:g", "did delete lab:all"} {
		levels.Clear()
		require.Zero(t, run(t.Context(), strings.Fields(words), io.Discard, io.Discard), words)
		_, hasRead := levels.LoadAndDelete("linearizable")
		require.True(t, hasRead, words)
		for level, route := range levels.Range {
			t.Errorf("%s reads %s at the level %q", words, route, level)
		}
	}
}

func TestDrainCountsAnEditAsALastCopy(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "b": "2"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 1 DISK2 --wait")
	l.writeAt("data/a", "edited", time.Minute)
	l.expect("add data lab:all", cli.ExitFindings, "1 changed")
	l.prints("rse update DATA --no-write")
	l.fails(exitFailure, "the last good copies of 1 files, such as lab:a", "rse drain DATA")

	l.prints("rse update DATA --write")
	l.prints("add data lab:all --accept --yes")
	l.prints("rule wait lab:all")
	l.prints("rse update DATA --no-write")
	l.fails(0, "since the last dapple add have no other copy\nDATA may be switched off", "rse drain DATA")
	require.Equal(t, l.disk("data"), l.stored("backup/lab"))
}

func TestDamagedOriginalIsNoOriginal(t *testing.T) {
	l := newBackedUp(t, map[string]string{"rotten": "1", "fine": "2"})
	l.prints("rse attribute DISK2 keep_last_copies=false") // only scratch space needs the warning
	l.saysNothingOfLastCopies("did meta lab:all lifetime=7d --yes")
	l.write("data", map[string]string{"rotten": "X"})
	l.expect("verify lab:all", cli.ExitFindings, "1 damaged")
	l.fails(0, "no original of lab:rotten "+lastCopiesWarning, "did delete lab:all --after 7d")
	l.fails(0, "no original of lab:rotten remains", "did delete lab:rotten")
}

func TestDamagedCopiesAtADefaultRSENeedNoWarning(t *testing.T) {
	l := newBackedUp(t, map[string]string{"rotten": "1"})
	l.write("data", map[string]string{"rotten": "X"})
	l.write("backup/lab", map[string]string{"rotten": "X"})
	l.expect("verify lab:all", cli.ExitFindings, "2 damaged")

	l.saysNothingOfLastCopies("did delete lab:all --after 7d")
}

func TestRuleOfAnAdministratorSilencesTheWarning(t *testing.T) {
	l, rule := newWithoutOriginals(t)
	for _, words := range []string{"account add ann", "account quota ann DISK2=unlimited", "rule add lab:all 1 DISK2 --owner ann --wait"} {
		l.prints(words)
	}
	l.fails(0, lastCopiesWarning, "rule delete "+rule)
	require.NoError(t, l.rootClient().Call(t.Context(), http.MethodPost, []string{"accounts", "ann", "attr", "admin"}, map[string]string{"value": "true"}, nil))
	l.saysNothingOfLastCopies("rule delete " + rule)
}

func TestRollBackWarnsIfOnlyTheTrashKeepsTheEdit(t *testing.T) {
	l, _ := newKeptElsewhere(t, map[string]string{"freed": "1", "here": "2"})
	l.writeAt("data/freed", "edited", time.Minute)
	l.writeAt("data/here", "edited", time.Minute)
	for _, words := range []string{"add data lab:all --accept --yes", "rule wait lab:all", "free data/freed --yes"} {
		l.prints(words)
	}
	code, _, said := l.run("trash restore --replace lab:freed lab:here")
	require.Zero(t, code, said)
	require.Contains(t, said, "no original has the present content of lab:freed")
	require.NotContains(t, said, "content of lab:here")
}
