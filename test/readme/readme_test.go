// Package readme runs the console sessions of the README and of pages below docs, and compares what
// they print.
package readme

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// line is one command of a console session and what the page says it prints. "..." in it stands for
// any text.
type line struct{ command, want string }

// sessions returns the commands of all console sessions of a page.
func sessions(t *testing.T, page string) []line {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("../..", page))
	require.NoError(t, err)
	lines := parseSessions(string(b))
	require.NotEmpty(t, lines, "the sessions of %s", page)
	return lines
}

// parseSessions returns the commands of the console sessions in some Markdown.
func parseSessions(markdown string) (lines []line) {
	inside := false
	for text := range strings.Lines(markdown) {
		text = strings.TrimSuffix(text, "\n")
		switch {
		case strings.HasPrefix(text, "```"):
			inside = text == "```console"
		case inside && strings.HasPrefix(text, "$ "):
			lines = append(lines, line{command: text[2:]})
		case inside:
			lines[len(lines)-1].want += text + "\n"
		}
	}
	return lines
}

// upTo returns the commands up to and including the first one that begins with prefix.
func upTo(t *testing.T, prefix string, lines []line) []line {
	t.Helper()
	last := slices.IndexFunc(lines, func(l line) bool { return strings.HasPrefix(l.command, prefix) })
	require.GreaterOrEqual(t, last, 0, "no command begins with %q", prefix)
	return lines[:last+1]
}

// loopback finds the addresses that a page uses.
var loopback = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// addresses returns the real address for each address in the commands. The first of the URLs stands for
// port 8080, and so on. Any other address belongs to a node that the commands start, and gets a free port.
func addresses(t *testing.T, urls []string, commands string) map[string]string {
	t.Helper()
	actual := map[string]string{}
	for i, url := range urls {
		actual[fmt.Sprintf("127.0.0.1:%d", 8080+i)] = strings.TrimPrefix(url, "http://")
	}
	for _, address := range loopback.FindAllString(commands, -1) {
		if actual[address] == "" {
			port, err := ports.Reserve()
			require.NoError(t, err)
			t.Cleanup(func() { _ = port.Release() })
			actual[address] = port.Address
		}
	}
	return actual
}

// play runs commands in one shell and in an empty folder, as a reader would, and returns what each prints.
func play(t *testing.T, program string, urls []string, lines []line) []string {
	t.Helper()
	const separator = "-- end of command --"
	var script strings.Builder
	// Nodes that the commands start must not outlive the shell.
	script.WriteString("trap 'exec 2>/dev/null; kill -9 $(jobs -p); wait' EXIT\n")
	for _, l := range lines {
		fmt.Fprintf(&script, "%s\necho '%s'\n", l.command, separator)
	}
	actual, documented := addresses(t, urls, script.String()), map[string]string{}
	for from, to := range actual {
		documented[to] = from
	}
	translate := func(text string, to map[string]string) string {
		return loopback.ReplaceAllStringFunc(text, func(address string) string { return cmp.Or(to[address], address) })
	}
	// A page may wait in a loop for a node that never starts.
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", translate(script.String(), actual))
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // lets the trap run
	cmd.WaitDelay = 10 * time.Second
	cmd.Dir = t.TempDir()
	cmd.Env = environ.Dapple(environ.SmallReserve, "XDG_CONFIG_HOME="+t.TempDir(), "XDG_CACHE_HOME="+t.TempDir(), "TMPDIR="+t.TempDir(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"))
	require.NoError(t, os.Symlink(filepath.Dir(program), filepath.Join(cmd.Dir, "bin")))
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	printed := translate(string(out), documented)
	answers := strings.Split(printed, separator+"\n")
	require.Len(t, answers, len(lines)+1, printed)
	return answers[:len(lines)]
}

// wide is a gap between columns, whose width depends on what "..." stands for.
var wide = regexp.MustCompile(`  +`)

// checkPrinted compares what a command printed with the page.
func checkPrinted(t *testing.T, l line, printed string) {
	t.Helper()
	printed, refused := atHeldLevel(t, l, printed)
	if refused {
		return
	}
	want := strings.ReplaceAll(regexp.QuoteMeta(l.want), `\.\.\.`, `.*`)
	want = wide.ReplaceAllString(want, `  +`)
	if !regexp.MustCompile(`\A` + want + `\z`).MatchString(printed) {
		assert.Equal(t, l.want, printed, "$ %s", l.command)
	}
}

// apiGuide is the page that logs in with curl, and whose tour other pages continue.
const apiGuide = "docs/use/api.md"

// quickStart is the page that starts a single server, and logs in.
const quickStart = "docs/start/quick-start.md"

// TestConsoleSessions plays each page on the cluster that the page tells its reader to start.
func TestConsoleSessions(t *testing.T) {
	testrun.Slow(t)
	for _, tool := range []string{"bash", "curl", "grep", "sed", "tr", "md5sum", "sha256sum", "seq", "diff", "paste"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not here", tool)
		}
	}
	program := sharedProgram(t)
	check := func(t *testing.T, urls []string, lines []line) {
		for i, printed := range play(t, program, urls, lines) {
			checkPrinted(t, lines[i], printed)
		}
	}
	t.Run("README.md", func(t *testing.T) {
		check(t, startExample(t, program), sessions(t, "README.md"))
	})
	t.Run("docs/use/accounts.md", func(t *testing.T) {
		login := line{command: "export DAPPLE_URL=http://127.0.0.1:8080 DAPPLE_USER=ddmlab DAPPLE_PASSWORD=secret"}
		check(t, startExample(t, program), append([]line{login}, sessions(t, "docs/use/accounts.md")...))
	})
	for _, page := range []string{quickStart, "docs/start/cluster.md"} {
		t.Run(page, func(t *testing.T) { check(t, nil, sessions(t, page)) })
	}
	t.Run("docs/use/command-line.md and the pages that continue it", func(t *testing.T) {
		general := sessions(t, "docs/use/command-line.md")
		needsData := slices.IndexFunc(general, func(l line) bool { return strings.HasPrefix(l.command, "dapple changes") })
		require.Positive(t, needsData, "the examples from dapple changes on use the data of datasets.md")
		lines := slices.Concat(general[:needsData], sessions(t, "docs/use/storage.md"), sessions(t, "docs/use/datasets.md"),
			general[needsData:], sessions(t, "docs/start/managing-storage.md"), sessions(t, "docs/use/deleting-data.md"),
			sessions(t, "docs/use/subscriptions.md"))
		check(t, testcluster.Start(t, 3).URLs(), lines)
	})
	t.Run("docs/use/changing-files.md", func(t *testing.T) {
		functions := upTo(t, "api()", sessions(t, apiGuide))
		check(t, testcluster.Start(t, 3).URLs(), append(functions, sessions(t, "docs/use/changing-files.md")...))
	})
	t.Run("docs/use/application-tasks.md", func(t *testing.T) {
		check(t, testcluster.Start(t, 3).URLs(), sessions(t, "docs/use/application-tasks.md"))
	})
	t.Run(apiGuide+" and the pages that continue it", func(t *testing.T) {
		lines := append(sessions(t, apiGuide), line{"api -L http://127.0.0.1:8080/accounts/whoami; echo", `{..."account": "tour"...}` + "\n"})
		for _, page := range []string{"docs/use/consistency.md", "docs/use/change-feed.md", "docs/tools/import-and-dump.md"} {
			lines = append(lines, sessions(t, page)...)
		}
		check(t, testcluster.Start(t, 3).URLs(), lines)
	})
}

// startExample runs "dapple dev --demo" until the test ends, and returns the URLs of its nodes.
func startExample(t *testing.T, program string) (urls []string) {
	t.Helper()
	cmd := exec.Command(program, "dev", "--demo", "--http-port", "0")
	cmd.Env = environ.Dapple()
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait()
	})
	lines := bufio.NewScanner(out)
	for lines.Scan() && lines.Text() != "ready" {
		_, url, _ := strings.Cut(lines.Text(), ": ")
		urls = append(urls, url)
	}
	require.NoError(t, lines.Err())
	require.Len(t, urls, 3, "dapple dev --demo")
	return urls
}
