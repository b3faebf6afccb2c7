package world

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var mutantsFlag = flag.Bool("mutants", false, "plant the bugs of testdata/mutants, and look whether the checks catch them")

// mutantRuns is how many runs a mutant may survive.
const mutantRuns = 32

// TestMutants builds the nodes with one planted bug after the other. Each must be caught by one of the checks
// that its patch names: any other failure proves nothing.
func TestMutants(t *testing.T) {
	if !*mutantsFlag {
		t.Skip("with -mutants alone: it compiles the nodes once for each mutant")
	}
	patches, err := filepath.Glob("testdata/mutants/*.patch")
	require.NoError(t, err)
	require.NotEmpty(t, patches)
	for _, patch := range patches {
		name := strings.TrimSuffix(filepath.Base(patch), ".patch")
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(patch)
			require.NoError(t, err)
			checks := namedChecks.FindSubmatch(text)
			require.NotNil(t, checks, "the patch has no line that begins with 'checks: '")
			caught := regexp.MustCompile("(?m)^(" + strings.ReplaceAll(string(checks[1]), ", ", "|") + "): .*")
			program := buildMutant(t, patch, string(text))
			for seed := range uint64(mutantRuns) {
				out, err := live(t, program, seed+1)
				if found := caught.FindString(out); found != "" {
					t.Logf("caught at seed %d of at most %d: %.300s", seed+1, mutantRuns, found)
					return
				}
				if err != nil {
					t.Logf("seed %d fails otherwise: %.300s", seed+1, out)
				}
			}
			t.Errorf("%d runs have not caught it", mutantRuns)
		})
	}
}

var (
	patched     = regexp.MustCompile(`(?m)^\+\+\+ b/(\S+)`)
	namedChecks = regexp.MustCompile(`(?m)^checks: (.+)`)
)

// buildMutant builds the tests of this package with a patch. The files of the project stay as they are.
func buildMutant(t *testing.T, patch, text string) (program string) {
	t.Helper()
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	dir := t.TempDir()
	replace := map[string]string{}
	for _, match := range patched.FindAllStringSubmatch(text, -1) {
		original, copied := filepath.Join(root, match[1]), filepath.Join(dir, match[1])
		source, err := os.ReadFile(original)
		require.NoError(t, err)
		require.NoError(t, os.MkdirAll(filepath.Dir(copied), 0o700))
		require.NoError(t, os.WriteFile(copied, source, 0o600))
		replace[original] = copied
	}
	patch, err = filepath.Abs(patch)
	require.NoError(t, err)
	out, err := exec.CommandContext(t.Context(), "patch", "-p1", "-s", "-d", dir, "-i", patch).CombinedOutput()
	require.NoError(t, err, "the code has changed: make a new patch: %s", out)
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600))
	program = filepath.Join(dir, "world.test")
	out, err = exec.CommandContext(t.Context(), "go", "test", "-c", "-overlay", filepath.Join(dir, "overlay.json"), "-o", program, ".").CombinedOutput()
	require.NoError(t, err, string(out))
	return program
}
