//go:build !windows

package program

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const moveAll = "mover --once --folder a --folder b"

// newTwoCopies returns a laboratory whose closed dataset lab:all has three files at the RSEs A and B.
func newTwoCopies(t *testing.T) *laboratory {
	t.Helper()
	l := newLaboratory(t, map[string]string{"one": "1", "two 2": "22", "deep/three": "333"})
	for _, words := range []string{
		"rse add A a", "rse add B b", "put data lab:all --rse A", "rule add lab:all 1 B --comment it's --wait", "did meta lab:one colour=red", "did close lab:all",
	} {
		l.prints(words)
	}
	return l
}

// stored returns the files in a folder, without those in its trash.
func (l *laboratory) stored(folder string) map[string]string {
	l.t.Helper()
	files := l.disk(folder)
	maps.DeleteFunc(files, func(path, _ string) bool { return strings.HasPrefix(path, ".dapple-trash/") })
	return files
}

// restores runs did restore, and returns the commands that it names.
func (l *laboratory) restores(words string) (advice []string) {
	l.t.Helper()
	code, _, said := l.run("did restore " + words)
	require.Zero(l.t, code, said)
	for line := range strings.Lines(said) {
		if words, is := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "  dapple "); is {
			advice = append(advice, words)
		}
	}
	return slices.Sorted(slices.Values(advice))
}

// paste runs a command whose words are split and unquoted by a real shell.
func (l *laboratory) paste(words string) {
	l.t.Helper()
	split, err := exec.CommandContext(l.t.Context(), "sh", "-c", `printf '%s\n' `+words).Output()
	require.NoError(l.t, err)
	code, _, problem := l.runArgs(strings.Split(strings.TrimSuffix(string(split), "\n"), "\n")...)
	require.Zero(l.t, code, problem)
}

func TestDeletionIsUndoneInAnyOrder(t *testing.T) {
	testrun.Slow(t)
	for _, steps := range [][]string{
		{moveAll, "did restore lab:all --wait"},
		{moveAll, "did restore lab:all", moveAll},
		{moveAll, "did restore lab:all", "did restore lab:all --wait"},
		{moveAll, "did restore lab:all", "trash restore lab:* --wait"},
		{moveAll, "trash restore lab:*", "did restore lab:all", moveAll},
		{moveAll, "trash restore lab:* --wait", "did restore lab:all"},
		{"mover --once --folder a", "did restore lab:all --wait"},
		{"did restore lab:all"},
	} {
		t.Run(strings.Join(steps, ";"), func(t *testing.T) {
			l := newTwoCopies(t)
			a, b, names := l.stored("a"), l.stored("b"), l.names("lab:all")
			require.Len(t, b, 3)
			l.prints("did delete lab:all")
			for _, words := range steps {
				l.prints(words)
			}
			l.prints(moveAll + " --greedy")
			require.Equal(t, a, l.stored("a"))
			require.Equal(t, b, l.stored("b"))
			require.Equal(t, names, l.names("lab:all"))
			require.Contains(t, l.prints("did meta lab:one"), "red")
			require.Empty(t, l.prints("trash list -o {{.id}}"))
			l.prints("verify lab:all")
		})
	}
}

func TestRestoreNamesTheRulesToAddAgain(t *testing.T) {
	testrun.Slow(t)
	l := newTwoCopies(t)
	l.fails(cli.ExitNotFound, "not found", "did restore lab:all")
	l.fails(cli.ExitUsage, "goes with --wait", "did restore lab:all --folder a")
	l.fails(cli.ExitUsage, "goes with --wait", "trash restore --all --folder a")
	l.prints("did delete lab:all")
	l.prints(moveAll)
	advice := l.restores("lab:all --wait")
	require.Equal(t, []string{
		"rule add lab:all 1 A --owner=root '--comment=Keeps what dapple put has uploaded'", `rule add lab:all 1 B --owner=root '--comment=it'\''s'`,
	}, advice)
	l.paste(advice[0])
	require.Equal(t, advice[1:], l.restores("lab:all --wait"))

	l.prints("rule add lab:all 1 B --lifetime 30d --grouping NONE")
	l.prints("did delete lab:all")
	l.prints(moveAll)
	require.Empty(t, l.stored("a"), "the second deletion works too")
	require.Empty(t, l.stored("b"))
	require.Equal(t, []string{advice[0], "rule add lab:all 1 B --owner=root --grouping=NONE --lifetime=720h"}, l.restores("lab:all --wait"))
	require.Len(t, l.stored("b"), 3)
}

func TestRestoreOfAContainerLeavesEarlierDeletionsAlone(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"kept": "1", "dropped": "22"})
	for _, words := range []string{"rse add A a", "rse add B b", "put data lab:all --rse A", "did add lab:box lab:all --type container", "rule add lab:box 1 B --wait"} {
		l.prints(words)
	}
	l.prints("rule update " + strings.TrimSpace(l.prints("rule list --did lab:all -o {{.id}}")) + " --lifetime 0s")
	l.prints("did detach lab:all lab:dropped")
	l.prints(moveAll + " --greedy")
	require.Equal(t, "B\n", l.prints("trash list lab:dropped --rse B -o {{.rse}}"), "a restore could bring the file back")
	before := l.stored("b")
	require.Equal(t, []string{"1"}, slices.Collect(maps.Values(before)))

	for _, name := range []string{"lab:box", "lab:all"} { // the rule of the container keeps the files of the dataset
		l.prints("did delete " + name)
		l.prints(moveAll + " --greedy")
		require.Empty(t, l.stored("b"))
		for _, words := range l.restores(name + " --wait") {
			l.paste(words)
		}
		require.Equal(t, before, l.stored("b"))
		require.Empty(t, l.stored("a"))
		require.Equal(t, []string{"kept"}, l.names("lab:box"))
		require.Equal(t, "1\n", l.prints("rule list --did lab:box -o {{.locks_ok_cnt}}"))
	}
}

// The trash is not asked for each of so many files.
func TestRestoreOfManyFilesThatAnotherRuleKept(t *testing.T) {
	files := map[string]string{}
	for i := range 201 {
		files[fmt.Sprint("f", i)] = fmt.Sprint(i)
	}
	l := newLaboratory(t, files)
	for _, words := range []string{"rse add A a", "put data lab:all --rse A", "did add lab:box lab:all --type container", "rule add lab:box 1 A --wait"} {
		l.prints(words)
	}
	l.prints("rule update " + strings.TrimSpace(l.prints("rule list --did lab:all -o {{.id}}")) + " --lifetime 0s")
	l.prints("mover --once --folder a")
	before := l.stored("a")
	require.Len(t, before, len(files))
	l.prints("did delete lab:all")
	l.prints("mover --once --folder a --greedy")
	require.Empty(t, l.stored("a"))
	l.restores("lab:all --wait")
	require.Equal(t, before, l.stored("a"))
}

func TestRestoreSaysWhatItCannotBringBack(t *testing.T) {
	testrun.Slow(t)
	l := newTwoCopies(t)
	l.prints("did delete lab:all")
	l.prints(moveAll)
	l.prints("trash empty lab:one --yes")
	l.prints(moveAll)
	for _, words := range []string{"did restore lab:all", "did restore lab:all --wait"} {
		l.fails(cli.ExitFailure, "lacks 1 of the files, which are not in the trash; the first is lab:one", words)
	}
	l.fails(0, "the first is lab:one", "did restore lab:all --wait --allow-partial")
	require.Equal(t, []string{"deep/three", "two 2"}, l.names("lab:all"))

	l.prints("did delete lab:all")
	l.prints("did add lab:all")
	l.fails(cli.ExitConflict, "Do not delete the new DID", "did restore lab:all")
}

func TestPartialRestoreIsRefusedBeforeItBegins(t *testing.T) {
	l := newLaboratory(t, map[string]string{"emptied": "1", "kept": "22"})
	for _, words := range []string{
		"rse add A a", "put data lab:all --rse A", "did delete lab:all", "mover --once --folder a", "trash empty lab:emptied --yes", "mover --once --folder a",
	} {
		l.prints(words)
	}

	l.fails(cli.ExitFailure, "the first is lab:emptied", "did restore lab:all")
	l.fails(cli.ExitFailure, "pass --allow-partial", "did restore lab:all --wait")
	l.fails(cli.ExitNotFound, "lab:all", "did show lab:all")
	l.prints("mover --once --folder a")
	require.Empty(t, l.stored("a"))

	l.fails(0, "warning: the restore lacks 1 of the files", "did restore lab:all --allow-partial")
	l.prints("did restore lab:all --wait")
	require.Equal(t, []string{"kept"}, l.names("lab:all"))
}

func TestRestoreWaitsForAMoverOutsideNamedFolders(t *testing.T) {
	l := newTwoCopies(t)
	l.prints("did delete lab:all")
	l.prints(moveAll)
	require.NoError(t, os.Remove(l.home+"/dapple/folders"))

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	said := &interrupter{cancel: cancel}
	require.NotZero(t, run(ctx, strings.Fields("trash restore lab:* --wait --folder a"), said, said))
	require.Contains(t, said.first, "waiting for a mover of B. If its folder is on this host, run the command again with --folder "+l.top+"/b")
	require.Len(t, l.stored("a"), 3)
	require.Empty(t, l.stored("b"))
}

// interrupter interrupts a command when it prints for the first time.
type interrupter struct {
	first  string
	cancel func()
}

func (i *interrupter) Write(text []byte) (int, error) {
	i.first = cmp.Or(i.first, string(text))
	i.cancel()
	return len(text), nil
}

func TestDeleteUnderALockedRuleFailsNow(t *testing.T) {
	l := newTwoCopies(t)
	id := strings.Fields(l.prints("rule list --did lab:all -o {{.id}}"))[0]
	l.prints("did add lab:other")
	l.prints("rule update " + id + " --locked")
	for _, flags := range []string{"", " --after 1s"} {
		l.fails(cli.ExitConflict, "dapple rule update "+id+" --no-locked", "did delete lab:other lab:all"+flags)
	}
	l.prints("rule update " + id + " --no-locked")
	for _, name := range []string{"lab:other", "lab:all"} {
		require.Contains(t, l.prints("did show --json "+name), `"expired_at":null`)
	}
}

func TestUndoneRuleDeletionForgetsThePurge(t *testing.T) {
	testrun.Slow(t)
	l := newTwoCopies(t)
	id := strings.Fields(l.prints("rule list --did lab:all -o {{.id}}"))[0]
	for flags, purges := range map[string]string{"--endless": "false\n", "--lifetime 30d": "false\n", "--lifetime 50m": "true\n"} {
		l.prints("rule delete --purge " + id)
		l.prints("rule update " + id + " " + flags)
		require.Equal(t, purges, l.prints("rule show -o {{.purge_replicas}} "+id), flags)
	}
}

func TestDeletedRSELeavesItsTrashOnTheDiskAndSaysSo(t *testing.T) {
	l := newTwoCopies(t)
	before := l.stored("a")
	l.prints("did delete lab:all")
	l.prints(moveAll + " --greedy")
	l.expect("rse delete A", cli.ExitNotFound, "may be last copies")
	l.prints("trash empty --rse A --yes")
	l.expect("rse delete A", 0, "3 deleted files stay in the folder .dapple-trash")
	trashed := map[string]string{}
	for path, content := range l.disk("a") {
		if parts := strings.SplitN(path, "/", 3); len(parts) == 3 { // the trash, the entry, and the file's own path
			trashed[parts[2]] = content
		}
	}
	require.Equal(t, before, trashed)
}

func TestRetiringAnRSENamesWhatIsLeftThere(t *testing.T) {
	l := newTwoCopies(t)
	l.expect("rse delete A", cli.ExitNotFound, "dapple mover --once --greedy --rses A")
	l.prints("did delete lab:all")
	l.prints(moveAll + " --greedy")
	l.prints("rse update A --no-write")
	l.expect("rse drain A", exitFailure, "its trash keeps 3 files as last copies")
}

func TestDeletionIsUndoneDespiteACacheWithoutATrash(t *testing.T) {
	l := newTwoCopies(t)
	before := l.stored("a")
	l.prints("rse attribute B trash_days=0")
	l.prints("did delete lab:all")
	l.prints(moveAll + " --greedy")
	require.Empty(t, l.stored("a"))
	require.Empty(t, l.stored("b"))
	l.prints("did restore lab:all --wait")
	require.Equal(t, before, l.stored("a"))
}

func TestTrashOfAReplacedDiskCanBeEmptied(t *testing.T) {
	l := newTwoCopies(t)
	l.prints("did delete lab:all")
	l.prints(moveAll + " --greedy")
	require.NoError(t, os.RemoveAll("a"))
	require.NoError(t, os.Mkdir("a", 0o755))
	l.prints("rse mark A")
	l.prints("trash empty --all --yes")
	l.prints(moveAll)
	require.Empty(t, l.prints("trash list -o {{.id}}"))
}

// The entry of a quarantined file keeps its id, so only its fields tell the outcome of a restore.
func TestRestoreOntoEqualContentHoldsTheEntry(t *testing.T) {
	l := newTwoCopies(t)
	l.write("a", map[string]string{"lab/dark": "unknown"})
	l.fails(cli.ExitFindings, "are dark", "check --rse A --quarantine-dark --max-dark 9 --min-age 0s")
	require.Eventually(t, func() bool {
		l.prints(moveAll + " --delete-quarantined 1ns")
		return l.prints("trash list -o {{.id}}") != ""
	}, time.Minute, 100*time.Millisecond)
	require.NotContains(t, l.prints("trash list --json"), `"held"`)
	restore := "trash restore --wait " + strings.TrimSpace(l.prints("trash list -o {{.id}}"))
	l.write("a", map[string]string{"lab/dark": "unknown"})
	for range 2 {
		l.prints(restore)
		require.Contains(t, l.prints("trash list --json"), `"held":true`)
	}
	l.write("a", map[string]string{"lab/dark": "other content"})
	code, _, said := l.run(restore)
	require.NotZero(t, code, "a held entry's restore can fail: %s", said)
}
