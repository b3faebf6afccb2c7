//go:build !windows

package kills

import (
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// In these tests, a command must not report a success that the disks do not show.

func newSlowSite(t *testing.T) *site {
	t.Helper()
	testrun.Slow(t)
	t.Parallel()
	return newSite(t, setting{})
}

// mustFail runs a command that has to fail, and to print some texts.
func (s *site) mustFail(words string, texts ...string) {
	s.t.Helper()
	outcome := s.run(s.program, words, nil)
	require.NotZero(s.t, outcome.code, "dapple %s; the disks have %v", words, s.readDisks())
	for _, text := range texts {
		require.Contains(s.t, outcome.output, text)
	}
}

// killBeforeRestore leaves both copies of the new content held, and the name free.
func (s *site) killBeforeRestore() {
	r := rollbackOfTwoCopies
	r.scene(s)
	r.runUpTo(s, "POST.trash.restore.1")
	s.endLeases()
	require.NoError(s.t, s.checkUnknown("f"))
}

func TestPurgedEntryIsNotRestored(t *testing.T) {
	s := newSlowSite(t)
	deleted(s)
	s.beforeFirst("/trash/lease", func() {
		s.must("put source lab:all --rse BACKUP")
		s.runMover()
		s.must("trash empty lab:f --yes")
		s.runMover()
	})

	s.mustFail("trash restore --wait --rse MAIN lab:f", "has left the trash")
	require.False(t, s.isStored(oldContent))
}

func TestEqualUploadIsNotTheRestoredFile(t *testing.T) {
	s := newSlowSite(t)
	s.killBeforeRestore()
	s.beforeFirst("/trash/lease", func() { s.must("put source lab:all --rse BACKUP") })

	s.mustFail("trash restore --wait --rse BACKUP lab:f", "is not restored: the name lab:f")
}

func TestRestoreOfABadCopySucceeds(t *testing.T) {
	s := newSlowSite(t)
	uploadedAndCopied(s)
	s.must("did detach lab:all lab:f")
	_, err := s.api.DeclareBadAt(t.Context(), mainRSE, []client.DIDName{did("f")}, "a test")
	require.NoError(t, err)
	s.setTombstone(mainRSE)
	s.awaitEntry(mainRSE)

	s.must("trash restore --wait --rse MAIN lab:f")
	require.Equal(t, "UNAVAILABLE", s.listFile().States[mainRSE])
}

// setTombstone marks the replica of the file at an RSE for deletion, once no rule locks it.
func (s *site) setTombstone(rse string) {
	body := map[string]any{"replicas": []map[string]string{{"rse": rse, "scope": scope, "name": "f"}}}
	require.Eventually(s.t, func() bool {
		return s.api.Call(s.t.Context(), http.MethodPost, []string{"replicas", "tombstone"}, body, nil) == nil
	}, patience, 10*time.Millisecond)
}

// awaitEntry runs movers until the trash of an RSE has the file.
func (s *site) awaitEntry(rse string) {
	s.await(func() error {
		entries, err := client.Collect(s.api.ListTrash(s.t.Context(), client.TrashQuery{Scope: scope, Name: "f", RSEExpression: rse}))
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			return errors.New("the trash has no entry")
		}
		return nil
	})
}

// withdrawnWithoutHold is what an add --accept leaves that stops below feature level 18: the folder has the edit, and
// the only copy of the catalogued content is in the trash, which does not hold it.
func withdrawnWithoutHold(s *site) {
	cataloguedAndCopied(s)
	s.must("did detach lab:all lab:f")
	s.setTombstone(backupRSE)
	s.awaitEntry(backupRSE)

	s.write("rses/data/f", newContent, time.Minute)
	s.must("did meta lab:f availability=WITHDRAWN")
}

func TestUndoRestoresAnEntryThatIsNotHeld(t *testing.T) {
	s := newSlowSite(t)
	withdrawnWithoutHold(s)
	s.must("trash restore --wait lab:f")
	s.expireTrash()
	require.True(t, s.isStored(oldContent), "the disks have %v", s.readDisks())
	require.Equal(t, "AVAILABLE", s.listFile().States[backupRSE])
}

func TestUndoLeavesADeletedCopyIfAnotherIsGood(t *testing.T) {
	s := newSlowSite(t)
	cataloguedAndCopied(s)
	s.must("rse add ELSEWHERE " + s.newFolder("ELSEWHERE"))
	s.must("did add lab:kept")
	s.must("did attach lab:kept lab:f")
	s.must("rule add lab:kept 1 ELSEWHERE --wait")
	s.must("did detach lab:all lab:f")
	s.setTombstone(backupRSE)
	s.awaitEntry(backupRSE)
	s.must("did meta lab:f availability=WITHDRAWN")

	s.must("trash restore --wait lab:f")
	require.NotContains(t, s.listFile().States, backupRSE)
	require.Equal(t, "AVAILABLE", s.listFile().States["ELSEWHERE"])
}

func TestDrainFailsForAWithdrawnFile(t *testing.T) {
	const drain = "rse drain BACKUP --to ELSEWHERE --interval 100ms"
	for name, scene := range map[string]func(*site){"held": (*site).killBeforeRestore, "not held": withdrawnWithoutHold} {
		t.Run(name, func(t *testing.T) {
			s := newSlowSite(t)
			scene(s)
			s.must("rse add ELSEWHERE " + s.newFolder("ELSEWHERE"))
			s.must("rse update BACKUP --no-write")
			withMover := row{needsMover: true}

			outcome := withMover.run(s, s.program, drain, nil)
			require.NotZero(t, outcome.code)
			require.Contains(t, outcome.output, "dapple trash restore --wait lab:f")
			require.Contains(t, outcome.output, "dapple trash empty")

			s.must("trash empty --rse BACKUP lab:f --yes")
			s.must(drain)
		})
	}
}

// A full storage has left the deleted file at its path, and a mover has begun to purge it there.
func TestPutDoesNotTrustAFileThatIsBeingPurged(t *testing.T) {
	s := newSlowSite(t)
	beforeUpload(s)
	const put = "put source lab:all --rse BACKUP"
	s.must(put)
	stored := s.storedPath(s.listFile().RSEs[backupRSE][0])
	s.must("did detach lab:all lab:f")
	s.setTombstone(backupRSE)
	s.trashWithoutMoving()
	s.must("trash empty lab:f --yes")

	var leased struct{ Jobs []struct{ ID, Lease uint64 } }
	s.post("trash/lease", map[string]any{"limit": 1, "purge": true, "keeps_last_copies": true, "mover_time": time.Now().UnixMicro()}, &leased)
	require.Len(t, leased.Jobs, 1)
	s.mustFail(put, "a mover is purging")

	require.NoError(t, os.Remove(stored))
	s.post("trash/report", map[string]any{"reports": []map[string]any{{"id": leased.Jobs[0].ID, "lease": leased.Jobs[0].Lease, "outcome": client.JobDone}}}, nil)
	s.must(put)
	require.NoError(t, s.checkUsable(usable{name: "f", contents: onlyOld, at: []string{backupRSE}}))
}

// trashWithoutMoving does what a mover does with the next deletion if the storage is too full to move the file.
func (s *site) trashWithoutMoving() {
	jobs, err := s.api.LeaseDeletions(s.t.Context(), client.Lease{Limit: 1, KeepsLastCopies: true})
	require.NoError(s.t, err)
	require.Len(s.t, jobs, 1)
	job := jobs[0]

	var entry struct{ ID, Lease uint64 }
	s.post("trash/add", map[string]any{
		"scope": job.Scope, "name": job.Name, "rse": job.RSE, "lease": job.Lease, "bytes": job.Bytes, "mover_time": time.Now().UnixMicro(),
	}, &entry)
	s.post("trash/report", map[string]any{"reports": []map[string]any{{"id": entry.ID, "lease": entry.Lease, "outcome": client.JobDone, "unmoved": true}}}, nil)
	require.NoError(s.t, s.api.ReportDeletions(s.t.Context(), []client.JobReport{{Job: job.Job, Outcome: client.JobDone}}))
}

func (s *site) post(route string, body, response any) {
	s.t.Helper()
	require.NoError(s.t, s.api.Call(s.t.Context(), http.MethodPost, strings.Split(route, "/"), body, response))
}

// The present content is missing on the disk, so the earlier content has stayed after its expiry. Only at scratch space
// could a mover purge it during the rollback.
func TestRollbackDoesNotExposeTheEarlierContent(t *testing.T) {
	s := newSlowSite(t)
	r := rollback("", replaced, "lab:f", "")
	r.scene(s)
	require.NoError(t, s.api.SetRSEAttribute(t.Context(), mainRSE, "keep_last_copies", "false"))
	require.NoError(t, os.Remove(s.storedPath(s.listFile().RSEs[mainRSE][0])))
	s.expireTrash()
	require.True(t, s.isStored(oldContent))

	_, outcome := r.runUpTo(s, "POST.trash.restore.1")
	s.endLeases()
	s.expireTrash()
	require.True(t, s.isStored(oldContent), "the disks have %v", s.readDisks())
	require.Contains(t, outcome.output, "nothing was changed")
}

func TestRollbackReplacesAMissingCopy(t *testing.T) {
	s := newSlowSite(t)
	replaced(s)
	require.NoError(t, os.Remove(s.storedPath(s.listFile().RSEs[mainRSE][0])))

	s.must("trash restore --replace lab:f")
	require.NoError(t, s.checkUsable(annotated(onlyOld)))
}

func TestAdviceForAWithdrawnFileWorks(t *testing.T) {
	s := newSlowSite(t)
	uploadedAndCopied(s)
	s.withdrawOriginal()

	const advice = "trash restore --wait lab:f"
	for _, command := range []string{"verify lab:all", "get lab:all download", "rule wait lab:all"} {
		s.mustFail(command, "dapple "+advice)
	}
	s.must(advice)
	require.NoError(t, s.checkUsable(annotated(onlyOld, mainRSE, backupRSE)))
}
