package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
)

// shiftVariable holds the duration that the program of buildWithShiftedClock adds to the wall clock.
const shiftVariable = "COMPAT_CLOCK_SHIFT"

// buildWithShiftedClock builds today's program with one change: dapple serve sets node.Config.Now from shiftVariable.
// The released program has no such setting, so the change is made in an overlay.
func buildWithShiftedClock(t *testing.T) string {
	t.Helper()
	const start = "\tn, err := node.Start(ctx, c.Config)\n"
	const shift = `	shift, err := time.ParseDuration(os.Getenv("` + shiftVariable + `"))
	if err != nil {
		return err
	}
	c.Now = func() time.Time { return time.Now().Add(shift) }
`
	original, err := filepath.Abs("../../cmd/dapple/serve.go")
	require.NoError(t, err)
	source, err := os.ReadFile(original)
	require.NoError(t, err)
	require.Contains(t, string(source), start)

	dir := t.TempDir()
	changed, overlay := filepath.Join(dir, "serve.go"), filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(changed, []byte(strings.Replace(string(source), start, shift+start, 1)), 0o600))
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{original: changed}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(overlay, replace, 0o600))
	program, err := testrun.Program(dir, "-overlay", overlay)
	require.NoError(t, err)
	return program
}

// clockAt returns the environment variable that sets the clock of that program to a time.
func clockAt(now time.Time) string {
	return shiftVariable + "=" + time.Until(now).String()
}
