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

// A node whose disk is full stops. If all nodes stop, clients cannot delete anything to free space. So when disks
// run low, the leader refuses commands that need space, and keeps the remaining space for commands that free some.
// Before it refuses any, it transfers leadership to a voter with enough space, if there is one.

const (
	// diskInterval is the interval at which a node checks its free space. It bounds how much is written before the
	// node notices a nearly full disk.
	diskInterval = 500 * time.Millisecond
	// yieldTime is the time for which a leader that is low on disk space keeps accepting writes while it tries to
	// transfer leadership. The value is for a LAN. A lower one refuses writes that the next leader could accept.
	yieldTime = 2 * time.Second
)

// diskRefusal holds the leader's refusal of writes while the voters lack disk space.
type diskRefusal struct {
	// refusal is the error result that the leader returns for commands that need disk space, or nil while there is
	// enough space. It is atomic because it is read for every command.
	refusal atomic.Pointer[command.Result]
	mu      sync.Mutex // serialises checkDisks
	low     time.Time  // since when this leader's own disk has been low; zero while it is not
}

// Refusal returns the result with which the leader refuses commands that need space, or nil if there is
// enough space.
func (w *Watcher) Refusal() *command.Result { return w.disk.refusal.Load() }

// WatchDisk measures this node's free disk space periodically, and updates the low-disk alarms, until the node
// stops.
func (w *Watcher) WatchDisk() {
	for w.Sleep(diskInterval, nil) {
		if w.Own.Report().HoldWanted > 0 {
			w.Own.SetHoldWanted(w.spaceWantedForHold())
		}
		if w.Config.MinFreeDisk >= 0 {
			w.MeasureDisk()
		} else {
			w.checkDisks()
		}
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

// checkDisks raises and clears the low-disk alarms, and decides whether this node, as the leader, refuses commands
// that need disk space. It refuses them if too few voters have free space to form a majority, or if its own disk is
// low and no other voter can take over. A single follower with a full disk does not stop writes.
func (w *Watcher) checkDisks() {
	w.disk.mu.Lock()
	defer w.disk.mu.Unlock()
	self, v := w.ServerID(), w.Leadership.Get()
	w.updateDiskAlarm(self)
	if !v.Leading || !v.Ready {
		w.disk.refusal.Store(nil)
		w.disk.low = time.Time{}
		// Only the leader watches the other members' disks, so any other node clears its alarms about them.
		for _, a := range w.Alarms.All() {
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
