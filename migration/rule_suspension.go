package migration

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	ruleInject      = "INJECT"
	ruleReplicating = "REPLICATING"

	// lockPause is the time without a new lock after which a rule counts as complete. lockPoll is the
	// interval at which the rule is polled.
	lockPause = 3 * time.Second
	lockPoll  = 50 * time.Millisecond
)

func countLocks(rule *client.Rule) int64 {
	return rule.LocksOK + rule.LocksReplicating + rule.LocksStuck
}

// awaitLocks waits until a rule of the target has locked its files, and reports whether it may be suspended
// now. Servers lock the files of a large rule in the background, and stop when it is suspended. They do not
// always show when they have finished, so lacksLocks checks the result.
func (r *ruleCopier) awaitLocks(ctx context.Context, p rulePair) (bool, error) {
	for n, since := int64(-1), time.Now(); ; {
		is, err := r.target.GetRule(ctx, p.is.ID)
		switch {
		case err != nil:
			return false, err
		case r.system.rucio: // Rucio's injector is not running
			return is.State != ruleInject, nil
		case is.State == ruleOK || is.State != ruleInject && countLocks(&is) == countLocks(&p.want.Rule):
			return true, nil
		case is.State == ruleReplicating && is.LocksReplicating == 0: // no transfer is pending, so the rule is still locking files
		case countLocks(&is) != n:
			n, since = countLocks(&is), time.Now()
		case time.Since(since) > lockPause:
			return true, nil
		}
		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-time.After(lockPoll):
		}
	}
}

// lacksLocks reports whether the target's suspended rule has fewer locks than the source's rule has OK locks.
// It applies only if all scopes are copied.
func (r *ruleCopier) lacksLocks(p rulePair) bool {
	return p.is.State == ruleSuspended && len(r.cfg.Scopes) == 0 && countLocks(&p.is.Rule) < p.want.LocksOK
}
