package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// Tasks is a set of operations to apply to every lock of a rule. The rule's DID may contain more files than one
// command may handle, so the DID is queued, and the operations run as later commands work through its files.
type Tasks byte

const (
	// taskCancel cancels the transfers that the rule waits for, which makes their locks stuck.
	taskCancel Tasks = 1 << iota
	// taskReprioritize copies the rule's activity and priority to its transfer requests.
	taskReprioritize
	// taskRetry requests new transfers for those of the rule's copies that have failed or had no source.
	taskRetry
	// taskSplit replaces a rule on a container: it creates one rule on each dataset in the container, and then
	// removes the container's rule.
	taskSplit
)

// startTask schedules an operation on all locks of a rule, such as retrying their transfers. It records the task in
// the rule, and puts the rule's DID in the queue of DIDs whose files' locks must be updated.
func (s *settler) startTask(r *Rule, task Tasks) error {
	r.Tasks |= task
	return s.queue.enqueue(r.DID, r.Number)
}

// runTasks applies a rule's pending operations (r.Tasks), such as canceling or retrying transfers, to the rule's
// locks on this file.
func (f *lockedFile) runTasks(r *Rule) error {
	if r.Tasks&taskRetry != 0 && r.Grouping == command.GroupNone {
		if err := f.relocateStuckLocks(r); err != nil {
			return err
		}
	}
	for i := range f.d.Replicas {
		if !f.d.Replicas[i].LockedBy(r.Number) {
			continue
		}
		was := f.d.Replicas[i].State
		if err := f.runTasksAt(r, i); err != nil {
			return err
		}
		if f.d.Replicas[i].State == was {
			continue
		}
		if err := f.noteReplica(changes.ReplicaChanged, i, was); err != nil {
			return err
		}
	}
	return nil
}

func (f *lockedFile) runTasksAt(r *Rule, i int) error {
	replica := &f.d.Replicas[i]
	if r.Tasks&taskCancel != 0 && replica.State == command.StateCopying {
		if err := f.setReplicaState(i, command.StateUnavailable); err != nil {
			return err
		}
	}
	if r.Tasks&taskReprioritize != 0 {
		if err := transfer.Reprioritize(f.tx, f.ref, replica.RSE, r.Activity, r.Priority); err != nil {
			return err
		}
	}
	if r.Tasks&taskRetry != 0 && command.LockOf(replica.State) == command.LockStuck {
		element, err := rse.SharedByID(f.tx, replica.RSE)
		if err != nil {
			return err
		}
		return f.requestCopy(r, i, element, r.Activity, 1)
	}
	return nil
}
