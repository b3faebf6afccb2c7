package node

import (
	"context"
	"errors"
	"time"
)

const (
	// wholeLog is the hold of a node that does not know yet where the archive ends.
	wholeLog = 1
	// followerHold is the minimum number of archive intervals for which a follower keeps applied entries in its
	// Raft log, if its leader does not report the archive's end.
	followerHold = 3
	// handOverTime is the time in which a node archives its entries after a leadership has ended.
	handOverTime = 10 * time.Second
	// gapPatience is how long a new leader waits for other nodes to archive entries that its own log lacks.
	gapPatience = handOverTime + 2*longestArchiveCheck
)

// follow runs while this node is not the leader. It keeps the entries after the archive's end in the Raft log,
// because this node may lead next.
//
// When a leadership ends, the node archives those entries, because the next leader may have received a snapshot in
// their place. The former leader may be dead, so its followers do that too.
func (a *logArchive) follow(ctx context.Context, now time.Time) {
	end, term := a.source.LeaderHold()
	if a.next > 0 || a.followed > 0 && a.followed != term {
		a.handOver(ctx)
	}
	a.followed, a.patient = term, time.Now().Add(gapPatience)
	a.reset()
	a.waiting.Store(nil)
	a.source.ArchiveAlarm("") // clear the alarm: only the leader reports a late archive
	switch {
	case term == 0 || end == wholeLog: // nothing shows that the archive has advanced
	case end > 0:
		a.holdStored(end)
	case now.Sub(a.marked) >= followerHold*a.interval:
		a.hold(max(a.mark, a.held))
		a.mark, a.marked = a.machine.AppliedIndex(), now
	}
}

// handOver archives the applied entries within handOverTime. If that fails, they stay in the Raft log.
func (a *logArchive) handOver(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, handOverTime)
	defer cancel()
	returned := a.alarmIfHanging()
	err := a.finish(limited)
	returned()
	if err != nil && ctx.Err() == nil {
		a.log.Warn("the log was not archived at the change of leader, and is left to the next leader", "error", err)
	}
}

// finish archives the entries that are applied now, and that the archive lacks. It only continues an archive, and
// leaves its repair to a leader.
func (a *logArchive) finish(ctx context.Context) error {
	if a.failed() { // the log of a failed node may differ from the cluster's
		return nil
	}
	end := a.machine.AppliedIndex()
	if a.next > 0 {
		same, err := a.endsAsKnown(ctx)
		if err != nil {
			return err
		}
		if !same {
			return errors.New("the archive's files have changed")
		}
	} else if _, _, err := a.resume(ctx); err != nil {
		return err
	}
	for a.next > 0 {
		unread := a.readEntries(end)
		if len(a.pending) == 0 {
			return unread
		}
		if err := errors.Join(unread, a.writeSegment(ctx)); err != nil {
			return err
		}
	}
	return nil
}
