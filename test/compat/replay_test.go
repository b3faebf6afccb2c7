package compat

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func readOutcomes(t *testing.T, script string) []Outcome {
	t.Helper()
	recorded, err := readAll[Outcome](filepath.Join("testdata", Previous, script+".json"))
	require.NoError(t, err)
	require.NotEmpty(t, recorded)
	return recorded
}

// Requests and command lines have the statuses, fields, piped output and exit codes that they had in the previous release.
func TestBehavesAsThePreviousRelease(t *testing.T) {
	needProcesses(t)
	program, err := today()
	require.NoError(t, err)

	for _, script := range scriptNames {
		t.Run(script, func(t *testing.T) {
			t.Parallel()
			p, stop, err := startPlayer(t.Context(), program, t.TempDir())
			require.NoError(t, err)
			defer stop()
			for _, before := range readOutcomes(t, script) {
				p.takeUpgradeSteps(t, before.Step)
				p.repeat(t, before)
			}
		})
	}
}

// upgradeSteps has, by recorded step, what the changelog asks of a program that takes this step.
var upgradeSteps = map[string][]string{}

// upgradedTexts changes the recorded steps as the changelog asks of a program that needs its former outcomes.
var upgradedTexts = strings.NewReplacer()

// takeUpgradeSteps plays the upgrade steps for a recorded step. Each must succeed.
func (p *player) takeUpgradeSteps(t *testing.T, recorded string) {
	t.Helper()
	for _, step := range upgradeSteps[recorded] {
		outcome, err := p.play(t.Context(), step)
		require.NoError(t, err, step)
		require.Contains(t, []int{0, http.StatusCreated}, outcome.Status, "%s\n%s", step, outcome.stderr)
	}
}

// repeat plays a recorded step, and reports how its outcome differs. It gives a step with await time to get there.
func (p *player) repeat(t *testing.T, before Outcome) {
	t.Helper()
	for end := time.Now().Add(patience / 4); ; time.Sleep(50 * time.Millisecond) {
		now, err := p.play(t.Context(), upgradedTexts.Replace(before.Step))
		require.NoError(t, err, before.Step)
		faults := before.differences(now)
		if len(faults) == 0 {
			return
		}

		if !strings.HasPrefix(before.Step, "await ") || time.Now().After(end) {
			t.Errorf("%s\n%s\n%s", before.Step, strings.Join(faults, "\n"), now.stderr)
			return
		}
	}
}

// A step that is added to a script has no effect until it is recorded.
func TestScriptsAreRecorded(t *testing.T) {
	for _, script := range scriptNames {
		steps, err := readScript(script)
		require.NoError(t, err)
		recorded := readOutcomes(t, script)
		for _, step := range steps {
			if !slices.ContainsFunc(recorded, func(o Outcome) bool { return o.Step == step }) {
				t.Errorf("%s has no outcome of this step; run scripts/record-release -behaviour: %s", Previous, step)
			}
		}
	}
}
