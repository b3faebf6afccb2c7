//go:build !windows

package kills

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

func TestKills(t *testing.T) {
	testrun.Slow(t)
	killAtEachWrite(t, rows, setting{})
}

func TestRollbackOnNginx(t *testing.T) {
	testrun.Slow(t)
	killAtEachWrite(t, chooseRollbacks(), setting{onNginx: true})
}

// chooseRollbacks returns the rows for a setting other than the usual one.
func chooseRollbacks() []row {
	if *allFlag {
		return rollbacks
	}
	return []row{rollbackOfTwoCopies}
}

func killAtEachWrite(t *testing.T, table []row, in setting) {
	t.Parallel()
	for _, r := range table {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			if !r.deletesReplica {
				t.Run("before", func(t *testing.T) { r.checkScene(newSite(t, in)) })
			}

			var writes []string
			t.Run("complete", func(t *testing.T) { writes = r.runToEnd(newSite(t, in)) })
			if r.isExtra && !*allFlag {
				return
			}

			for _, write := range writes {
				t.Run(write, func(t *testing.T) {
					t.Parallel()
					r.killAndRecover(newSite(t, in), write)
				})
			}
		})
	}
}

// runToEnd checks a run that is not killed, and returns the names of the writes at which to kill the command.
func (r *row) runToEnd(s *site) []string {
	r.scene(s)
	w, outcome := r.runUpTo(s, "")
	require.Zero(s.t, outcome.code)
	require.NotEmpty(s.t, w.writes)

	s.await(func() error { return r.checkOutcome(s, r.finished) })
	s.runMover()
	s.expireTrash()
	s.await(func() error { return r.checkExpired(s) })
	require.NoError(s.t, r.checkOutcome(s, r.finished))

	content := r.checkLastCopy(s, r.finished)
	if r.displaced != "" {
		s.requireStored(r.displaced)
	}
	if r.eviction != unchecked {
		s.requireEvicted(content)
	}
	if r.isProtected && !s.hasCataloguedFolder() { // did delete leaves the originals there
		s.checkDeletion(r.finished.name, content)
	}

	if *allFlag {
		return w.writes
	}
	return slices.DeleteFunc(w.writes, func(write string) bool { return slices.Contains(w.emptyLeases, write) })
}

// killAndRecover stops the command at a write, lets the trash expire, and follows the manual.
func (r *row) killAndRecover(s *site, write string) {
	r.scene(s)
	w, _ := r.runUpTo(s, write)
	if !slices.Contains(w.writes, write) {
		s.t.Log("this run has ended without that write") // the number of a mover's polls varies
	}

	s.endLeases()
	if !*earlyFlag {
		s.expireTrash()
	}

	if r.survivors != nil && !s.isStored(r.survivors...) {
		isProtected := r.protectedFrom == "" || slices.Contains(w.passed, r.protectedFrom)
		require.False(s.t, isProtected, "LOST: no RSE has one of %q; the disks have %v", r.survivors, s.readDisks())
		return
	}

	isUnstated := r.statedBy != "" && !w.mayHavePassed(r.statedBy)
	if isUnstated && s.checkUnknown("f") == nil { // movers have evicted the detached file, so nobody can delete it any more
		s.requireStored(oldContent)
		s.must("trash empty lab:f --yes")
	}
	r.recover(s)
}

// recover runs the manual's command. That may fail only if nothing is left to do.
func (r *row) recover(s *site) {
	want := r.finished
	if r.mayBeUndone {
		want.contents = r.survivors
	}

	before := r.checkOutcome(s, want)
	outcome := r.run(s, s.program, cmp.Or(r.recovery, r.command), nil)
	if outcome.code != 0 {
		require.NoError(s.t, before, "the manual's command has failed; the disks have %v", s.readDisks())
	}
	s.await(func() error { return r.checkOutcome(s, want) })

	s.runMover()
	s.expireTrash()
	require.NoError(s.t, r.checkOutcome(s, want), "after the next expiry, the disks have %v", s.readDisks())
	if r.statedBy != "" {
		require.NoError(s.t, r.checkExpired(s), "the disks have %v", s.readDisks())
	}

	content := r.checkLastCopy(s, want)
	if r.eviction == afterEveryRun {
		s.requireEvicted(content)
	}
}

// runUpTo runs the row's command, and stops it at a write, unless that is "".
func (r *row) runUpTo(s *site, write string) (*watch, result) {
	w := &watch{stopAt: write, started: make(chan *os.Process, 1), counts: map[string]int{}}
	return w, r.run(s, s.program, r.command, w)
}

// run runs a command, beside a mover if it needs one. On a server, only a rollback restores files by itself.
func (r *row) run(s *site, program, words string, w *watch) result {
	restoresOnServer := s.onNginx && words == r.recovery
	if !r.needsMover && !restoresOnServer {
		return s.run(program, words, w)
	}

	m, err := mover.New(mover.Config{
		Client: s.api, Copy: true, Idle: 50 * time.Millisecond, Folders: []string{s.path("rses")}, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(s.t, err)

	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(s.t.Context())
	defer stop()
	running.Go(func() { assert.NoError(s.t, m.Run(ctx)) })

	return s.run(program, words, w)
}
