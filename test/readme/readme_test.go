// Package readme runs the console sessions of the README and of pages below docs, and compares what
// they print.
package readme

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
)

// line is one command of a console session and what the page says it prints. "..." in it stands for
// any text.
type line struct{ command, want string }

// sessions returns the commands of all console sessions of a page.
func sessions(t *testing.T, page string) []line {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("../..", page))
	require.NoError(t, err)
	var lines []line
	inside := false
	for text := range strings.Lines(string(b)) {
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
	require.NotEmpty(t, lines, "the sessions of %s", page)
	return lines
}

// play runs commands in one shell, as a reader would, and returns what each prints. The first node
// of the cluster stands for port 8080, and so on.
func play(t *testing.T, folder string, urls []string, lines []line) []string {
	t.Helper()
	const separator = "-- end of command --"
	var script strings.Builder
	for _, l := range lines {
		fmt.Fprintf(&script, "%s\necho '%s'\n", l.command, separator)
	}
	text := script.String()
	for i, url := range urls {
		text = strings.ReplaceAll(text, fmt.Sprintf("http://127.0.0.1:%d", 8080+i), url)
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-c", text)
	cmd.Dir, cmd.Env = folder, environ.Dapple("XDG_CONFIG_HOME="+t.TempDir())
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	printed := string(out)
	for i, url := range urls {
		printed = strings.ReplaceAll(printed, url, fmt.Sprintf("http://127.0.0.1:%d", 8080+i))
	}
	answers := strings.Split(printed, separator+"\n")
	require.Len(t, answers, len(lines)+1, printed)
	return answers[:len(lines)]
}

// wide is a gap between columns, whose width depends on what "..." stands for.
var wide = regexp.MustCompile(`  +`)

// requirePrinted compares what a command printed with the page.
func requirePrinted(t *testing.T, l line, printed string) {
	t.Helper()
	want := strings.ReplaceAll(regexp.QuoteMeta(l.want), `\.\.\.`, `.*`)
	want = wide.ReplaceAllString(want, `  +`)
	if !regexp.MustCompile(`\A` + want + `\z`).MatchString(printed) {
		require.Equal(t, l.want, printed, "$ %s", l.command)
	}
}

// TestConsoleSessions plays the README and docs/recipes.md on the example of dapple dev, docs/cli.md and docs/api.md on clusters of their own,
// and then the pages that continue the tour of docs/api.md.
func TestConsoleSessions(t *testing.T) {
	for _, tool := range []string{"bash", "curl", "grep", "sed", "tr"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not here", tool)
		}
	}
	folder := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(folder, "bin"), 0o755))
	program, err := testrun.Program(filepath.Join(folder, "bin"))
	require.NoError(t, err)
	check := func(t *testing.T, urls []string, lines []line) {
		for i, printed := range play(t, folder, urls, lines) {
			requirePrinted(t, lines[i], printed)
		}
	}
	binary := []line{{command: `export PATH="$PWD/bin:$PATH" DAPPLE_PASSWORD=secret`}}
	for _, page := range []string{"README.md", "docs/recipes.md"} {
		t.Run(page, func(t *testing.T) {
			check(t, startExample(t, program), append(binary, sessions(t, page)...))
		})
	}
	t.Run("docs/cli.md", func(t *testing.T) {
		check(t, testcluster.Start(t, 3).URLs(), append(binary, sessions(t, "docs/cli.md")...))
	})
	urls := testcluster.Start(t, 3).URLs()
	login := sessions(t, "docs/api.md")[:3]
	require.Contains(t, login[2].command, "api()", "docs/api.md logs in with its first three commands")
	for _, page := range []string{"docs/api.md", "docs/changes.md", "docs/configuration.md", "docs/storage-and-dumps.md"} {
		t.Run(page, func(t *testing.T) {
			lines := sessions(t, page)
			if page != "docs/api.md" {
				lines = append(login[:len(login):len(login)], lines...)
			}
			check(t, urls, lines)
		})
	}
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
	require.Len(t, urls, 3, "dapple dev --demo")
	return urls
}
