package world

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// recoverCluster follows the runbook after the loss of all folders but one. All nodes have stopped. The nodes that once
// formed the cluster start again with empty folders, their first settings and join tokens. One of them has a fault.
func (w *world) recoverCluster() {
	survivor := w.members[len(w.members)-1] // the one that has joined last
	if w.rand.IntN(3) == 0 {
		survivor = w.anyMember()
	}
	w.log.Info("STEP", "what", "recover", "at", survivor.name)
	for _, m := range w.machines {
		if m.boot != nil { // it was removed
			m.crash(killed, 100)
		}
		m.join = nil
		m.leaving.Store(false)
	}
	w.must(recoverFolder(survivor.folder))
	w.leaders.Clear()
	w.members = []*member{survivor}
	survivor.start()
	w.require("recovery", "a login at "+survivor.name, func() bool { return w.operator.logIn(survivor) == nil })
	w.expectService("the recovery of " + survivor.name)

	founders := w.machines[:w.plan.voters()]
	emptied := slices.DeleteFunc(slices.Clone(founders), func(m *member) bool { return m == survivor })
	for _, m := range emptied {
		m.folder, m.joinToken = w.emptyFolder(), w.newJoinToken(survivor)
	}
	for _, m := range emptied {
		m.start()
	}
	if !slices.Contains(founders, survivor) {
		w.expectNoCluster(emptied)
		for _, m := range emptied {
			m.stop()
			m.join = clusterAddresses(append(slices.Clone(founders), survivor))
			m.start()
		}
	}
	faulty, t := w.anyOf(emptied), tolerated[w.rand.IntN(len(tolerated))]
	w.members = append(w.members, emptied...)
	w.log.Info("FAULT", "what", t.name, "at", faulty.name, "lasting", true)
	faulty.mend = t.begin(w, faulty)
	time.Sleep(recoveryTime + w.slack()) // in which they join
	w.acceptWrites(w.working(), "the recovery beside the fault '"+t.name+"' of "+faulty.name)
	w.repair()
	time.Sleep(w.slack())
	w.expectService("the recovery, and the end of the fault '" + t.name + "' of " + faulty.name)
	w.compareDigests()
	survivor.stop()
	state, _, err := w.inspect(survivor.name, fsm.Config{Dir: filepath.Join(survivor.dir, "state")}.On(survivor.state))
	w.must(err)
	w.compareFiles(state)
}

// recoverFolder does what 'dapple cluster recover' does.
func recoverFolder(f folder) error {
	// With this file, the recovery would dial the members' addresses on the real network.
	if err := os.Remove(filepath.Join(f.dir, nodefile.MemoryName)); err != nil {
		return err
	}
	machine, err := fsm.Open(fsm.Config{Dir: filepath.Join(f.dir, "state"), CacheBytes: 1 << 20}.On(f.state))
	if err != nil {
		return err
	}
	_, err = recovery.Recover(context.Background(), pinned.Unchecked(f.dir), machine, false)
	return errors.Join(err, machine.Close())
}

// expectNoCluster checks that nodes with join tokens wait if none of their addresses leads to a cluster.
func (w *world) expectNoCluster(emptied []*member) {
	time.Sleep(w.bound())
	for _, m := range emptied {
		if s := w.operator.fork(); s.logIn(m) == nil {
			s.token = w.operator.token
			if a, err := s.send(m, readRequest(0)); outcomeOf(a, err) == refused {
				w.abort("one cluster", "%s has a join token, and has formed a new cluster: it answers %s", m.name, a)
			}
		}
	}
}
