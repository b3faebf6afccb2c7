package program

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// openTerminal returns a terminal, and what reads the lines on its screen.
func openTerminal(t *testing.T) (terminal *os.File, screen *bufio.Reader) {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	require.NoError(t, err)
	t.Cleanup(func() { _ = master.Close() })
	require.NoError(t, master.SetReadDeadline(time.Now().Add(2*time.Minute)))
	raw, err := master.SyscallConn()
	require.NoError(t, err)
	var number int
	require.NoError(t, raw.Control(func(fd uintptr) {
		if err = unix.IoctlSetPointerInt(int(fd), unix.TIOCSPTLCK, 0); err == nil {
			number, err = unix.IoctlGetInt(int(fd), unix.TIOCGPTN)
		}
	}))
	require.NoError(t, err)
	terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { _ = terminal.Close() })
	return terminal, bufio.NewReader(master)
}

// On a terminal, a command says what it has done, and that it has found nothing. Scripts see neither.
func TestTerminalSaysWhatWasDone(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	terminal, screen := openTerminal(t)
	for _, step := range []struct{ words, says string }{
		{"rse add DISK", "added the RSE DISK; to tell clients how to reach it: dapple rse protocol DISK ADDRESS"},
		{"scope add s", "added the scope s of root"},
		{"replica add DISK s:f 1GB", "registered s:f at DISK"},
		{"did add s:d s:f", "added the dataset s:d"},
		{"did list s:nothing", "nothing found"},
		{"rule list --state stuck", "no rules match"},
		{"cluster setting", "all settings that you can see have their default values"},
		{"cluster setting lost-grace=48h", "lost-grace is 48h"},
		{"account add jdoe", "added the account jdoe; to let someone log in to it: dapple account identity jdoe USER"},
		{"rule list --owner jdo", "dapple: there is no account jdo; did you mean jdoe?"},
		{"account limit jdoe DISK 5 TB", "jdoe may use 5 TB at DISK"},
		{"did delete s:d", "not deleted: 1 file (1.0 GB), with an original or a permanent replica: s:f; to delete such a file, run dapple did delete FILE\r\n" +
			"deleted s:d; dapple did restore brings datasets and containers back"},
	} {
		require.Zero(t, run(t.Context(), strings.Fields(step.words), terminal, terminal), step.words)
		for expected := range strings.Lines(step.says + "\r\n") {
			line, err := screen.ReadString('\n')
			require.NoError(t, err, step.words)
			require.Equal(t, expected, line)
		}
	}
	code, out, problem := u.run("did restore s:d")
	require.Zero(t, code)
	require.Empty(t, out+problem)
}

func TestTerminalShowsTheLimitsOfAnRSE(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add DISK")
	u.prints("rse limit DISK MinFreeSpace=1TB MaxSpaceAvailable=9TB")
	require.NotContains(t, u.prints("rse show DISK"), "limit", "scripts parse this output")
	terminal, screen := openTerminal(t)
	require.Zero(t, run(t.Context(), []string{"rse", "show", "DISK"}, terminal, terminal))
	_, err := terminal.WriteString("\x00")
	require.NoError(t, err)
	shown, err := screen.ReadString(0)
	require.NoError(t, err)
	require.Regexp(t, `limit: +MaxSpaceAvailable=9.0 TB\s+limit: +MinFreeSpace=1.0 TB`, shown)
}

func TestTerminalShowsWhetherADatasetIsComplete(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for _, words := range []string{"rse add DISK", "scope add s", "replica add DISK s:f 1", "did add s:d s:f"} {
		u.prints(words)
	}
	terminal, screen := openTerminal(t)
	require.Zero(t, run(t.Context(), []string{"did", "show", "s:d"}, terminal, terminal))
	_, err := terminal.WriteString("\x00")
	require.NoError(t, err)
	shown, err := screen.ReadString(0)
	require.NoError(t, err)
	require.Regexp(t, `complete: +yes`, shown)
}

// The test does not answer, so a command that asks sets no lifetime.
func TestTerminalAsksBeforeALifetime(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("import --create " + writeFile(t, "did,size,rse\ns:f,1,DISK\ns:g,1,DISK\n"))
	for file, words := range map[string]string{"s:f": "did meta s:f lifetime=2d", "s:g": "import --meta lifetime " + writeFile(t, "did,lifetime\ns:g,2d\n")} {
		terminal, screen := openTerminal(t)
		ctx, interrupt := context.WithCancel(t.Context())
		code := make(chan int)
		go func() { code <- run(ctx, strings.Fields(words), io.Discard, terminal) }()
		for line := ""; !strings.Contains(line, file+" expires in 2d"); {
			var err error
			line, err = screen.ReadString('\n')
			require.NoError(t, err, words)
		}
		_, err := screen.Peek(1) // the question, or the error if the test has no controlling terminal
		require.NoError(t, err)
		interrupt()
		require.NotZero(t, <-code, words)
		require.NotContains(t, u.prints("did meta "+file), "expired_at")
		require.Zero(t, run(t.Context(), strings.Fields(words+" --yes"), io.Discard, terminal), words)
		require.Contains(t, u.prints("did meta "+file), "expired_at")
	}
}
