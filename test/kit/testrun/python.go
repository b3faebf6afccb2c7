package testrun

import (
	"os/exec"
	"testing"
)

// Python returns an interpreter that has the dependency of the Python client, or skips the test.
func Python(t testing.TB) string {
	t.Helper()
	for _, program := range []string{"/usr/bin/python3", "python3"} {
		if exec.Command(program, "-c", "import urllib3").Run() == nil {
			return program
		}
	}
	t.Skip("python3 with urllib3 is not here")
	return ""
}
