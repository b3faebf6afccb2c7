//go:build !windows

package program

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
)

// newWithShortTrash returns a laboratory with a default RSE in the folder disk, whose trash expires within microseconds.
// The ordinary account joe has uploaded the folder data as joe:out.
func newWithShortTrash(t *testing.T, files map[string]string, options ...func(*node.Config)) (l *laboratory, asJoe string) {
	t.Helper()
	l = newLaboratory(t, files, options...)
	password := writeFile(t, "joe's password")
	for _, words := range []string{
		"rse add DISK disk", "rse attribute DISK trash_days=0.0000000001", "account add joe", "scope add joe --owner joe",
		"account quota joe DISK=unlimited", "account add-identity joe joe --new-password-file " + password,
	} {
		l.prints(words)
	}

	asJoe = " --user joe --password-file " + password + " --url " + l.urls[0]
	l.prints("put data joe:out --rse DISK --folder " + l.top + asJoe)
	return l, asJoe
}

// contentsAfterMovers runs movers until the trash has expired, and returns the contents of all files that remain on the disk.
func (l *laboratory) contentsAfterMovers(flags ...string) []string {
	l.t.Helper()
	l.moveOnce(flags...)
	l.moveOnce(flags...)
	return slices.Sorted(maps.Values(l.disk("disk")))
}

func (l *laboratory) endRulesOf(name string) {
	l.t.Helper()
	for id := range strings.FieldsSeq(l.prints("rule list --did " + name + " -o {{.id}}")) {
		require.NoError(l.t, l.rootClient().Call(l.t.Context(), "PUT", []string{"rules", id}, map[string]any{"options": map[string]int{"lifetime": 0}}, nil))
	}
}

func TestOwnerFreesTheSpaceOfADeletedDataset(t *testing.T) {
	l, asJoe := newWithShortTrash(t, map[string]string{"plain": "1", "ruled": "2", "shared": "3"})
	l.write("more", map[string]string{"foreign": "4"})
	for _, words := range []string{
		"put more lab:more --rse DISK", "did attach joe:out lab:foreign" + asJoe, "did detach lab:more lab:foreign",
		"rule add joe:ruled 1 DISK" + asJoe, "did add joe:other joe:shared" + asJoe,
	} {
		l.prints(words)
	}
	l.endRulesOf("joe:out")
	require.Equal(t, []string{"1", "2", "3", "4"}, l.contentsAfterMovers())

	code, _, said := l.run("did delete joe:out" + asJoe)

	require.Zero(t, code, said)
	require.Equal(t, "no original of joe:plain remains, so the last copies expire with the trash\n"+
		"not deleted: 1 file (1 B), owned by another account\n"+
		"not deleted: 1 file (1 B), in another dataset\n"+
		"not deleted: 1 file (1 B), with a rule of its own: joe:ruled\n", said)
	require.Equal(t, []string{"2", "3", "4"}, l.contentsAfterMovers())
	require.Equal(t, []string{"2", "3", "4"}, l.contentsAfterMovers("--greedy"))
	l.checkInvariants()
}

func TestDeletionReachesTheFilesInTheTrash(t *testing.T) {
	l, asJoe := newWithShortTrash(t, map[string]string{"a": "1"})
	l.endRulesOf("joe:out")
	l.moveOnce("--greedy")

	require.Equal(t, []string{"1"}, l.contentsAfterMovers())
	require.Contains(t, l.prints("trash list -o {{.error}}"+asJoe), "delete the datasets that it has left")

	l.fails(0, "the last copies expire with the trash", "did delete joe:out"+asJoe)
	require.Empty(t, l.contentsAfterMovers())
	l.checkInvariants()
}

func TestOnlyDeletingAFileDestroysIt(t *testing.T) {
	l, _ := newWithShortTrash(t, map[string]string{"deleted": "1", "detached": "2", "expired": "3"})
	l.saysNothingOfLastCopies("did detach joe:out joe:detached")
	l.fails(0, "no original of joe:deleted remains, so its last copies expire with the trash", "did delete joe:deleted")
	require.Contains(t, l.prints("trash list joe:deleted"), "deleted deliberately")
	l.saysNothingOfLastCopies("did meta joe:out lifetime=0 --yes")

	require.Equal(t, []string{"2", "3"}, l.contentsAfterMovers("--greedy"))
}

func TestOwnerLearnsHowToDeleteOneFile(t *testing.T) {
	l, asJoe := newWithShortTrash(t, map[string]string{"a": "1", "b": "2"})

	code, _, said := l.run("did delete joe:a" + asJoe)
	require.Equal(t, cli.ExitDenied, code, said)

	_, advice, _ := strings.Cut(said, "The owner of a file can")
	names := strings.NewReplacer("NEW", "joe:bin", "DATASET", "joe:out", "FILE", "joe:a")
	for _, step := range regexp.MustCompile(`dapple ([^;\n]+)`).FindAllStringSubmatch(advice, -1) {
		l.prints(names.Replace(step[1]) + asJoe)
	}
	require.Equal(t, []string{"2"}, l.contentsAfterMovers())
}

func TestDeletionSaysWhoFreesARestoredFile(t *testing.T) {
	l, asJoe := newWithShortTrash(t, map[string]string{"a": "1"})
	l.prints("rse attribute DISK trash_days=1")
	l.prints("did delete joe:out" + asJoe)
	l.moveOnce()
	l.prints("did restore joe:out --wait")
	l.prints("rse attribute DISK trash_days=0.0000000001")

	l.fails(0, "a permanent replica: joe:a; an administrator can delete such a file", "did delete joe:out --after 1d"+asJoe)
	l.fails(0, "to delete such a file, run dapple did delete FILE", "did delete joe:out")
	require.Equal(t, []string{"1"}, l.contentsAfterMovers("--greedy"))

	l.prints("did delete joe:a")
	require.Empty(t, l.contentsAfterMovers())
}

func TestAdviceOfAFullDiskWorksAsPrinted(t *testing.T) {
	l, _ := newWithShortTrash(t, map[string]string{"a": strings.Repeat("1", 950)})
	require.NotContains(t, l.prints("rse show DISK"), "trash alarm")
	l.endRulesOf("joe:out")
	l.moveOnce()
	l.prints("rse limit DISK MaxSpaceAvailable=1000")

	advised := regexp.MustCompile(`trash alarm: .* dapple (mover [^;]+)`).FindStringSubmatch(l.prints("rse show DISK"))
	require.NotNil(t, advised)

	l.prints(advised[1])
	require.Contains(t, l.prints("trash list"), "joe:a")
}
