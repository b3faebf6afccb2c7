package mover

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestCopyThatSucceedsLaterIsNoFailure(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	for _, name := range []string{"cleared", "blocked"} {
		s.want(s.put("ONE", one, name+"/f", "content"), "TWO")
		require.NoError(t, os.MkdirAll(filepath.Join(two, "data"), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(two, "data", name), nil, 0o600))
	}
	m, err := New(s.cfg)
	require.NoError(t, err)
	tasks, _, err := m.copier.leaseCopies(t.Context(), 2, nil)
	require.NoError(t, err)
	attemptAll := func() {
		for _, one := range tasks {
			q := m.newQueue(nil, nil, nil)
			q.holdTasks([]task{one})
			q.runTask(t.Context(), one)
		}
	}
	attemptAll()
	require.EqualValues(t, 2, m.Progress().Failed)
	require.NoError(t, os.Remove(filepath.Join(two, "data/cleared")))
	attemptAll()
	require.Equal(t, "content", contentOf(t, two, "cleared/f"))
	require.EqualValues(t, 2, m.Progress().Failed, "only the two attempts at the blocked file count")
}

func TestCopyIsGivenBackIfItsNameIsNotOnTheDisk(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, _ := s.folder("ONE"), s.folder("TWO")
	rule := s.want(s.put("ONE", one, "f", "content"), "TWO")
	m, err := New(s.cfg)
	require.NoError(t, err)
	for _, want := range []struct {
		hanging int64
		state   string
	}{{mostHanging, "REPLICATING"}, {0, "OK"}} {
		m.hanging.Store(0)
		tasks, _, err := m.copier.leaseCopies(t.Context(), 1, nil)
		require.NoError(t, err)
		q := m.newQueue(nil, nil, nil)
		q.holdTasks(tasks)
		report, _ := q.runTask(t.Context(), tasks[0])
		require.Equal(t, client.JobDone, report.Outcome)
		m.hanging.Store(want.hanging)
		require.NoError(t, m.copier.reportCopies(t.Context(), []client.JobReport{report}))
		state, _ := s.state(rule)
		require.Equal(t, want.state, state)
	}
}
