package growth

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

var mutants = flag.Bool("mutants", false, "put the faults of testdata/mutants back, and check that the tests find them")

var (
	patchedFile = regexp.MustCompile(`(?m)^\+\+\+ b/(\S+)`)
	runLine     = regexp.MustCompile(`(?m)^run: (.+)`)
	findsLine   = regexp.MustCompile(`(?m)^finds: (.+)`)
)

// TestMutants builds the tests once with all patches, which concern different code. A patch names the tests to run, and the
// reports that they must make: any other failure proves nothing. The files of the project stay as they are.
func TestMutants(t *testing.T) {
	if !*mutants {
		t.Skip("only with -mutants: it compiles a node")
	}
	patches, err := filepath.Glob("testdata/mutants/*.patch")
	require.NoError(t, err)
	require.NotEmpty(t, patches)
	program := buildMutant(t, patches)
	for _, patch := range patches {
		t.Run(strings.TrimSuffix(filepath.Base(patch), ".patch"), func(t *testing.T) {
			text, err := os.ReadFile(patch)
			require.NoError(t, err)
			require.Regexp(t, findsLine, string(text))
			out, _ := exec.CommandContext(t.Context(), program, "-long", "-test.run", string(runLine.FindSubmatch(text)[1])).CombinedOutput()
			for _, finds := range findsLine.FindAllSubmatch(text, -1) {
				found := regexp.MustCompile("GROWTH " + regexp.QuoteMeta(string(finds[1])) + ".*").Find(out)
				require.NotNil(t, found, "no report of %q in:\n%s", finds[1], out)
				t.Logf("%s", found)
			}
		})
	}
}

func buildMutant(t *testing.T, patches []string) (program string) {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	dir, replace := t.TempDir(), map[string]string{}
	for _, patch := range patches {
		text, err := os.ReadFile(patch)
		require.NoError(t, err)
		for _, match := range patchedFile.FindAllStringSubmatch(string(text), -1) {
			original, copied := filepath.Join(root, match[1]), filepath.Join(dir, match[1])
			require.Empty(t, replace[original], "two patches change one file")
			source, err := os.ReadFile(original)
			require.NoError(t, err)
			require.NoError(t, os.MkdirAll(filepath.Dir(copied), 0o700))
			require.NoError(t, os.WriteFile(copied, source, 0o600))
			replace[original] = copied
		}
		apply := exec.CommandContext(t.Context(), "patch", "-p1", "-s", "-d", dir)
		apply.Stdin = strings.NewReader(string(text))
		out, err := apply.CombinedOutput()
		require.NoError(t, err, "the code has changed: make %s again: %s", patch, out)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600))
	program = filepath.Join(dir, "growth.test")
	out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-overlay", filepath.Join(dir, "overlay.json"), "-o", program, ".").CombinedOutput()
	require.NoError(t, err, string(out))
	return program
}
