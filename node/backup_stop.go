package node

import (
	"context"
	"time"
)

// backupStopTime is how long a stopping node waits for the backup storage.
const backupStopTime = 3 * time.Second

// stopBackups waits for the scheduled backups and the archive, whose context has ended, and archives the rest of the
// log. A call to a hanging folder cannot be cancelled, so stopBackups leaves it behind after backupStopTime.
func (n *Node) stopBackups(ctx context.Context) {
	if n.scheduled == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, backupStopTime)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		n.scheduled.running.Wait()
		if n.scheduled.archive == nil || n.Err() != nil { // the log of a failed node may differ from the cluster's
			done <- nil
			return
		}
		done <- n.scheduled.archive.finish(ctx)
	}()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		n.logger.Warn("the backup storage may lack the latest writes: keep this node's data folder", "to", n.scheduled.To, "error", err)
	}
}

// finish archives the applied entries that the archive lacks. Followers do that too, because a cluster that is being
// stopped loses its leader before its last node. They only continue an archive, and leave its repair to a leader.
func (a *logArchive) finish(ctx context.Context) error {
	if a.next == 0 {
		if _, _, err := a.resume(ctx); err != nil || a.next == 0 {
			return err
		}
	}
	for {
		if err := a.readEntries(); err != nil || len(a.pending) == 0 {
			return err
		}
		if err := a.writeSegment(ctx); err != nil {
			return err
		}
	}
}
