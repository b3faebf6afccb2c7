package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// A file without any good copy keeps its locks until the grace time is over
// (catalogue.SettingLostGrace). Its locked replicas are COPYING, like those of a new rule for such
// a file. No copy is requested, because it would overwrite a replica that may turn out to be good.

// awaitGoodCopy handles a file without a good copy: it sets the locked replicas that were declared bad to COPYING,
// so that their rules wait instead of being stuck. A replica that is in the state BAD without such a declaration
// stays BAD: as COPYING with no transfer request, it would be mistaken for a client's upload.
func (f *lockedFile) awaitGoodCopy() error {
	for i := range f.d.Replicas {
		if f.d.Replicas[i].State != command.StateBad || len(f.d.Replicas[i].Locks) == 0 {
			continue
		}
		if declared, err := f.awaitsRecheck(i); err != nil {
			return err
		} else if !declared {
			continue
		}
		if err := f.setReplicaState(i, command.StateCopying); err != nil {
			return err
		}
		if err := f.noteReplica(changes.ReplicaChanged, i, command.StateBad); err != nil {
			return err
		}
	}
	did.Put(f.tx, f.ref, f.d)
	return nil
}

// awaitsRecheck reports whether replica i was declared bad, and the file is in the grace period before it is declared
// lost. The replica may then still turn out to be good.
func (f *lockedFile) awaitsRecheck(i int) (bool, error) {
	if f.d.BadSince == 0 {
		return false, nil
	}
	return did.IsDeclaredBad(f.tx, f.d.Replicas[i].RSE, f.ref)
}

// restoreFoundFile handles a file that has a good copy again. Locked replicas that are still bad are copied
// again from any source, and unlocked ones may be deleted. If the file was lost, its rules lock it again.
func (s *settler) restoreFoundFile(ref kv.Ref) error {
	d, err := did.MustLoad(s.tx, ref)
	if err != nil {
		return err
	}
	for i := range d.Replicas {
		bad, err := did.IsDeclaredBad(s.tx, d.Replicas[i].RSE, ref)
		if err != nil {
			return err
		}
		if !bad {
			continue
		}
		if _, err := s.allowAnySource(&d.Replicas[i]); err != nil {
			return err
		}
	}
	if err := s.recoverFile(ref); err != nil {
		return err
	}
	if d.Ruled && !d.IsLocked() {
		return s.queue.enqueue(ref)
	}
	return nil
}

// LoseFiles executes command.LoseFiles: it marks files as lost that have had no good copy for longer than the
// grace time. They lose their locks and leave their datasets, and their replicas may be deleted. A file that
// can be read from an archive keeps waiting. Only the cluster itself may propose the command.
func LoseFiles(tx changes.Tx, at kv.Stamp, c *command.LoseFiles) ([]byte, error) {
	if at.Issuer != "" {
		return nil, command.Errorf(command.CodeAccessDenied, "the cluster itself gives up files, not %s", at.Issuer)
	}
	s, err := newSettler(tx, at, int(max(c.Limit, 1)))
	if err != nil {
		return nil, err
	}
	due, err := catalogue.FilesToLose(tx, at.Time, s.budget)
	if err != nil {
		return nil, err
	}
	for _, ref := range due {
		if s.budget <= 0 {
			break
		}
		if err := s.endGraceTime(ref); err != nil {
			return nil, err
		}
	}
	if err := s.settleQueued(); err != nil {
		return nil, err
	}
	return nil, s.finish()
}

// archivePause is the minimum time, in microseconds, between checks of whether a file is lost, if the file has no
// good replica but can still be read from an archive that contains it.
const archivePause int64 = 24 * 60 * 60 * 1_000_000

// endGraceTime marks a file as lost after it has waited in vain for a good copy. If the file can still be read from
// an archive (such as a ZIP file) with a good copy, it extends the wait instead.
func (s *settler) endGraceTime(ref kv.Ref) error {
	s.budget--
	d, err := did.MustLoad(s.tx, ref)
	if err != nil {
		return err
	}
	packed, err := did.InGoodArchive(s.tx, ref, d)
	if err != nil {
		return err
	}
	// The file has no good replica, but can be read from an archive file (such as a ZIP file), so it is not lost. A
	// file is declared lost once a grace time has passed since its BadSince. Set BadSince to a future time to
	// postpone the next check by archivePause. The current time would not do, because the grace time may be 0.
	if packed {
		did.SetBadSince(s.tx, ref, d, s.at.Time+archivePause)
		did.Put(s.tx, ref, d)
		return nil
	}
	for i := range d.Replicas {
		s.budget -= len(d.Replicas[i].Locks) / rulesPerFile
	}
	return (&lockedFile{settler: s, ref: ref, d: d}).markLost()
}
