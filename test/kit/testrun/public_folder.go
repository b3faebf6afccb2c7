package testrun

import (
	"os"
	"testing"
)

// PublicFolder returns a temporary folder that every user can reach and list. It lies in /tmp, because TMPDIR may be
// private.
func PublicFolder(t testing.TB) string {
	t.Helper()
	folder, err := os.MkdirTemp("/tmp", "dapple-public-") //nolint:usetesting // only the test's user can enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(folder) })

	if err := os.Chmod(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	return folder
}
