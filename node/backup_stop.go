package node

import (
	"context"
	"time"
)

// backupStopTime is how long a stopping node waits for the backup storage.
const backupStopTime = 3 * time.Second

// stopBackups waits for the scheduled backups and the archive, whose context has ended, and archives the rest of the
// log. Followers do that too, because a cluster that is being stopped loses its leader before its last node.
// A call to a hanging folder cannot be cancelled, so stopBackups leaves it behind after backupStopTime.
func (n *Node) stopBackups(ctx context.Context) {
	if n.scheduled == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, backupStopTime)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		n.scheduled.running.Wait()
		if n.scheduled.archive == nil {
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
