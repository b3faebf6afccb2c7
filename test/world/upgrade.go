package world

import (
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// level returns the newest feature level that the member's program knows. If this version adds no level, an upgrade is
// only a restart.
func (m *member) level() uint64 { //nolint:unparam // the two levels are equal until this version adds one
	if m.isOld {
		return kv.PreviousFeatureLevel
	}
	return kv.NewestFeatureLevel
}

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
	if level := w.operator.status(m).FeatureLevel; level > kv.PreviousFeatureLevel {
		w.fail("feature level", "only %s is upgraded, and its cluster has level %d", m.name, level)
	}
}

// levelTime is how long a new leader takes to raise the level.
const levelTime = 6 * time.Second

// upgrade reports whether a node needs no upgrade any more. It waits for the end of the node's fault.
func (w *world) upgrade(m *member) bool {
	if !m.isOld || !slices.Contains(w.members, m) {
		return true
	}
	if m.mend != nil {
		return false
	}
	if status := w.operator.status(m); status.FeatureLevel > m.level() && !m.leaving.Load() {
		w.fail("feature level", "%s knows level %d, and its cluster has %d", m.name, m.level(), status.FeatureLevel)
	}
	m.stop()
	m.isOld = false
	m.start()
	return true
}
