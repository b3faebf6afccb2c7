package testrun

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
)

// Program builds the program under test into a folder and returns its path.
// go run keeps what it has linked, so the packages of a test run share one build.
func Program(dir string, buildFlags ...string) (string, error) {
	copyTo := `sh -c 'cp "$1" "$0"' '` + dir + `'`
	args := slices.Concat([]string{"run"}, buildFlags, []string{"-exec", copyTo, InRepository("cmd/dapple")})
	out, err := exec.Command("go", args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("go run: %w: %s", err, out)
	}
	return filepath.Join(dir, "dapple"), nil
}
