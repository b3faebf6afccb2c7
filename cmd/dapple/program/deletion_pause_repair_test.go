//go:build !windows

package program

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/compat"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const (
	pauseDeletions  = "cluster setting pause-deletions=true"
	resumeDeletions = "cluster setting --reset pause-deletions"
	moveAtBoth      = "mover --once --folder a --folder b"
)

// newMirrored returns a laboratory in which the RSEs A and B each have the files f and g of the dataset lab:all.
func newMirrored(t *testing.T, options ...func(*node.Config)) *laboratory {
	t.Helper()
	l := newLaboratory(t, map[string]string{"f": "old f", "g": "old g"}, options...)
	for _, words := range []string{"rse add A a", "rse add B b", "put data lab:all --rse A", "rule add lab:all 1 B", moveAtBoth} {
		l.prints(words)
	}
	return l
}

// startRestored restores the backup "saved" as a new cluster, and logs in there.
func (l *laboratory) startRestored() {
	l.prints("cluster restore saved --data-dir new --node-id node1")
	l.urls = testcluster.Start(l.t, 1, func(cfg *node.Config) { cfg.DataDir = filepath.Join(l.top, "new") }).URLs()
	l.logIn(l.urls, "")
}

// declared returns the names of the replicas that have a declaration with the state B or S.
func (l *laboratory) declared(state string) (names []string) {
	all, err := client.Collect(l.rootClient().ListDeclarations(l.t.Context(), client.DeclarationQuery{State: state}))
	require.NoError(l.t, err)
	for _, d := range all {
		names = append(names, d.Name)
	}
	return names
}

func TestScrubOfARestoredClusterKeepsNewerContent(t *testing.T) {
	testrun.Slow(t)
	l := newMirrored(t)
	l.prints("cluster backup saved")
	l.writeAt("b/"+l.pathWith("b", "old f"), "new f", -time.Hour)
	before := l.disk("b")
	l.startRestored()

	_, _, log := l.run(moveAtBoth + " --scrub-every 1ms")
	require.Contains(t, log, "movers declare no replica bad")
	l.run("verify lab:all --folder a --folder b")
	l.run(moveAtBoth)

	require.Equal(t, before, l.disk("b"))
	require.Empty(t, l.declared("B"))
	require.Contains(t, l.declared("S"), "f")
}

func TestPauseWithholdsOnlyTheCopiesThatReplaceAFile(t *testing.T) {
	l := newMirrored(t)
	damaged, missing := l.pathWith("b", "old f"), l.pathWith("b", "old g")
	l.writeAt("b/"+damaged, "bad f", -time.Hour)
	require.NoError(t, os.Remove("b/"+missing))

	l.prints(pauseDeletions)
	l.prints("replica bad B lab:f --reason rotten")
	l.run("check --rse B --min-age 0s --declare-lost --max-lost 1")
	require.ElementsMatch(t, []string{"f", "g"}, l.declared("B"))
	l.prints("rse add C c")
	l.prints("rule add lab:all 1 C")
	l.expect(moveAtBoth+" --folder c", 0, "repairs wait while deletions are paused")

	require.Equal(t, "bad f", l.disk("b")[damaged])
	require.Equal(t, "old g", l.disk("b")[missing])
	require.Equal(t, "old f", l.disk("c")[damaged])

	l.prints(resumeDeletions)
	l.prints(moveAtBoth)
	require.Equal(t, "old f", l.disk("b")[damaged])
}

// The catalogue cannot know that the path is occupied, so it refuses only when the mover asks to move the file.
func TestPauseKeepsAnUnknownFileAtTheDestination(t *testing.T) {
	l := newMirrored(t)
	path := l.pathWith("b", "old f")
	l.prints("rse add C c")
	l.write("c", map[string]string{path: "old"})

	l.prints(pauseDeletions)
	l.prints("rule add lab:f 1 C")
	_, _, log := l.run(moveAtBoth + " --folder c")

	require.Equal(t, "old", l.disk("c")[path])
	require.Contains(t, log, "deletions are paused")
}

// These are the requests that movers of all releases send, here as root.
func TestPauseRefusesTheDeclarationsOfMovers(t *testing.T) {
	l := newMirrored(t)
	ctx, api, f := t.Context(), l.rootClient(), []client.DIDName{{Scope: "lab", Name: "f"}}
	l.prints(pauseDeletions)

	damage := map[string]string{"rse": "B", "scope": "lab", "name": "f", "reason": "wrong size"}
	require.ErrorIs(t, api.Call(ctx, http.MethodPost, []string{"replicas", "damaged"}, damage, nil), client.ErrBlocked)
	_, err := api.DeclareBadAt(ctx, "B", f, command.ReasonReadTwice+"it is damaged")
	require.ErrorIs(t, err, client.ErrBlocked)
	require.ErrorContains(t, api.SetOption(ctx, "check", "B", time.Now()), "deletions are paused")

	require.NoError(t, os.Remove("b/"+l.pathWith("b", "old f")))
	check := moveAtBoth + " --check-every 1h --max-lost 1"
	l.prints(check)
	require.Empty(t, l.declared("B"))

	l.prints(resumeDeletions)
	l.run(check)
	require.NotEmpty(t, append(l.declared("B"), l.declared("R")...))
}

func TestPauseHoldsForAMoverOfThePreviousRelease(t *testing.T) {
	testrun.Slow(t)
	previous := compat.PreviousProgram(t)
	for _, level := range []uint64{kv.PreviousFeatureLevel, kv.NewestFeatureLevel} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			l := newMirrored(t, func(cfg *node.Config) { cfg.FeatureLevel = &level })
			move := func(flags string) string {
				// The exit code tells of the findings.
				log, _ := exec.CommandContext(t.Context(), previous, strings.Fields(moveAtBoth+" --folder c "+flags)...).CombinedOutput()
				return string(log)
			}
			f, g := l.pathWith("b", "old f"), l.pathWith("b", "old g")
			l.prints("put data/f lab:more --prefix more --rse A")
			l.prints(pauseDeletions)

			// The mover finds other content, a person declares a replica bad, and a new copy is due.
			l.writeAt("b/"+f, "new f", -time.Hour)
			l.writeAt("b/"+g, "new g", -time.Hour)
			l.prints("replica bad B lab:g --reason rotten")
			l.prints("rse add C c")
			l.prints("rule add lab:more 1 C")
			before := l.disk("b")

			require.Contains(t, move("--scrub-every 1ms"), "movers declare no replica bad")
			l.run("verify lab:all --folder a --folder b")
			require.Contains(t, move("--check-every 1h --max-lost 2"), "deletions are paused")

			require.Equal(t, before, l.disk("b"))
			require.Equal(t, []string{"g"}, l.declared("B"))
			require.Contains(t, l.declared("S"), "f")
			require.Len(t, l.disk("c"), 1)

			l.prints(resumeDeletions)
			move("")
			move("")
			require.Equal(t, "old f", l.disk("b")[f])
		})
	}
}

func TestPauseKeepsAnOutdatedCopyAtItsPath(t *testing.T) {
	l := newMirrored(t)
	ctx, api, path, before := t.Context(), l.rootClient(), l.pathWith("b", "old f"), l.disk("b")
	l.prints(pauseDeletions)

	listed, err := client.Collect(api.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: "f"}}, Versions: true}))
	require.NoError(t, err)
	l.write("a", map[string]string{path: "newer f"})
	require.NoError(t, api.AddReplicas(ctx, "A", []client.NewFile{{
		Scope: "lab", Name: "f", Bytes: 7, MD5: fmt.Sprintf("%x", md5.Sum([]byte("newer f"))), Replace: true, IfVersion: listed[0].Versions["A"],
	}}))

	l.prints(moveAtBoth)
	require.Equal(t, before, l.disk("b"))
	var shown string
	for id := range strings.FieldsSeq(l.prints("rule list -o {{.id}}")) {
		shown += l.prints("rule show " + id)
	}
	require.Contains(t, shown, "deletions are paused")

	l.prints(resumeDeletions)
	l.prints(moveAtBoth)
	require.Equal(t, "newer f", l.disk("b")[path])
}

func TestRestoredClusterResumesOnlyAfterAConfirmation(t *testing.T) {
	testrun.Slow(t)
	l := newMirrored(t)
	l.prints("cluster backup saved")
	l.startRestored()
	l.prints("did delete lab:all --yes")
	before := l.disk("a")

	l.prints(pauseDeletions)
	for _, words := range []string{resumeDeletions, "cluster setting pause-deletions=false"} {
		l.fails(cli.ExitUsage, "both share the storage", words)
	}
	err := l.rootClient().Call(t.Context(), http.MethodDelete, []string{"cluster", "settings", "pause-deletions"}, nil, nil)
	require.ErrorContains(t, err, "both share the storage")
	l.prints(moveAtBoth)
	require.Equal(t, before, l.disk("a"))

	l.prints(resumeDeletions + " --yes")
	l.prints(moveAtBoth)
	require.NotEqual(t, before, l.disk("a"))

	// The confirmation holds for later pauses, but not for the restore of a later backup.
	l.prints(pauseDeletions)
	l.prints(resumeDeletions)
	require.NoError(t, os.Remove("saved"))
	l.prints("cluster backup saved")
	l.prints("cluster restore saved --data-dir third --node-id node1")
	l.logIn(testcluster.Start(t, 1, func(cfg *node.Config) { cfg.DataDir = filepath.Join(l.top, "third") }).URLs(), "")
	l.fails(cli.ExitUsage, "both share the storage", resumeDeletions)
}
