package world

import (
	"slices"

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
