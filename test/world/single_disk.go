package world

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// fillLogDisk checks that the server outlasts a full disk.
func (s *single) fillLogDisk() {
	m := s.server
	m.disk.full.Store(true)
	s.write()
	time.Sleep(time.Second)
	if err := m.node.Err(); err != nil {
		s.fail("node stops", "a full disk has stopped the server: %v", err)
	}
	m.disk.recover()
}

// failLog checks that the server stops after a failed write to its log.
func (s *single) failLog() {
	m := s.server
	m.disk.failure.Store(uintptr(syscall.EIO))
	if a := s.write(); a != nil && a.status == http.StatusCreated {
		s.fail("failed write", "the server acknowledges a write that its disk has refused")
	}
	if !s.within(5*time.Second, func() bool { return errors.Is(m.node.Err(), syscall.EIO) }) {
		s.abort("failed write", "the server does not stop after a failed write to its log")
	}
}

// failStateSync lets a sync fail while the server stops, which is when it flushes its state.
func (s *single) failStateSync() {
	s.server.stateDisk.arm([]errorfs.OpKind{errorfs.OpFileSync, errorfs.OpFileSyncData}, s.rand.IntN(3))
	s.server.stop()
	s.server.folder = s.copyFolder(s.server.folder, 0)
}

// flipUsedBit cuts the power, and flips a bit in the log or a small file. It often hits a recent write.
func (s *single) flipUsedBit() {
	m := s.server
	for range s.rand.IntN(6) { // of which memory.json does not know yet
		s.write()
	}
	m.crash(unplugged, 0)
	m.damaged.Store(true)
	name := []string{raftlog.JournalName, raftlog.JournalName, raftlog.JournalName, raftlog.FileName, raftlog.FileName, nodefile.MemoryName}[s.rand.IntN(6)]
	s.flipBit(name, func(content []byte) int {
		if at := bytes.LastIndex(content, fmt.Append(nil, "set", s.written-s.rand.IntN(6))); at >= 0 && s.rand.IntN(3) > 0 {
			return at
		}
		at := s.rand.IntN(len(content))
		for i := 0; content[at] == 0 && i < 100; i++ {
			at = s.rand.IntN(len(content))
		}
		return at
	})
}

// flipUnusedBit cuts the power, and flips a bit in the second half of the journal, which no run fills. The server
// must start without a recovery.
func (s *single) flipUnusedBit() {
	s.server.crash(unplugged, 0)
	s.flipBit(raftlog.JournalName, func(content []byte) int { return len(content) - 1 - s.rand.IntN(len(content)/2) })
	log, err := raftlog.OpenStopped(s.server.dir)
	if err == nil {
		s.must(log.Close())
	} else if strings.Contains(err.Error(), raftlog.JournalName) { // raft.db may have earlier damage
		s.abort("start", "damage beyond the last record stops the server: %v", err)
	}
}

func (s *single) flipBit(name string, choose func(content []byte) int) {
	path := filepath.Join(s.server.dir, name)
	content, err := os.ReadFile(path)
	s.must(err)
	at := choose(content)
	s.log.Info("DAMAGE", "file", path, "at", at, "of", len(content))
	content[at] ^= 1 << s.rand.IntN(8)
	s.must(os.WriteFile(path, content, 0o600))
}

// recoverServer follows the runbook for a damaged single server. The user gives up only the writes that the survey
// has reported as lost.
func (s *single) recoverServer() {
	m, ctx := s.server, context.Background()
	machine, err := fsm.Open(fsm.Config{Dir: filepath.Join(m.dir, "state"), CacheBytes: 1 << 20}.On(m.state))
	s.must(err)
	left, err := recovery.Survey(ctx, m.dir, machine)
	if errors.Is(err, halt.ErrLogDamaged) {
		s.must(os.Remove(filepath.Join(m.dir, raftlog.FileName)))
		left, err = recovery.Survey(ctx, m.dir, machine)
	}
	if err == nil {
		s.log.Info("STEP", "what", "recover", "last", left.Last.Index, "lost", left.Lost(), "damage", left.Damage)
		_, err = recovery.Recover(ctx, pinned.Unchecked(m.dir), machine, false)
	}
	if err = errors.Join(err, machine.Close()); err != nil {
		s.abort("recovery", "%v", err)
	}
	for name, d := range s.datasets {
		if d.index > left.Last.Index && (left.Damage != nil || d.index <= left.Last.Index+left.Lost()) {
			delete(s.datasets, name)
		}
	}
	m.damaged.Store(false)
	s.leaders.Clear() // the terms of the new cluster may repeat lost ones
}
