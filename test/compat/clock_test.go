package compat

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// buildWithShiftedClock builds today's program with a clock that clockAt sets.
func buildWithShiftedClock(t *testing.T) string {
	t.Helper()
	program, err := testrun.ProgramWithClock(t.TempDir())
	require.NoError(t, err)
	return program
}

// clockAt returns the environment variable that sets the clock of that program to a time.
func clockAt(now time.Time) string { return testrun.ClockAhead(time.Until(now)) }
