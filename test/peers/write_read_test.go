package main

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPairsGoToNeighbours(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		urls, seen := []string{"a", "b", "c"}, map[string]bool{}
		result, err := workload{}.runPairs(urls, time.Second, func(writer, reader string, _ int) error {
			seen[writer+reader] = true
			time.Sleep(4 * time.Millisecond)
			return nil
		})
		require.NoError(t, err)
		require.Equal(t, map[string]bool{"ab": true, "bc": true, "ca": true}, seen)
		require.EqualValues(t, 250, result.Requests)
		require.InDelta(t, 4, result.Mean, 0.001)

		missed := errors.New("missed")
		_, err = workload{}.runPairs(urls, time.Second, func(string, string, int) error { return missed })
		require.ErrorIs(t, err, missed)
	})
}
