package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLargePostgresHasTheSameFiles(t *testing.T) {
	s, err := postgres()
	if err != nil {
		t.Skip(err)
	}
	if testing.Short() {
		t.Skip("it starts real processes")
	}
	require.NoError(t, (&comparison{}).inFolder(func(folder string) error {
		n, err := s.start(t.Context(), folder)
		defer n.stop()
		require.NoError(t, err)
		w := workload{name: lookupLarge, clients: 2, files: 2000, meter: &meter{used: n.processorTime}}
		result, err := s.measure(t.Context(), n, w, time.Second)
		require.NoError(t, err)
		require.Positive(t, result.Requests)
		return nil
	}))
}
