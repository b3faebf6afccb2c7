package compat

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// allowance is a difference that is no fault. Its patterns are regular expressions.
type allowance struct {
	releases string // separated by spaces
	step     string // matches a part of the step
	place    string // matches the whole difference
	why      string
}

// judge reports the differences that no allowance covers, and the allowances that cover none.
type judge struct {
	release string
	unused  map[allowance]bool
}

func newJudge(release string, all []allowance) *judge {
	j := &judge{release, map[allowance]bool{}}
	for _, a := range all {
		if slices.Contains(strings.Fields(a.releases), release) {
			j.unused[a] = true
		}
	}
	return j
}

func (j *judge) faults(step string, places []string) []string {
	return slices.DeleteFunc(places, func(place string) (covered bool) {
		for a := range j.unused {
			if regexp.MustCompile(a.step).MatchString(step) && regexp.MustCompile("^(?:"+a.place+")$").MatchString(place) {
				j.unused[a], covered = false, true
			}
		}
		return covered
	})
}

// replay plays a recording, and fails for each difference that is not allowed.
func (j *judge) replay(t *testing.T, node, command, recording string, differences func(before, now Outcome) []string) {
	t.Helper()
	recorded, err := outcomes(recording)
	require.NoError(t, err)
	require.NotEmpty(t, recorded)
	p, stop, err := startPlayer(t.Context(), node, command, t.TempDir())
	require.NoError(t, err)
	defer stop()
	for _, before := range recorded {
		for end := time.Now().Add(patience / 4); ; time.Sleep(50 * time.Millisecond) {
			now, err := p.play(t.Context(), before.Step)
			require.NoError(t, err, before.Step)
			faults := j.faults(before.Step, differences(before, now))
			if len(faults) > 0 && strings.HasPrefix(before.Step, "await ") && time.Now().Before(end) {
				continue
			}
			if len(faults) > 0 {
				t.Errorf("%s\n%s\n%s", before.Step, strings.Join(faults, "\n"), now.stderr)
			}
			break
		}
	}
}

func (j *judge) requireAllUsed(t *testing.T) {
	t.Helper()
	for a, unused := range j.unused {
		if unused {
			t.Errorf("%s no longer differs in this way: %s: %s", j.release, a.step, a.place)
		}
	}
}

// eachRelease runs a test for each release, with today's program.
func eachRelease(t *testing.T, test func(t *testing.T, release, program string)) {
	t.Helper()
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	program, err := today()
	require.NoError(t, err)
	for _, release := range Releases() {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			test(t, release, program)
		})
	}
}

// Requests and command lines have the statuses, fields, piped output and exit codes that they had in each release.
func TestBehavesAsTheReleases(t *testing.T) {
	t.Parallel()
	eachRelease(t, func(t *testing.T, release, program string) {
		j := newJudge(release, allowed)
		for _, name := range scriptNames {
			j.replay(t, program, program, filepath.Join("testdata", release, name+".json"), Outcome.differences)
		}
		j.requireAllUsed(t)
	})
}

// newest is the release whose recording has the most commands.
const newest = twelfth

// A step that is added to a script has no effect until it is recorded.
func TestScriptsAreRecorded(t *testing.T) {
	for _, name := range scriptNames {
		steps, err := readScript(name)
		require.NoError(t, err)
		recorded, err := outcomes(filepath.Join("testdata", newest, name+".json"))
		require.NoError(t, err)
		for _, step := range steps {
			if !slices.ContainsFunc(recorded, func(o Outcome) bool { return o.Step == step }) {
				t.Errorf("%s has no outcome of this step; run scripts/record-release -behaviour: %s", newest, step)
			}
		}
	}
}
