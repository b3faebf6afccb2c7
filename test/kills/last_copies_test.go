//go:build !windows

package kills

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// In these tests, nobody deletes the file, and no RSE is greedy. Commands do all the work, also that of the mover.

func (s *site) addPlainRSE(rse, flags string) {
	s.t.Helper()
	s.must("rse add " + rse + " " + s.newFolder(rse) + " " + flags)
}

// addSpecialRSE is addPlainRSE for the flags that need --protocol.
func (s *site) addSpecialRSE(rse, flags string) {
	s.t.Helper()
	folder := s.newFolder(rse)
	s.must("rse add " + rse + " --protocol file://" + folder + " " + flags)
	require.NoError(s.t, s.api.SetRSEAttribute(s.t.Context(), rse, "lfn2pfn_algorithm", "identity"))
	require.NoError(s.t, s.api.SetAccountLimit(s.t.Context(), "root", rse, -1))
	s.must("rse add " + rse + " " + folder) // commands may then write there
}

// makeShortOfSpace leaves an RSE room for one byte. Movers ignore a MinFreeSpace that even an empty storage would miss.
func (s *site) makeShortOfSpace(rse string) {
	s.t.Helper()
	s.must("rse limit " + rse + " MaxSpaceAvailable=1000000 MinFreeSpace=999999")
}

// runMoverOf runs the mover of a program with some flags. Its jobs may fail, because the oracle judges the outcome.
func (s *site) runMoverOf(program, flags string) {
	s.t.Helper()
	require.Contains(s.t, s.run(program, "mover --once "+flags, nil).output, " copied, ")
}

// endRule ends the rule of a dataset at an RSE, and waits until the node has removed it.
func (s *site) endRule(dataset, rse, flags string) {
	s.t.Helper()
	s.must("rule update " + s.findRule(dataset, rse) + " --lifetime 1s " + flags)
	s.awaitEndOfRule(dataset, rse)
}

func (s *site) awaitEndOfRule(dataset, rse string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool { return s.findRule(dataset, rse) == "" }, patience, 20*time.Millisecond)
}

// findRule returns the id of a dataset's rule at an RSE, or "".
func (s *site) findRule(dataset, rse string) string {
	for _, rule := range s.listRules() {
		if rule.Name == dataset && rule.RSEExpression == rse {
			return rule.ID
		}
	}
	return ""
}

func newPlainSite(t *testing.T) *site {
	s := newSlowSite(t)
	s.addPlainRSE(mainRSE, "")
	s.addPlainRSE(backupRSE, "")
	s.writeFiles("source")
	s.must("put source lab:all --rse MAIN")
	return s
}

func TestMoveKeepsTheGoodCopyIfTheNewOneRots(t *testing.T) {
	s := newPlainSite(t)
	s.must("rule move " + s.findRule("all", mainRSE) + " BACKUP")
	s.runMoverOf(s.program, "--named-folders --no-delete")
	s.rot("backup/lab/f")
	s.awaitEndOfRule("all", mainRSE)

	s.runMoverOf(s.program, "--named-folders --greedy")
	s.passTimeOfTrash()
	s.runMoverOf(s.program, "--named-folders")

	s.requireStored(oldContent)
	require.Equal(t, []string{"backup/lab/bystander"}, s.placesOf(bystanderContent), "the move of an intact file frees its space")
}

func TestDetachedFileSurvivesALackOfSpace(t *testing.T) {
	s := newPlainSite(t)
	s.must("did add lab:other lab:f")
	s.must("did detach lab:all lab:f")
	s.awaitUnlocked(mainRSE)
	s.makeShortOfSpace(mainRSE)

	s.runMoverOf(s.program, "--named-folders")
	s.requireStored(oldContent)

	s.passTimeOfTrash()
	s.runMoverOf(s.program, "--named-folders")
	require.NoError(t, s.checkUsable(usable{name: "f", contents: onlyOld, at: []string{mainRSE}, datasets: []string{"other"}}))
}

// awaitUnlocked waits until the node has removed the file's lock at an RSE, which it does in the background.
func (s *site) awaitUnlocked(rse string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool { return !s.isLocked(rse) }, patience, 20*time.Millisecond)
}

func TestVolatileRSENeverHasTheOtherCopy(t *testing.T) {
	for name, flags := range map[string]string{"by default": "", "with the attribute": "--keep-last-copies"} {
		t.Run(name, func(t *testing.T) {
			s := newSlowSite(t)
			s.addPlainRSE(backupRSE, flags)
			s.addSpecialRSE(cacheRSE, "--volatile")
			require.NoError(t, s.api.SetRSEAttribute(t.Context(), cacheRSE, "keep_last_copies", "true"))

			s.writeFiles("source")
			s.must("put source lab:all --rse BACKUP")
			s.must("rule add lab:all 1 CACHE")
			s.runMoverOf(s.program, "--named-folders")
			s.endRule("all", backupRSE, "")

			s.makeShortOfSpace(backupRSE)
			s.runMoverOf(s.program, "--named-folders")
			require.Equal(t, []string{"backup/lab/f", "cache/lab/f"}, s.placesOf(oldContent))

			s.runMoverOf(s.program, "--named-folders --greedy")
			s.passTimeOfTrash()
			s.runMoverOf(s.program, "--named-folders")
			require.Equal(t, []string{backupRSE, cacheRSE}, s.holdersOf(oldContent))
		})
	}
}
