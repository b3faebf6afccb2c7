package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// formerModule is the module path of the first release. It was never published at that path, so
// programs name their copy of the source in a replace directive.
const formerModule = "dapple"

// Go programs that were written with package client of a release build with today's, and work.
func TestGoProgramsOfReleases(t *testing.T) {
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	t.Parallel()
	program, err := today()
	require.NoError(t, err)
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	manifest, err := os.ReadFile(filepath.Join(root, "go.mod"))
	require.NoError(t, err)
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	require.NoError(t, err)
	module, rest, _ := strings.Cut(strings.TrimPrefix(string(manifest), "module "), "\n")
	for _, release := range Releases() {
		source, err := os.ReadFile(filepath.Join("testdata", release, "program.go.txt"))
		if os.IsNotExist(err) { // only some releases have a program
			continue
		}
		require.NoError(t, err)

		t.Run(release, func(t *testing.T) {
			t.Parallel()
			imported := module
			if strings.Contains(string(source), `"`+formerModule+`/client"`) {
				imported = formerModule
			}
			dir := t.TempDir()
			for name, content := range map[string]string{
				"main.go": string(source), "go.sum": string(sums),
				"go.mod": "module program\n" + rest + "\nrequire " + imported + " v0.0.0\nreplace " + imported + " => " + root + "\n",
			} {
				require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
			}
			cmd := exec.CommandContext(t.Context(), "go", "build", "-mod=mod", "-o", "program", ".")
			cmd.Dir = dir
			_, err = output(cmd)
			require.NoError(t, err)

			c, err := Start(t.Context(), program, dir, 1)
			require.NoError(t, err)
			c.nodes.CloseAfter(t)
			_, err = output(exec.CommandContext(t.Context(), filepath.Join(dir, "program"), c.URLs[0], rootUser, rootPassword))
			require.NoError(t, err)
		})
	}
}
