//go:build !windows

package kills

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// endRulesAndEvict ends all rules, lets greedy movers evict what they may, and lets the trash expire.
func (s *site) endRulesAndEvict() {
	s.t.Helper()
	for _, rule := range s.listRules() {
		require.NoError(s.t, s.api.UpdateRule(s.t.Context(), rule.ID, client.RuleUpdate{Lifetime: new(time.Second)}))
	}

	s.pass(day)
	s.await(func() error {
		if rules := s.listRules(); len(rules) > 0 {
			return fmt.Errorf("%d rules have not ended", len(rules))
		}
		return nil
	})

	// A copy on which the deletion of another has relied can go only in the second run.
	s.runMover()
	s.runMover()
	s.expireTrash()
}

func (s *site) listRules() []client.Rule {
	s.t.Helper()
	rules, err := client.Collect(s.api.ListRules(s.t.Context(), nil))
	require.NoError(s.t, err)
	return rules
}

// checkScene fails unless the row says rightly whether its file stays outside the trash if the command never runs.
func (r *row) checkScene(s *site) {
	r.scene(s)
	s.endRulesAndEvict()

	present := r.survivors
	if r.displaced != "" { // the other survivor is outdated, and may lie at its path
		present = []string{r.displaced}
	}
	require.Equal(s.t, r.isProtected, len(s.copiesOf(present...)) > 0, "whether the file outlives its rules; the disks have %v", s.readDisks())
}

// checkLastCopy lets all but one of a file's copies rot, ends all rules, and evicts. The good copy must survive, if only in
// the trash. It returns the file's content.
func (r *row) checkLastCopy(s *site, want usable) string {
	s.t.Helper()
	content := s.contentOf(want)
	for _, place := range s.copiesOf(content)[1:] { // BACKUP comes first, and its copy is the one that movers evict
		s.rot(place)
	}

	s.endRulesAndEvict()
	s.requireStored(content, bystanderContent)

	if r.isProtected {
		want.at, want.contents, want.mayBeRotten = nil, []string{content}, true
		require.NoError(s.t, s.checkUsable(want), "the file has not outlived its rules; the disks have %v", s.readDisks())
	}
	return content
}

// requireEvicted fails if a content has outlived its rules outside the trash.
func (s *site) requireEvicted(content string) {
	s.t.Helper()
	require.Empty(s.t, s.copiesOf(content, rotten(content)), "the file has outlived its rules")
}

// checkDeletion deletes a file deliberately, and fails if a copy of its content outlasts the trash's time.
func (s *site) checkDeletion(name, content string) {
	s.t.Helper()
	s.must("did delete --yes lab:" + name)
	s.runMover()
	s.expireTrash()

	require.Empty(s.t, s.placesOf(content, rotten(content)), "the deleted file has outlasted the trash's time")
	s.requireStored(bystanderContent)
}

// registerAndCopy gives the file a replica at MAIN that no rule locks, and a copy at BACKUP under an account's rule.
func (s *site) registerAndCopy(api *client.Client, account string) {
	s.write("rses/main/lab/f", oldContent, -day)
	file := describeFile("file://"+s.path("rses/main/lab/f"), oldContent)
	require.NoError(s.t, api.AddReplicas(s.t.Context(), mainRSE, []client.NewFile{file}))

	s.must("did add lab:all lab:f")
	s.annotate()
	s.addRule(account, "all", backupRSE)
	s.awaitBackup("f", oldContent)
}

func (s *site) registerAsAdministrator() {
	require.NoError(s.t, s.api.AddPathScope(s.t.Context(), "root", scope))
	s.registerAndCopy(s.api, "root")
}

func TestPermanentReplicaIsSwapped(t *testing.T) {
	for name, swap := range map[string]func(*site){
		"rollback of an administrator's replica":  rollBackAdministratorsReplica,
		"rollback of an original without a trash": rollBackOriginalWithoutTrash,
		"restore of a substitute":                 restoreSubstitute,
	} {
		t.Run(name, func(t *testing.T) {
			s := newSlowSite(t)
			beforeUpload(s)
			swap(s)
			s.await(func() error { return s.checkUsable(annotated(onlyOld, backupRSE).without(mainRSE)) })

			s.endRulesAndEvict()
			require.NoError(t, s.checkUsable(annotated(onlyOld)), "the file has not outlived its rules; the disks have %v", s.readDisks())
		})
	}
}

func rollBackAdministratorsReplica(s *site) {
	s.registerAsAdministrator()
	s.overwrite(s.api)
	s.must("trash restore --replace lab:f")
}

func rollBackOriginalWithoutTrash(s *site) {
	require.NoError(s.t, s.api.SetRSEAttribute(s.t.Context(), mainRSE, "trash_days", "0"))
	s.addApplication()
	api := s.logInApplication()
	s.registerAndCopy(api, application)
	s.overwrite(api)
	s.must("trash restore --replace lab:f")
}

// restoreSubstitute deletes the file after its copy at BACKUP has become the substitute for a bad replica.
func restoreSubstitute(s *site) {
	s.registerAsAdministrator()
	require.NoError(s.t, os.Remove(s.path("rses/main/lab/f")))
	_, err := s.api.DeclareBadAt(s.t.Context(), mainRSE, []client.DIDName{did("f")}, "a test")
	require.NoError(s.t, err)

	s.must("did delete lab:f --yes")
	s.await(func() error { return s.checkUnknown("f") })
	s.must("trash restore --wait --rse BACKUP lab:f")
	s.must("did attach lab:all lab:f")
	s.must("did attach lab:other lab:f")
	s.must("rule wait lab:all")
}

func TestSpaceOfARolledBackFileCanBeFreed(t *testing.T) {
	for name, giveUp := range map[string]func(*site){
		"did delete": func(s *site) { s.must("did delete lab:f --yes") },
		"tombstone": func(s *site) {
			s.setTombstone(backupRSE)
			s.runMover()
			s.expireTrash()
			s.requireStored(oldContent) // a tombstone deletes no file
			s.must("trash empty lab:f --yes")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSlowSite(t)
			overwritten(s)
			s.must("trash restore --replace lab:f")
			require.Contains(t, s.run(s.program, "rule list --keeps lab:f", nil).output, "the file outlives its rules")
			s.endRulesAndEvict()
			require.NoError(t, s.checkUsable(annotated(onlyOld, backupRSE).without(mainRSE)))

			giveUp(s)
			s.runMover()
			s.expireTrash()
			require.False(t, s.isStored(oldContent, sameSizeContent), "the disks have %v", s.readDisks())
		})
	}
}

// The rollback marks the file, and free gives up its permanent replica.
func TestFreedFileIsEvictedAfterARollback(t *testing.T) {
	s := newSlowSite(t)
	accepted(s)
	s.must("trash restore --replace lab:f")
	s.awaitBackup("f", oldContent)
	s.must("free rses/data/f --yes")

	s.endRulesAndEvict()
	s.requireEvicted(oldContent)
	s.requireStored(oldContent)
}

func TestWarningsKnowTheMark(t *testing.T) {
	s := newSlowSite(t)
	beforeUpload(s)
	rollBackAdministratorsReplica(s)
	s.must("rule wait lab:all")

	end := "rule update " + s.listRules()[0].ID + " --lifetime 30d"
	outcome := s.run(s.program, end, nil)
	require.Zero(t, outcome.code)
	require.NotContains(t, outcome.output, "movers may delete the last copies")

	s.must("rse add ELSEWHERE " + s.newFolder("ELSEWHERE"))
	s.must("rse update BACKUP --no-write")
	withMover := row{needsMover: true}
	outcome = withMover.run(s, s.program, "rse drain BACKUP --to ELSEWHERE --interval 100ms", nil)
	require.NotZero(t, outcome.code)
	require.Contains(t, outcome.output, "only BACKUP keeps 1 files for good")
}
