package readme

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// confine returns the commands with --confined for each application that they add.
func confine(lines []line) (confined []line) {
	for _, l := range lines {
		if !strings.Contains(l.command, "--confined") {
			l.command = strings.ReplaceAll(l.command, "account add-application", "account add-application --confined")
		}
		confined = append(confined, l)
	}
	return confined
}

func TestGuidesWithConfinedAccounts(t *testing.T) {
	testrun.Slow(t)
	if *heldLevel {
		t.Skip("confined accounts need the newest feature level")
	}
	program := sharedProgram(t)
	check := func(t *testing.T, lines []line) {
		for i, printed := range play(t, program, testcluster.Start(t, 3).URLs(), confine(lines)) {
			checkPrinted(t, lines[i], printed)
		}
	}
	t.Run(applicationGuide, func(t *testing.T) {
		if _, err := exec.LookPath("python3"); err != nil {
			t.Skip("python3 is not here")
		}
		library, err := filepath.Abs("../../python")
		require.NoError(t, err)
		run := "unset DAPPLE_USER DAPPLE_PASSWORD; DAPPLE_URL=http://127.0.0.1:8080 PYTHONPATH='" + library + "' python3 -B <<'END'\n" + guideBlock(t, "python") + "END"
		check(t, append(sessions(t, applicationGuide), line{run, guideBlock(t, "text")}))
	})
	for page, before := range map[string][]line{
		"docs/use/teams.md":             nil,
		"docs/use/application-tasks.md": nil,
		"docs/use/changing-files.md":    upTo(t, "api()", sessions(t, apiGuide)),
	} {
		t.Run(page, func(t *testing.T) { check(t, append(before, sessions(t, page)...)) })
	}
}
