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
// the leader refuses commands that need space while there is still enough for those that free space.
// Before that, it hands over to a healthy voter, if there is one.

const (
	// diskInterval is the interval at which a node checks its free space. It bounds how much is written before the
	// node notices a nearly full disk.
	diskInterval = 500 * time.Millisecond
	// yieldTime is the time for which a leader on a LAN whose disk is low still accepts writes while it
	// transfers leadership. A lower value refuses writes that the next leader could accept.
	yieldTime = 2 * time.Second
)

// diskRefusal holds the leader's refusal of writes while the voters lack disk space.
type diskRefusal struct {
	// refusal is the result for commands that need space, or nil if there is enough. Every command loads it.
	refusal atomic.Pointer[command.Result]
	mu      sync.Mutex // serialises checkDisks
	low     time.Time  // since when this leader's own disk has been low; zero while it is not
}

// Refusal returns the result with which the leader refuses commands that need space, or nil if there is
// enough space.
func (w *Watcher) Refusal() *command.Result { return w.disk.refusal.Load() }

// WatchDisk calls MeasureDisk periodically until the node ends.
func (w *Watcher) WatchDisk() {
	for w.Config.MinFreeDisk >= 0 && w.Sleep(diskInterval, nil) {
		w.MeasureDisk()
	}
}

// MeasureDisk measures this node's free disk space, and updates the alarms. If that fails, the last
// measurement stays valid.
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
	w.checkDisks()
}

// checkDisks raises and clears the disk alarms, and sets the leader's refusal. The leader refuses commands
// that need space if low disks leave no majority that can write, or if its own disk is low and no other voter
// can lead. One full follower stops nothing.
func (w *Watcher) checkDisks() {
	w.disk.mu.Lock()
	defer w.disk.mu.Unlock()
	self, v := w.ServerID(), w.Leadership.Get()
	w.updateDiskAlarm(self)
	if !v.Leading || !v.Ready {
		w.disk.refusal.Store(nil)
		w.disk.low = time.Time{}
		for _, a := range w.Alarms.All() { // only the leader watches the others' disks
			if a.Reason == alarm.Disk && a.Member != self {
				w.Alarms.Clear(alarm.Disk, a.Member)
			}
		}
		return
	}
	all := w.PatientMembers()
	low := false
	for _, s := range all {
		w.updateDiskAlarm(s.ID)
		low = low || s.Voter && s.Grade == health.Full
	}
	switch {
	case !w.Own.Report().Low:
		w.disk.low = time.Time{}
	case w.disk.low.IsZero():
		w.disk.low = time.Now()
	}
	next, found := voters.Successor(all, self)
	yields := found && next.Leads() && time.Since(w.disk.low) < w.TimeFor(next.ID, yieldTime)
	if voters.CountOf(all).Tolerance() >= 0 && (w.disk.low.IsZero() || yields) || !low {
		w.disk.refusal.Store(nil)
		return
	}
	w.disk.refusal.Store(&command.Result{Code: command.CodeDiskLow, Message: fmt.Sprintf(
		"writes that need space are refused: %s; delete replicas, or make room on the disk", voters.Faults(all))})
}

// updateDiskAlarm raises or clears the alarm of a member's disk.
func (w *Watcher) updateDiskAlarm(id string) {
	if fault := w.reportOf(id).DiskFault(core.NameOf(id)); fault != "" {
		w.Alarms.Raise(alarm.Disk, id, fault+": make room on it, or enlarge it")
		return
	}
	w.Alarms.Clear(alarm.Disk, id)
}
