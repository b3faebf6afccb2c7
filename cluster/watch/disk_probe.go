package watch

import "context"

// ProbeOwnDisk syncs this leader's log while writes wait and no append runs. It runs until epoch ends. Start it with
// the term, because the term's first entry waits for apply too.
//
// Only a running write of the log shows that a disk hangs. But a read that hangs, in apply or in the check of a login,
// keeps the leader from starting its next append. The probe takes the place of that append. On a working disk, it
// ends at once, however long the writes wait.
func (w *Watcher) ProbeOwnDisk(epoch context.Context, hasWaitingWrites func() bool) {
	var waitedAt uint64 // the end of the log at the last look, if a write was waiting then
	for {
		onset := w.timeForNearest(stallOnset)
		pause := onset + w.Store.WriteTime() // a slow disk must not spend most of its time on probes
		if onset == 0 {
			pause = w.pollIntervals(2)
		}

		isRunning := w.Sleep(pause, epoch.Done())
		if !isRunning || epoch.Err() != nil {
			return
		}

		hasSuccessor := onset > 0
		switch last := w.Raft().LastIndex(); {
		case !hasSuccessor || !hasWaitingWrites():
			waitedAt = 0
		case last != waitedAt:
			waitedAt = last
		default:
			_ = w.Store.Probe(epoch) // the store reports a failed write itself
		}
	}
}
