package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLargePostgresHasTheSameFiles(t *testing.T) {
	withPostgres(t, bareTable(), workload{single: true}, func(n *nodes) {
		programs, err := findPostgres()
		require.NoError(t, err)

		w := workload{name: lookupLarge, clients: 2, files: 2000, meter: &meter{used: n.processorTime}}
		result, err := programs.measure(t.Context(), n, bareTable(), w, time.Second)
		require.NoError(t, err)
		require.Positive(t, result.Requests)
	})
}
