package storagecheck

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/dump"
)

// consistency runs the comparison of Rucio's auditor on a listing and two dumps.
const consistency = `
from rucio.common import dumper
from rucio.common.dumper.consistency import Consistency
dumper.ddmendpoint_url = lambda rse: 'root://eos.example.org:1094//eos/site/rucio/'
for r in Consistency.dump('consistency-manual', 'SITE_DISK', 'listing', 'before', 'after', cache_dir='.'):
    print(r.apparent_status + ',' + r.path)
`

// Rucio's auditor reads our dumps, and finds the same lost and dark files in them.
func TestCompareLikeRucio(t *testing.T) {
	t.Parallel()
	tree := os.Getenv("RUCIO_SOURCE")
	if tree == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source")
	}
	folder := t.TempDir()
	random := rand.New(rand.NewPCG(1, 2))
	write := func(name string, line func(i int) string) []string {
		var lines []string
		for i := range 2000 {
			if random.IntN(10) > 0 {
				lines = append(lines, line(i))
			}
		}
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(strings.Join(lines, "")), 0o600))
		return lines
	}
	path := func(i int) string { return fmt.Sprintf("data/%02x/f %d", i%256, i) }
	replica := func(i int) string {
		r := dump.Replica{
			RSE: rse, Scope: "data", Name: fmt.Sprint("f ", i), Bytes: 1, Created: "2026-01-01 00:00:00", Path: path(i), Updated: "2026-01-01 00:00:00",
			State: []string{"A", "A", "A", "U", "D"}[random.IntN(5)],
		}
		return string(r.Append(nil))
	}
	old, now := write("before", replica), write("after", replica)
	listed := write("listing", func(i int) string { return "/eos/site/rucio/" + path(i) + "\n" })

	cmd := exec.CommandContext(t.Context(), "/usr/bin/python3", "-c", consistency)
	cmd.Dir, cmd.Env = folder, append(os.Environ(), "PYTHONPATH="+filepath.Join(tree, "lib")+":"+os.Getenv("PYTHONPATH"))
	var messages strings.Builder
	cmd.Stderr = &messages
	out, err := cmd.Output()
	require.NoError(t, err, messages.String())
	want := strings.Split(strings.TrimSpace(string(out)), "\n")

	var records []record
	add := func(r record) error { records = append(records, r); return nil }
	for from, lines := range map[source]string{before: strings.Join(old, ""), after: strings.Join(now, "")} {
		r := dumpReader{name: "dump", rse: rse, from: from}
		_, _, err := r.readDump(strings.NewReader(lines), add)
		require.NoError(t, err)
	}
	folders := newFolders([]string{"/eos/site/rucio"})
	for _, line := range listed {
		relative, own, found := folders.relativePath(strings.TrimSpace(line))
		require.True(t, found)
		records = append(records, storageRecord(relative, own, true))
	}
	lost, dark, err := compared(t.Context(), records)
	require.NoError(t, err)
	var got []string
	for _, name := range lost {
		got = append(got, "LOST,"+name)
	}
	for _, name := range dark {
		got = append(got, "DARK,"+name)
	}
	slices.Sort(got)
	slices.Sort(want)
	require.Greater(t, len(want), 50)
	require.Equal(t, want, got)
}
