//go:build !windows

package kills

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/compat"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// release is the commit of 0.10.0, the last release whose rollback could lose a file, and releaseLevel is its feature level.
const release, releaseLevel = "caf9cbd2", 17

// The node alone protects the file, so it does not matter whether the command and the movers know of that protection.
func TestRollbackOfTheRelease(t *testing.T) {
	testrun.OnlyLong(t)
	killAtEachWrite(t, chooseRollbacks(), setting{release: compat.ProgramOf(t, release)})
}

// Before the upgrade is finished, each command does its work. Only the rollback needs level 18 to survive a kill.
func TestCommandsAtTheLevelOfTheRelease(t *testing.T) {
	testrun.Slow(t)
	var table []row
	for _, r := range rows {
		r.onlyCompletes = r.mayBeUndone || !*allFlag
		table = append(table, r)
	}

	t.Parallel()
	for _, level := range []uint64{releaseLevel, levelWithRace} {
		t.Run(fmt.Sprint(level), func(t *testing.T) { killAtEachWrite(t, table, setting{level: level}) })
	}
}

// At that level, the restore after a killed rollback does what the release does, or names the level that it needs.
func TestRecoveryAtTheLevelOfTheRelease(t *testing.T) {
	testrun.OnlyLong(t)
	t.Parallel()
	released, r := compat.ProgramOf(t, release), rollbackOfTwoCopies

	for _, write := range []string{"POST.deletions.lease.1", "POST.trash.restore.1"} {
		t.Run(write, func(t *testing.T) {
			t.Parallel()
			recoverWith := func(program string) (outcome result, isBack bool) {
				s := newSite(t, setting{level: releaseLevel})
				r.scene(s)
				w, _ := r.runUpTo(s, write)
				require.Contains(t, w.writes, write)
				s.await(func() error { return s.checkUnknown("f") })

				outcome = s.run(program, r.recovery, nil)
				return outcome, s.checkUsable(annotated(oldOrNew)) == nil
			}

			before, wasBack := recoverWith(released)
			now, isBack := recoverWith(*programFlag)
			if !strings.Contains(now.output, "feature level 18") {
				require.Equal(t, before.code, now.code)
				require.Equal(t, wasBack, isBack)
			}
		})
	}
}
