//go:build unix

package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// fakeDocker has one container, in the state $STATE. Like Compose v2, it lists an exited one only with --all.
const fakeDocker = `#!/bin/sh
case "$*" in
  compose*" ps "*--all*) echo c1 ;;
  compose*" ps "*) [ "$STATE" = exited ] || echo c1 ;;
  inspect*) echo "$STATE" ;;
esac
`

func TestComposeUpFailsIfANodeHasExited(t *testing.T) {
	script, err := os.ReadFile(testrun.InRepository("scripts/compose"))
	require.NoError(t, err)
	root := t.TempDir()
	for name, content := range map[string]string{
		"scripts/compose": string(script), "scripts/go-env": "", "deploy/container/assemble": "#!/bin/sh\n", "Dockerfile": "", "bin/docker": fakeDocker,
		".certs/ca.pem": "x", ".certs/node1/node-key.pem": "x", ".certs/node2/node-key.pem": "x", ".certs/node3/node-key.pem": "x",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(content), 0o700))
	}

	for state, code := range map[string]int{"healthy": 0, "exited": 1} {
		up := exec.CommandContext(t.Context(), "bash", filepath.Join(root, "scripts/compose"), "up")
		up.Env = []string{"PATH=" + filepath.Join(root, "bin") + ":" + os.Getenv("PATH"), "STATE=" + state}
		out, _ := up.CombinedOutput()
		require.Equal(t, code, up.ProcessState.ExitCode(), "%s: %s", state, out)
	}
}
