package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// runShell runs a script in a folder, without the user's settings for git, and returns its output.
func runShell(t *testing.T, folder, script string) string {
	t.Helper()
	command := exec.Command("bash", "-ec", script)
	command.Dir = folder
	command.Env = []string{
		"PATH=" + os.Getenv("PATH"), "EMAIL=test@example.org", "GIT_AUTHOR_NAME=test", "GIT_COMMITTER_NAME=test", "GIT_CONFIG_NOSYSTEM=1",
	}

	output, err := command.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return strings.TrimSpace(string(output))
}

// newRepository returns a repository and its only commit. Its files a.go, b.go and sub/c.go have ten lines each, such as a1.
func newRepository(t *testing.T) (folder, commit string) {
	t.Helper()
	folder = t.TempDir()
	commit = runShell(t, folder, `
		{ git init && mkdir sub; } >/dev/null 2>&1
		printf 'a%s\n' {1..10} >a.go; printf 'b%s\n' {1..10} >b.go; printf 'c%s\n' {1..10} >sub/c.go
		git add . && git commit -qm first && git rev-parse HEAD`)

	return folder, commit
}

func TestNewLines(t *testing.T) {
	const edit = `edit() { sed "$1" "$2" >edited; mv edited "$2"; }; `
	const settings = `git config diff.noprefix true; git config color.ui always; git config diff.external false
		git config diff.renames false; git config diff.renameLimit 1; git config diff.interHunkContext 9; echo '* -diff' >.gitattributes; `

	for name, test := range map[string]struct {
		script, module string
		want           lineNumbers
	}{
		"unchanged":        {script: `true`},
		"uncommitted":      {script: `edit 's/a[23]/x/' a.go`, want: lineNumbers{"a.go": {2, 3}}},
		"staged":           {script: `edit s/a2/x/ a.go; git add .`, want: lineNumbers{"a.go": {2}}},
		"committed":        {script: `edit s/a2/x/ a.go; git commit -qam second`, want: lineNumbers{"a.go": {2}}},
		"untracked":        {script: `echo x >new.go`, want: lineNumbers{"new.go": {1}}},
		"unusual names":    {script: `echo x | tee 'a b.go' é.go`, want: lineNumbers{"a b.go": {1}, "é.go": {1}}},
		"deleted":          {script: `edit 2d a.go; rm b.go`},
		"indented":         {script: `edit 's/^/  /' a.go`},
		"moved":            {script: `git mv a.go sub; git commit -qm second; mv b.go d.go`},
		"moved and edited": {script: `mv a.go d.go; edit s/a2/x/ d.go`, want: lineNumbers{"d.go": {2}}},
		"repeated text":    {script: `echo a1 >>a.go; echo a1 >>b.go`, want: lineNumbers{"a.go": {11}, "b.go": {11}}},
		"text of a patch":  {script: `edit 's,a2,++ b/b.go,; s/a5/x/' a.go`, want: lineNumbers{"a.go": {2, 5}}},
		"inner module":     {script: `echo x | tee -a a.go sub/c.go`, module: "sub", want: lineNumbers{"c.go": {11}}},
		"worktree":         {script: `git worktree add tree; echo x >>tree/a.go`, module: "tree", want: lineNumbers{"a.go": {11}}},
		"user's settings": {
			script: settings + `mv a.go d.go; mv b.go e.go; edit 's/a[24]/x/' d.go; edit s/b3/x/ e.go`,
			want:   lineNumbers{"d.go": {2, 4}, "e.go": {3}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("GIT_DIFF_OPTS", "--unified=3")
			folder, commit := newRepository(t)
			runShell(t, folder, edit+test.script)
			status := runShell(t, folder, "git status --short")

			got, err := newLines(filepath.Join(folder, test.module), commit)
			require.NoError(t, err)
			assert.Equal(t, fmt.Sprint(test.want), fmt.Sprint(got))
			assert.Equal(t, status, runShell(t, folder, "git status --short"))
		})
	}
}

func TestReport(t *testing.T) {
	// Go's cache may hold the results of another clone.
	const condition = `{"p": {"conditions": [{"category": "a.go", "posn": "/other/a.go:3:2", "end": "/other/a.go:5:9", "message": "mixed"}]}}`
	const other = `{"p": {"errcheck": [{"posn": "/other/a.go:3:2", "message": "unchecked"}]}}`

	for name, test := range map[string]struct {
		script, module, results, output string
		passes                          bool
	}{
		"old condition":       {script: `sed 's/a[26]/x/' a.go >x; mv x a.go`, results: condition + "{}", output: `^$`, passes: true},
		"new first line":      {script: `sed s/a3/x/ a.go >x; mv x a.go`, results: condition + "{}", output: `^a.go:3:2: mixed\n$`},
		"new last line":       {script: `sed s/a5/x/ a.go >x; mv x a.go`, results: condition, output: `^a.go:3:2: mixed\n$`},
		"other linter":        {results: condition + other, output: `^/other/a.go:3:2: unchecked\n$`},
		"failed linter":       {results: `{"p": {"revive": {"error": "broken"}}}`, output: `^p: revive: .*broken.*\n$`},
		"no repository":       {script: `rm -rf .git`, results: condition, output: `^SKIP .*\n$`, passes: true},
		"no history, finding": {script: `rm -rf .git`, results: other, output: `^SKIP .*\n.*unchecked\n$`},
		"shallow clone": {
			script: `git commit -qm second --allow-empty; git clone --depth 1 "file://$PWD" shallow`,
			module: "shallow", results: condition, output: `^SKIP .*\n$`, passes: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			folder, commit := newRepository(t)
			runShell(t, folder, test.script)

			var output strings.Builder
			passed, err := report(&output, strings.NewReader(test.results), filepath.Join(folder, test.module), commit)
			require.NoError(t, err)
			assert.Equal(t, test.passes, passed)
			assert.Regexp(t, test.output, output.String())
		})
	}
}
