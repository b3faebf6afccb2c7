//go:build !windows

package program

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestRSEAddStoresOnlyAChosenProtection(t *testing.T) {
	const byDefault, untilEmptied, notKept = "kept until their files are deleted", "kept until the trash is emptied", "not kept"
	l := newLaboratory(t, nil)
	for _, c := range []struct {
		words, shown string
		stored       any
	}{
		{"A a", byDefault, nil},
		{"A a --keep-last-copies", untilEmptied, true},
		{"A a", untilEmptied, true},
		{"B b --no-keep-last-copies --json", notKept, false},
		{"C --protocol davs://se.example.org:443/c", byDefault, nil},
		{"D --protocol davs://se.example.org:443/d --keep-last-copies", untilEmptied, true},
		{"UNSAID --keep-last-copies=false", byDefault, nil},
		{"SCRATCH --no-keep-last-copies", notKept, false},
		{"CACHE --volatile", notKept, nil},
	} {
		code, out, said := l.run("rse add " + c.words)
		require.Zero(t, code, said)
		require.NotContains(t, out+said, "hint")

		rse := strings.Fields(c.words)[0]
		attributes, err := l.rootClient().RSEAttributes(t.Context(), rse)
		require.NoError(t, err)
		require.Equal(t, c.stored, attributes["keep_last_copies"], c.words)
		require.Contains(t, l.prints("rse show --verification "+rse), "last copies: "+c.shown, c.words)
	}

	l.fails(cli.ExitUsage, "can't be used together", "rse add E e --keep-last-copies --no-keep-last-copies")
	l.fails(cli.ExitUsage, "does not go with --volatile", "rse add E --volatile --keep-last-copies")
	l.fails(cli.ExitFailure, "dapple rse add E e --keep-last-copies", "rse add e e --keep-last-copies")
	l.fails(cli.ExitFailure, "dapple rse add E e --no-keep-last-copies", "rse add e e --no-keep-last-copies")
}

func TestKeptSpaceIsVisible(t *testing.T) {
	l := newLaboratory(t, map[string]string{"last": strings.Repeat("1", 950), "spare": "2"})
	for _, words := range []string{
		"add data lab:all", "rse add DISK2 backup --keep-last-copies", "rse attribute DISK2 trash_days=0", "rule add lab:all 1 DISK2 --wait",
	} {
		l.prints(words)
	}
	require.NoError(t, os.Remove("data/last"))
	l.fails(0, "no original of lab:last remains, so its last copies stay in the trash of DISK2 until you run dapple trash empty", "did delete lab:last")
	l.prints("mover --once --named-folders")

	code, out, said := l.run("trash list")
	require.Zero(t, code, said)
	require.Contains(t, out, "not purged")
	require.Equal(t, "1 file (950 B) may be a last copy\nDISK2 keeps 1 file (950 B) as last copies; the error of each entry says what would release it\n", said)
	require.Contains(t, l.prints("rse show DISK2"), "last copies: kept until the trash is emptied; has 1 files, 950 B\n")
	require.Contains(t, l.metrics(), `dapple_catalogue_trash_kept_bytes{rse="DISK2"} 950`)

	l.prints("rse limit DISK2 MaxSpaceAvailable=1000")
	require.Contains(t, l.prints("rse show DISK2"), "less than a tenth")
	require.Contains(t, l.metrics(), `dapple_catalogue_trash_alarm{rse="DISK2"} 1`)

	_, _, said = l.run("trash empty --all")
	require.Contains(t, said, "1 file (950 B) may be a last copy\n")
	require.Contains(t, said, "nothing was destroyed")
	l.prints("trash empty --all --yes")
	l.prints("mover --once --named-folders")
	require.Equal(t, map[string]string{"lab/spare": "2"}, l.disk("backup"))
	require.NotContains(t, l.prints("rse show DISK2"), "less than a tenth")

	require.NoError(t, os.Remove("data/spare"))
	l.prints("replica delete DATA lab:spare")
	l.fails(0, "so the last copies stay in the trash of DISK2 until you run dapple trash empty", "did delete lab:all")
}

func (l *laboratory) metrics() string {
	l.t.Helper()
	request, err := http.NewRequestWithContext(l.t.Context(), http.MethodGet, l.urls[0]+"/metrics", nil)
	require.NoError(l.t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(l.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(l.t, err)
	return string(text)
}

func TestRollBackKeepsAFreedEdit(t *testing.T) {
	l := newLaboratory(t, map[string]string{"f": "old"})
	for _, words := range []string{"add data lab:all", "rse add DISK2 backup --keep-last-copies", "rule add lab:all 1 DISK2 --wait"} {
		l.prints(words)
	}
	l.writeAt("data/f", "newer", time.Minute)
	for _, words := range []string{"add data lab:all --accept --yes", "rule wait lab:all", "free data/f --yes"} {
		l.prints(words)
	}
	code, _, said := l.run("trash restore lab:f")
	require.Equal(t, cli.ExitConflict, code, said)
	require.Contains(t, said, "the name lab:f has other content now")
	require.NotContains(t, said, "another DID")
	require.Equal(t, 1, strings.Count(said, "To get the old content"), said)

	l.fails(0, "so only the trash will have it, until you run dapple trash empty", "trash restore --replace lab:f")
	l.fails(0, "1 file (5 B) may be a last copy", "trash list")
}

// The set-up is that of the guides, except that the trash is due at once.
func TestTrashOfTheGuidesEmptiesItself(t *testing.T) {
	l := newLaboratory(t, map[string]string{"flipped": "0", "edited": "old", "day/f": "renamed"})
	leaves := func(want map[string]string, commands ...string) {
		t.Helper()
		for _, words := range commands {
			l.prints(words)
		}
		require.EventuallyWithT(t, func(c *assert.CollectT) { // the leader ends a moved rule in the background
			l.run("mover --once --named-folders")
			_, entries, _ := l.run("trash list --json")
			require.Empty(c, entries)
			require.Equal(c, want, l.disk("backup"))
		}, time.Minute, 50*time.Millisecond, commands)
	}
	want := map[string]string{"lab/flipped": "0", "lab/edited": "old", "lab/day/f": "renamed"}
	leaves(want, "add data lab:all", "rse add DISK2 backup --keep-last-copies", "rse attribute DISK2 trash_days=0.0000000001",
		"rule add lab:all 1 DISK2 --wait")

	l.writeAt("backup/lab/flipped", "1", -time.Hour)
	l.run("verify lab:all")
	leaves(want, "rule wait lab:all")

	l.writeAt("data/edited", "newer", time.Minute)
	l.prints("add data lab:all --accept --yes")
	require.Contains(t, l.prints("trash list --json"), `"earlier_content":true`)
	want["lab/edited"] = "newer"
	leaves(want, "rule wait lab:all")

	require.NoError(t, os.Rename("data/day", "data/night"))
	l.run("add data lab:all") // it reports the old name as missing
	delete(want, "lab/day/f")
	want["lab/night/f"] = "renamed"
	leaves(want, "rule wait lab:all", "did rename lab:day lab:night --yes")

	var rule struct{ ID string }
	require.NoError(t, json.Unmarshal([]byte(l.prints("rule list --json")), &rule))
	leaves(map[string]string{}, "free data/flipped --yes", "rse add DISK3 third --keep-last-copies", "rse attribute DISK2 greedyDeletion=true",
		"rule move "+rule.ID+" DISK3")
	require.Equal(t, want, l.disk("third"))
}

func TestLackOfSpaceRaisesTheAlarmWithoutATrash(t *testing.T) {
	l := newLaboratory(t, map[string]string{"f": strings.Repeat("1", 600)})
	for _, words := range []string{
		"add data lab:all", "rse add DISK2 backup --keep-last-copies", "rule add lab:all 1 DISK2 --wait",
		"rse limit DISK2 MaxSpaceAvailable=1000", "rse limit DISK2 MinFreeSpace=500",
	} {
		l.prints(words)
	}
	const alarm = "movers evict no last copies there"
	require.Contains(t, l.prints("rse show DISK2"), alarm)
	require.Contains(t, l.metrics(), `dapple_catalogue_trash_alarm{rse="DISK2"} 1`)
	l.fails(0, alarm, "mover --once --named-folders")

	l.prints("rse limit DISK2 MaxSpaceAvailable=2000")
	require.NotContains(t, l.prints("rse show DISK2"), alarm)
}
