package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// fakeGo tells its own name as GOROOT, or the toolchain that it is asked to download.
const fakeGo = `#!/bin/sh
case "$2:$GOTOOLCHAIN" in
  GOTOOLCHAIN:*) echo "$GOTOOLCHAIN" ;;
  *:go1.*) printf '/downloaded\n%s\n' "$GOTOOLCHAIN" ;;
  *) printf '%s\n%s\n' "${GOROOT:-/${0##*/}}" VERSION ;;
esac
`

func TestReleaseGetsItsOwnGo(t *testing.T) {
	const ofGo126, ofGo127 = "a02e988d", "c81cbcb5"
	current, installed := Toolchain{"/go", "go1.27.9"}, Toolchain{"/go1.26.3", "go1.26.3"}

	for name, c := range map[string]struct {
		commit, mode string
		isInstalled  bool
		want         Toolchain
	}{
		"another patch":  {commit: ofGo127, mode: "auto", want: current},
		"on the path":    {commit: ofGo126, mode: "auto", isInstalled: true, want: installed},
		"a longer hash":  {commit: ofGo126 + "0", mode: "local", isInstalled: true, want: installed},
		"downloaded":     {commit: ofGo126, mode: "auto", want: Toolchain{"/downloaded", go126}},
		"not available":  {commit: ofGo126, mode: "local", want: current},
		"another commit": {commit: "HEAD", mode: "auto", isInstalled: true, want: current},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			install := func(tools Toolchain) {
				script := strings.Replace(fakeGo, "VERSION", tools.version, 1)
				require.NoError(t, os.WriteFile(filepath.Join(dir, tools.root), []byte(script), 0o700))
			}
			install(current)
			if c.isInstalled {
				install(installed)
			}
			require.NoError(t, os.Symlink("/usr/bin/env", filepath.Join(dir, "env")))
			t.Setenv("PATH", dir)
			t.Setenv("GOROOT", "/inherited")
			t.Setenv("GOTOOLCHAIN", c.mode)

			found, err := FindToolchain(t.Context(), c.commit)
			require.NoError(t, err)
			require.Equal(t, c.want, found)
		})
	}
}
