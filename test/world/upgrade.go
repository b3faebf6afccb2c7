package world

import (
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// formerLevel is the feature level of a cluster that is upgraded in its run.
const formerLevel = kv.Level8

// upgradeSteps restart one node after the other as a program that knows the newest feature level.
// The cluster must rise to it after the last one, and not before.
func (w *world) upgradeSteps() (steps []step) {
	for _, m := range w.members {
		steps = append(steps, step{"upgrade " + m.name, func() bool { return w.upgrade(m) }})
	}
	return append(steps, step{"see the feature level rise", func() bool {
		status := w.operator.status(w.anyMember())
		return status.FeatureLevel == kv.NewestFeatureLevel
	}})
}

// leadOldNodes upgrades one node and lets it lead for a while. It must not raise the level yet.
func (w *world) leadOldNodes() {
	m, operator := w.anyMember(), w.newClient("upgrader")
	w.upgrade(m)
	if !w.within(recoveryTime, func() bool {
		ctx, cancel := deadline(time.Second)
		defer cancel()
		return operator.TransferLeader(ctx, m.name) == nil
	}) {
		w.fail("progress", "%s cannot lead %s after its upgrade", m.name, recoveryTime)
	}
	time.Sleep(levelTime)
	if level := w.operator.status(m).FeatureLevel; level > formerLevel {
		w.fail("feature level", "only %s is upgraded, and its cluster has level %d", m.name, level)
	}
}

// levelTime is how long a new leader takes to raise the level.
const levelTime = 6 * time.Second

// upgrade reports whether a node needs no upgrade any more. It waits for the end of the node's fault.
func (w *world) upgrade(m *member) bool {
	if m.level == kv.NewestFeatureLevel || !slices.Contains(w.members, m) {
		return true
	}
	if m.mend != nil {
		return false
	}
	if status := w.operator.status(m); status.FeatureLevel > m.level && !m.leaving.Load() {
		w.fail("feature level", "%s knows level %d, and its cluster has %d", m.name, m.level, status.FeatureLevel)
	}
	m.stop()
	m.level = kv.NewestFeatureLevel
	m.start()
	return true
}
