package main

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// requireSoaked soaks a cluster in two slices. A third one is told of a dataset that was never written, and must miss it.
func requireSoaked(t *testing.T, c common) {
	t.Helper()
	soak := &soakCmd{common: c, Duration: 8 * time.Second, Seed: 1, Files: 3 * datasetFiles, Pace: time.Second, Every: time.Second}
	require.NoError(t, soak.Run(t.Context()))
	soak.Seed, soak.Duration = 2, time.Second
	require.NoError(t, soak.Run(t.Context()))
	var soaked soakReport
	report(t, c, &soaked)
	require.Equal(t, []uint64{1, 2}, soaked.Seeds)
	require.Positive(t, soaked.Oldest)
	require.Positive(t, soaked.Moved)
	require.GreaterOrEqual(t, len(soaked.Rounds), 2)

	soaked.Next++
	require.NoError(t, writeReport(filepath.Join(c.Dir, "progress.json"), soaked))
	require.ErrorContains(t, soak.Run(t.Context()), datasetName(soaked.Next-1))
	require.ErrorContains(t, soak.Run(t.Context()), "take another folder")
}

// Growth counts from the second part on, and slowness from the first. Neither counts in a short soak.
func TestSoakMustStayLevel(t *testing.T) {
	for want, change := range map[string]func(hour int, r *soakRound){
		"": func(hour int, r *soakRound) { r.Memory = min(int64(hour+1), 2) << 20 },
		"memory, MiB: 8.00 in the last part, 2.00 in part 2":           func(hour int, r *soakRound) { r.Memory = int64(hour+1) << 20 },
		"most disk, MiB: 8.00 in the last part, 2.00 in part 2":        func(hour int, r *soakRound) { r.Disk = int64(hour+1) << 20 },
		"single write, p50, ms: 11.4 in the last part, 10.0 in part 1": func(hour int, r *soakRound) { r.Writes.P50 = 10 + 0.2*float64(hour) },
	} {
		long, short := soakReport{Rounds: make([]soakRound, 80)}, soakReport{Rounds: make([]soakRound, 80)}
		for i := range long.Rounds {
			change(i/10, &long.Rounds[i])
			short.Rounds[i] = long.Rounds[i]
			long.Rounds[i].Seconds, short.Rounds[i].Seconds = 360, 30
		}
		require.NoError(t, short.checkLevel())
		if want == "" {
			require.NoError(t, long.checkLevel())
		} else {
			require.EqualError(t, long.checkLevel(), want)
		}
	}
}
