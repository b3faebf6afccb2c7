package storagecheck

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// compared runs records through the sort on disk, and returns the lost and dark paths.
func compared(ctx context.Context, records []record) (lost, dark []string, err error) {
	produce := func(_ context.Context, add func(record) error) error {
		for _, r := range records {
			if err := add(r); err != nil {
				return err
			}
		}
		return nil
	}
	err = comparePaths(ctx, produce, func(p *entry) error {
		if p.isLost() {
			lost = append(lost, p.path)
		}
		if p.isDark() {
			dark = append(dark, p.path)
		}
		return nil
	})
	return lost, dark, err
}

// The sorted records tell the same lost and dark files as sets in memory.
func TestCompareLikeSets(t *testing.T) {
	t.Parallel()
	// Paths that are the beginning of others, or differ in the bytes around the separator.
	paths := rapid.SampledFrom([]string{"a", "a/b", "a/b\x01", "a b", "b", "é/ü", "ab", "a/", "zz", "a\t"})
	states := rapid.SampledFrom([]string{"A", "A", "A", "U", "C", "B", "D", stateChanged})
	rapid.Check(t, func(t *rapid.T) {
		old, now := rapid.MapOf(paths, states).Draw(t, "before"), rapid.MapOf(paths, states).Draw(t, "after")
		stored := rapid.MapOf(paths, rapid.Bool()).Draw(t, "stored and recent")
		var records []record
		for name, state := range old {
			records = append(records, replicaRecord(before, name, state, "s", name))
		}
		for name, state := range now {
			records = append(records, replicaRecord(after, name, state, "s", name))
		}
		for name, recent := range stored {
			records = append(records, storageRecord(name, name, !recent), storageRecord(name, name, !recent)) // a listing may repeat itself
		}
		var wantLost, wantDark []string
		for name, state := range old {
			if _, found := stored[name]; !found && state == "A" && now[name] == "A" {
				wantLost = append(wantLost, name)
			}
		}
		for name, recent := range stored {
			if old[name] == "" && now[name] == "" && !recent {
				wantDark = append(wantDark, name)
			}
		}
		slices.Sort(wantLost)
		slices.Sort(wantDark)
		lost, dark, err := compared(context.Background(), records)
		require.NoError(t, err)
		require.Equal(t, wantLost, lost)
		require.Equal(t, wantDark, dark)
	})
}

// More records than fit in memory are merged from disk.
func TestCompareOnDisk(t *testing.T) {
	t.Parallel()
	const files = 2*sortedRecords + 1
	var records []record
	for i := range files {
		name := fmt.Sprintf("data/%07d", i*7919%files)
		if i%1000 != 0 {
			records = append(records, storageRecord(name, name, true))
		}
		if i%1000 != 1 {
			records = append(records, replicaRecord(both, name, "A", "data", name))
		}
	}
	lost, dark, err := compared(t.Context(), records)
	require.NoError(t, err)
	require.Len(t, lost, files/1000+1)
	require.Len(t, dark, files/1000)
	require.True(t, slices.IsSorted(lost))
	require.True(t, slices.IsSorted(dark))
}

// An error of either side ends the comparison, also while the other one waits.
func TestCompareEndsWithAnError(t *testing.T) {
	endless := func(_ context.Context, add func(record) error) error {
		for i := 0; ; i++ {
			if err := add(storageRecord(fmt.Sprint(i), "", true)); err != nil {
				return err
			}
		}
	}
	broken := fmt.Errorf("broken")
	nothing := func(*entry) error { return nil }
	err := comparePaths(t.Context(), func(context.Context, func(record) error) error { return broken }, nothing)
	require.ErrorIs(t, err, broken)

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, comparePaths(ctx, endless, nothing), context.Canceled)

	folder := t.TempDir()
	t.Setenv("TMPDIR", "/dev/null/none")
	require.ErrorContains(t, comparePaths(t.Context(), endless, nothing), "/dev/null/none")

	t.Setenv("TMPDIR", folder)
	many := func(_ context.Context, add func(record) error) error {
		for i := range 3 * sortedRecords {
			if err := add(storageRecord(fmt.Sprint(i), "", true)); err != nil {
				return err
			}
		}
		return nil
	}
	require.ErrorIs(t, comparePaths(t.Context(), many, func(*entry) error { return broken }), broken)
}

func TestReplicasOfADump(t *testing.T) {
	t.Parallel()
	text := strings.Join([]string{
		"ONE\tdata\ta\t0cc737eb\t1\t2026-01-01 00:00:00\tdata/a\t2026-01-01 00:00:00\tA",
		"ONE\tdata\tb\t0cc737eb\t1\t2026-01-01 00:00:00\t/data/b\t2026-01-02 00:00:00\tA",
		"ONE\tdata\tc\t0cc737eb\t1\t2026-01-01 00:00:00\tdata/c\t2026-01-01 00:00:00",
		"ONE\tdata\tnowhere\t0cc737eb\t1\t2026-01-01 00:00:00\t\t2026-01-01 00:00:00\tA",
		"TWO\tdata\ta\t0cc737eb\t1\t2026-01-01 00:00:00\tdata/a\t2026-01-01 00:00:00\tA",
		"",
	}, "\n")
	var got []record
	add := func(r record) error { got = append(got, r); return nil }
	r := dumpReader{name: "dump", rse: "ONE", from: after}
	count, _, err := r.readDump(strings.NewReader(text), add)
	require.NoError(t, err)
	require.EqualValues(t, 3, count)
	require.Equal(t, []record{"data/a\x00aA\tdata\ta", "data/b\x00aA\tdata\tb", "data/c\x00aA\tdata\tc"}, got)
	_, _, err = r.readDump(strings.NewReader(text+"ONE\tdata\n"), add)
	require.ErrorContains(t, err, "dump:6: not a line of a replica dump")
	_, _, err = r.readDump(strings.NewReader(strings.Replace(text, "\tA\n", "\ta\n", 1)), add)
	require.ErrorContains(t, err, `dump:1: no state "a"`)

	r.rse = "THREE" // whose files would all look dark
	_, _, err = r.readDump(strings.NewReader(text), add)
	require.ErrorContains(t, err, "dump has no replica at THREE, but others, for example at TWO")
	_, _, err = r.readDump(strings.NewReader(""), add)
	require.NoError(t, err, "an RSE without replicas has an empty dump")
}

func TestFolders(t *testing.T) {
	t.Parallel()
	f := newFolders([]string{"/eos/atlas", "eos/atlas/scratch//", "/eos/atlas/"})
	for file, want := range map[string]string{
		"data/a": "data/a", "./data/a": "data/a", "/eos/atlas/data/a": "data/a", "//eos/atlas/data/a": "data/a", "/eos/atlas/scratch/a": "a",
	} {
		got, own, found := f.relativePath(file)
		require.True(t, found, file)
		require.Equal(t, []string{want, want}, []string{got, own})
	}
	_, _, found := f.relativePath("/eos/atlas2/a")
	require.False(t, found)
	got, _, found := newFolders([]string{"/"}).relativePath("/a")
	require.True(t, found)
	require.Equal(t, "a", got)
	for file, want := range map[string][]string{
		"t//a": {"t/a", "t//a"}, ".//a": {"a", "/a"}, "/eos/atlas/t//a": {"t/a", "t//a"}, "/eos//atlas/t//a": {"t/a", "t/a"}, "/eos/atlas//scratch/a": {"a", "a"},
	} {
		got, own, found := f.relativePath(file)
		require.True(t, found, file)
		require.Equal(t, want, []string{got, own}, file)
	}
}

func TestLimit(t *testing.T) {
	t.Parallel()
	for text, allowed := range map[string]int64{"0": 0, "7": 7, "1%": 3, "0.1%": 1, "100%": 250} {
		var l Limit
		require.NoError(t, l.UnmarshalText([]byte(text)), text)
		require.NoError(t, l.Check(allowed, 250), text)
		require.ErrorIs(t, l.Check(allowed+1, 250), ErrTooMany, text)
	}
	for _, text := range []string{"", "%", "-1", "101%", "NaN%", "some", "1.5"} {
		var l Limit
		require.Error(t, l.UnmarshalText([]byte(text)), text)
	}
}

// The rows of a path meet again, even if they were sorted in different chunks on disk.
func TestRepeatedPathOnDisk(t *testing.T) {
	t.Parallel()
	produce := func(_ context.Context, add func(record) error) error {
		records := []record{measure{bytes: "1"}.toRecord("a", listedMeasure), measure{bytes: "2"}.toRecord("a", catalogued)}
		for i := range sortedRecords {
			records = append(records, useRecord(possible, fmt.Sprint(i)))
		}
		records = append(records, measure{bytes: "2"}.toRecord("a", listedMeasure))

		for _, r := range records {
			if err := add(r); err != nil {
				return err
			}
		}
		return nil
	}

	c := &check{}
	require.NoError(t, comparePaths(t.Context(), produce, func(e *entry) error {
		c.reportDifference(e)
		return nil
	}))
	require.EqualValues(t, 1, c.summary.Differing)
}
