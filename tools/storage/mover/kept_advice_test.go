package mover

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// owner adds an ordinary account with a scope of its name, and a quota at an RSE.
func (s *site) owner(name, rse string) *client.Client {
	s.t.Helper()
	c := s.account(name)
	require.NoError(s.t, s.AddScope(s.t.Context(), name, name))
	require.NoError(s.t, s.SetAccountLimit(s.t.Context(), name, rse, -1))
	return c
}

func (s *site) alarmFor(c *client.Client, rse string) string {
	s.t.Helper()
	usage, err := c.TrashUsageAt(s.t.Context(), rse)
	require.NoError(s.t, err)
	return usage.Alarm
}

func (s *site) errorFor(c *client.Client) string {
	s.t.Helper()
	entries, err := client.Collect(c.ListTrash(s.t.Context(), client.TrashQuery{}))
	require.NoError(s.t, err)
	require.Len(s.t, entries, 1)
	return entries[0].Error
}

func TestAlarmTellsEachReaderAboutTheLastCopies(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	disk := s.folder("X_SCRATCHDISK")
	ann, bob, eve := s.owner("ann", "X_SCRATCHDISK"), s.owner("bob", "X_SCRATCHDISK"), s.account("eve")
	mover := s.siteMover("X_SCRATCHDISK", disk)
	s.turnTrashOff("X_SCRATCHDISK")
	s.putUnlocked(ann, "X_SCRATCHDISK", disk, client.DIDName{Scope: "ann", Name: "unlocked"}, "twelve bytes", time.Hour)
	s.putUnlocked(bob, "X_SCRATCHDISK", disk, client.DIDName{Scope: "bob", Name: "kept"}, "seven b", time.Hour)
	s.giveUp("X_SCRATCHDISK", client.DIDName{Scope: "bob", Name: "kept"})
	s.setLimit("X_SCRATCHDISK", "MaxSpaceAvailable", 20)
	s.setLimit("X_SCRATCHDISK", "MinFreeSpace", 15)
	s.runWith(mover, 2)
	require.Len(t, storedContents(t, disk), 2)

	for _, reader := range []*client.Client{s.Client, mover.Client, ann, eve} {
		require.Contains(t, s.alarmFor(reader, "X_SCRATCHDISK"), "7 B in its trash and 12 B in replicas that no rule locks")
	}
	for _, reader := range []*client.Client{s.Client, mover.Client} {
		require.Contains(t, s.alarmFor(reader, "X_SCRATCHDISK"), "ann (12 B), bob (7 B)")
	}
	require.Contains(t, s.alarmFor(s.Client, "X_SCRATCHDISK"), "dapple trash empty --rse X_SCRATCHDISK")
	require.Contains(t, s.alarmFor(s.Client, "X_SCRATCHDISK"), "dapple mover --once --no-copy --greedy --rses X_SCRATCHDISK")
	require.NotContains(t, s.alarmFor(mover.Client, "X_SCRATCHDISK"), "trash empty")

	require.Contains(t, s.alarmFor(ann, "X_SCRATCHDISK"), "you own 12 B")
	require.Contains(t, s.alarmFor(ann, "X_SCRATCHDISK"), "dapple did delete")
	for _, hidden := range []string{"bob", "trash empty", "dapple mover"} {
		require.NotContains(t, s.alarmFor(ann, "X_SCRATCHDISK"), hidden)
		require.NotContains(t, s.alarmFor(eve, "X_SCRATCHDISK"), hidden)
	}
}

func TestFullDiskWithoutLimitsOrTrashRaisesTheAlarm(t *testing.T) {
	s, _ := newBuffer(t)
	due, err := s.StoragesToAsk(t.Context(), "")
	require.NoError(t, err)
	require.Len(t, due, 1)

	require.NoError(t, s.ReportFreeSpace(t.Context(), due[0], 99, 1))
	require.Contains(t, s.alarmFor(s.Client, "BUF"), "50 B in replicas that no rule locks")
}

func TestKeptEntrySaysWhatWouldReleaseIt(t *testing.T) {
	for name, c := range map[string]struct {
		here, there any
		says        string
	}{
		"default":   {nil, false, "the copy at OTHER does not count, because that RSE has keep_last_copies=false"},
		"attribute": {true, nil, "the copy at OTHER does not count, because that RSE lacks keep_last_copies=true"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			disk, other := s.folder("X_SCRATCHDISK"), s.folder("OTHER")
			for rse, value := range map[string]any{"X_SCRATCHDISK": c.here, "OTHER": c.there} {
				if value != nil {
					require.NoError(t, s.SetRSEAttribute(t.Context(), rse, client.AttributeKeepLastCopies, value))
				}
			}
			ann, file := s.owner("ann", "X_SCRATCHDISK"), client.DIDName{Scope: "ann", Name: "f"}
			s.turnTrashOff("X_SCRATCHDISK")
			s.putUnlocked(ann, "X_SCRATCHDISK", disk, file, "content", time.Hour)
			s.putUnlocked(s.Client, "OTHER", other, file, "content", time.Hour)
			s.giveUp("X_SCRATCHDISK", file)
			s.run()

			require.Contains(t, s.errorFor(s.Client), c.says)
			require.Contains(t, s.errorFor(s.Client), "dapple trash empty")
			require.Contains(t, s.errorFor(ann), c.says)
			require.NotContains(t, s.errorFor(ann), "trash empty")
			if c.here == nil {
				require.Contains(t, s.errorFor(ann), "dapple did delete")
			} else {
				require.NotContains(t, s.errorFor(ann), "dapple did delete")
			}

			require.NoError(t, s.SetRSEAttribute(t.Context(), "OTHER", client.AttributeKeepLastCopies, true))
			s.run()
			require.Empty(t, storedContents(t, disk))
		})
	}
}

func TestKeptEntryNamesTheDamagedCopy(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	disk, other := s.folder("DISK"), s.folder("OTHER")
	s.put("OTHER", other, "f", "content")
	s.giveUp("DISK", s.put("DISK", disk, "f", "content"))
	s.turnTrashOff("DISK")
	store(t, other, "f", "rotten!", time.Now().Add(-time.Hour))

	s.run()

	require.Contains(t, s.errorFor(s.Client), "the copy at OTHER is damaged or suspicious")
}

func TestConfinedOwnerLearnsWhatWouldReleaseAKeptEntry(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	disk := s.folder("X_SCRATCHDISK")
	ann, file := s.accountOfType("ann", client.AccountConfined), client.DIDName{Scope: "ann", Name: "f"}
	require.NoError(t, s.AddScope(t.Context(), "ann", "ann"))
	s.turnTrashOff("X_SCRATCHDISK")
	s.putUnlocked(s.Client, "X_SCRATCHDISK", disk, file, "content", time.Hour)
	s.giveUp("X_SCRATCHDISK", file)
	s.run()

	require.Contains(t, s.errorFor(ann), "a good copy at an RSE that keeps last copies would release it")
	require.NotContains(t, s.errorFor(ann), "no good copy of it counts", "a mover's own words can name any file")
}

func TestOwnerGetsNoAdviceFromAnOlderMover(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	disk := s.folder("X_SCRATCHDISK")
	ann, file := s.owner("ann", "X_SCRATCHDISK"), client.DIDName{Scope: "ann", Name: "f"}
	s.turnTrashOff("X_SCRATCHDISK")
	s.putUnlocked(ann, "X_SCRATCHDISK", disk, file, "content", time.Hour)
	s.giveUp("X_SCRATCHDISK", file)
	s.cfg.KeepTrash = true
	s.run()

	var leased struct{ Jobs []struct{ ID, Lease uint64 } }
	lease := map[string]any{"purge": true, "keeps_last_copies": true, "mover_time": time.Now().UnixMicro()}
	require.NoError(t, s.Call(t.Context(), http.MethodPost, []string{"trash", "lease"}, lease, &leased))
	require.Len(t, leased.Jobs, 1)
	reports := []trashReport{{
		ID: leased.Jobs[0].ID, Lease: leased.Jobs[0].Lease, Outcome: client.JobFailed,
		Reason: "not purged: it may be the last copy, because its content differs from the other copies; restore it, or run dapple trash empty",
	}}
	require.NoError(t, s.Call(t.Context(), http.MethodPost, []string{"trash", "report"}, map[string]any{"reports": reports}, nil))

	require.Contains(t, s.errorFor(ann), "its content differs")
	require.NotContains(t, s.errorFor(ann), "trash empty")
}

func TestForeignDeleterLearnsWhyItGetsNoJobs(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	disk, cache := s.folder("DISK"), s.folder("CACHE")
	s.makeScratch("CACHE")
	s.turnTrashOff("DISK")
	lease := func(route string, body map[string]any) (int, error) {
		var leased struct{ Jobs []any }
		err := s.Call(t.Context(), http.MethodPost, []string{route, "lease"}, body, &leased)
		return len(leased.Jobs), err
	}
	requireJobs := func(want int, route string, body map[string]any) {
		t.Helper()
		jobs, err := lease(route, body)
		require.NoError(t, err)
		require.Equal(t, want, jobs)
	}
	requireRefusal := func(route string, body map[string]any) {
		t.Helper()
		_, err := lease(route, body)
		require.ErrorContains(t, err, "DISK keeps last copies by default")
		require.ErrorContains(t, err, "keep_last_copies=false")
	}

	s.putUnlocked(s.Client, "DISK", disk, clientName("cached"), "content", time.Hour)
	requireJobs(0, "deletions", map[string]any{})
	requireRefusal("deletions", map[string]any{"greedy": true})

	s.giveUp("DISK", s.put("DISK", disk, "f", "content"))
	s.giveUp("CACHE", s.put("CACHE", cache, "g", "content"))
	requireJobs(1, "deletions", map[string]any{})
	requireJobs(0, "deletions", map[string]any{"rse_expression": "CACHE"})
	requireRefusal("deletions", map[string]any{})

	s.cfg.KeepTrash = true
	s.run()
	requireJobs(0, "trash", map[string]any{"mover_time": time.Now().UnixMicro()})
	requireRefusal("trash", map[string]any{"mover_time": time.Now().UnixMicro(), "purge": true})
}
