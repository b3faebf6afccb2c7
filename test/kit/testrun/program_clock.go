package testrun

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// shiftVariable holds the duration that the program of ProgramWithClock adds to the wall clock.
const shiftVariable = "TEST_CLOCK_SHIFT"

// ProgramWithClock is Program with one change: dapple serve shifts its clock as ClockAhead says. The released program
// has no such setting, so the change is made in an overlay.
func ProgramWithClock(dir string) (string, error) {
	const start = "\tn, err := node.Start(ctx, c.Config)\n"
	const shift = `	shift, err := time.ParseDuration(os.Getenv("` + shiftVariable + `"))
	if err != nil {
		return err
	}
	c.Now = func() time.Time { return time.Now().Add(shift) }
`
	original := InRepository("cmd/dapple/program/serve.go")
	source, err := os.ReadFile(original)
	if err != nil {
		return "", err
	}
	before, after, found := strings.Cut(string(source), start)
	if !found {
		return "", fmt.Errorf("%s lacks the line %q", original, start)
	}
	changed, overlay := filepath.Join(dir, "serve.go"), filepath.Join(dir, "overlay.json")
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{original: changed}})
	if err != nil {
		return "", err
	}
	for name, content := range map[string][]byte{changed: []byte(before + shift + start + after), overlay: replace} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			return "", err
		}
	}
	return Program(dir, "-overlay", overlay)
}

// ClockAhead returns the environment variable that sets the clock of that program ahead, or back if negative.
func ClockAhead(by time.Duration) string { return shiftVariable + "=" + by.String() }
