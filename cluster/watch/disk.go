package watch

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
)

// A node whose disk is full stops. If all stop, clients cannot delete anything to free space. So
// the leader refuses commands that need space while there is still room for those that free it.
// Before that, it hands over to a healthy voter, if there is one.

const (
	// diskInterval is the interval at which a node checks its free space. It bounds how much is written
	// below the watermark.
	diskInterval = 500 * time.Millisecond
	// yieldTime is the time for which a leader on a LAN whose disk is low still accepts writes while it
	// transfers leadership. A lower value refuses writes that the next leader could accept.
	yieldTime = 2 * time.Second
)

// diskGate refuses writes on the leader while the voters lack disk space.
type diskGate struct {
	// refusal answers commands that need space; nil if there is space. Every command loads it.
	refusal atomic.Pointer[command.Result]
	mu      sync.Mutex // one weighing at a time
	low     time.Time  // since when this leader's own disk has been low; zero while it is not
}

// Refusal returns the answer to commands that need space; nil if there is space.
func (w *Watcher) Refusal() *command.Result { return w.gate.refusal.Load() }

// WatchDisk runs until the node ends.
func (w *Watcher) WatchDisk() {
	for w.Config.MinFreeDisk >= 0 && w.Sleep(diskInterval, nil) {
		w.MeasureDisk()
	}
}

// MeasureDisk looks at the free space of this node. Without an answer the last one stands.
func (w *Watcher) MeasureDisk() {
	if w.Config.MinFreeDisk < 0 {
		w.Config.Reserve.Remove()
		return
	}
	s, reserve, err := w.Config.Reserve.Measure(w.Config.FreeDisk, w.Config.MinFreeDisk)
	if err != nil {
		w.Log.Debug("the free space of the disk is not known", "error", err)
		return
	}
	w.Own.Measured(s, w.Config.MinFreeDisk, reserve)
	w.weighDisks()
}

// weighDisks raises and clears the alarms of disks. A leader refuses commands that need space while the
// voters that can write are no majority since disks are low, or while its own is and no other can lead. One
// full follower stops nothing.
func (w *Watcher) weighDisks() {
	w.gate.mu.Lock()
	defer w.gate.mu.Unlock()
	self, v := w.ServerID(), w.Leadership.Get()
	w.noteDisk(self)
	if !v.Leading || !v.Ready {
		w.gate.refusal.Store(nil)
		w.gate.low = time.Time{}
		for _, a := range w.Alarms.All() { // the leader looks after the others
			if a.Reason == alarm.Disk && a.Member != self {
				w.Alarms.Clear(alarm.Disk, a.Member)
			}
		}
		return
	}
	all := w.PatientMembers()
	low := false
	for _, s := range all {
		w.noteDisk(s.ID)
		low = low || s.Voter && s.Grade == health.Full
	}
	switch {
	case !w.Own.Report().Low:
		w.gate.low = time.Time{}
	case w.gate.low.IsZero():
		w.gate.low = time.Now()
	}
	next, found := voters.Successor(all, self)
	yields := found && next.Leads() && time.Since(w.gate.low) < w.TimeFor(next.ID, yieldTime)
	if voters.CountOf(all).Tolerance() >= 0 && (w.gate.low.IsZero() || yields) || !low {
		w.gate.refusal.Store(nil)
		return
	}
	w.gate.refusal.Store(&command.Result{Code: command.CodeDiskLow, Message: fmt.Sprintf(
		"writes that need space are refused: %s; delete replicas, or make room on the disk", voters.Faults(all))})
}

// noteDisk raises or clears the alarm of a member's disk.
func (w *Watcher) noteDisk(id string) {
	if fault := w.reportOf(id).DiskFault(core.NameOf(id)); fault != "" {
		w.Alarms.Raise(alarm.Disk, id, fault+": make room on it, or enlarge it")
		return
	}
	w.Alarms.Clear(alarm.Disk, id)
}
