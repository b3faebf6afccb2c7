package copycmd

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// hang makes each opening of a file wait, as on a disk that does not answer.
func hang(t *testing.T, name string) {
	t.Helper()
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	require.NoError(t, err)
	t.Cleanup(func() { _ = file.Close() })
	if _, _, errno := syscall.Syscall(syscall.SYS_FCNTL, file.Fd(), syscall.F_SETLEASE, syscall.F_WRLCK); errno != 0 {
		t.Skipf("no lease on %s: %v", name, errno)
	}
}

// The lease comes before t.Parallel: a process that another test starts would hold the file open for a moment.
func TestGetNamesATargetThatDoesNotAnswer(t *testing.T) {
	testrun.Slow(t)
	all := tree{"file": "content"}
	target := all.write(t, t.TempDir())
	hang(t, target+"/file")
	l := newLab(t)
	l.stock("WEB", l.addDAV("WEB").disk, "lab", all)
	require.Contains(t, l.dapple(cli.ExitFailure, "get", "lab:all", target, "--stall", "200ms"), "the disk of "+target+" does not answer")
}
