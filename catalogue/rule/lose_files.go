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

// awaitGoodCopy makes the rules of a file wait for a good copy. A replica that is BAD without a declaration keeps its
// locks stuck: a COPYING one without a request would look as if a client uploads it.
func (f *lockedFile) awaitGoodCopy() error {
	for i := range f.d.Replicas {
		if f.d.Replicas[i].State != command.StateBad || len(f.d.Replicas[i].Locks) == 0 {
			continue
		}
		if declared, err := f.mayBeGood(i); err != nil {
			return err
		} else if !declared {
			continue
		}
		if err := f.moveReplica(i, command.StateCopying); err != nil {
			return err
		}
		if err := f.noteReplica(changes.ReplicaChanged, i, command.StateBad); err != nil {
			return err
		}
	}
	did.Put(f.tx, f.ref, f.d)
	return nil
}

// mayBeGood reports whether a replica was declared bad, and the file waits for one that turns out good.
func (f *lockedFile) mayBeGood(i int) (bool, error) {
	if f.d.BadSince == 0 {
		return false, nil
	}
	return did.IsDeclaredBad(f.tx, f.d.Replicas[i].RSE, f.ref)
}

// welcome deals with a file that has a good copy again. Rules that lock other copies, which are still bad,
// take new ones from anywhere, as for every bad replica, and bad copies that no rule locks may be deleted. A
// file that was lost is locked again by the rules on it.
func (s *settler) welcome(ref kv.Ref) error {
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
	if err := s.recover(ref); err != nil {
		return err
	}
	if d.Ruled && !d.IsLocked() {
		return s.enqueue(ref)
	}
	return nil
}

// LoseFiles executes command.LoseFiles: it gives up files that have been without any good copy for longer
// than the grace time. They lose their locks and leave their datasets, and their replicas may be deleted. A
// file that can be read from an archive waits on. Only the cluster itself proposes it.
func LoseFiles(tx changes.Tx, at kv.Stamp, c *command.LoseFiles) ([]byte, error) {
	if at.Issuer != "" {
		return nil, command.Errorf(command.CodeAccessDenied, "the cluster itself gives up files, not %s", at.Issuer)
	}
	s, err := newSettler(tx, at, int(max(c.Limit, 1)))
	if err != nil {
		return nil, err
	}
	due, err := catalogue.FilesToLose(tx, at.Time, s.left)
	if err != nil {
		return nil, err
	}
	for _, ref := range due {
		if s.left <= 0 {
			break
		}
		if err := s.giveUp(ref); err != nil {
			return nil, err
		}
	}
	if err := s.workFresh(); err != nil {
		return nil, err
	}
	return nil, s.finish()
}

// archivePause is the minimum time before a file in a good archive is examined again, in microseconds.
const archivePause int64 = 24 * 60 * 60 * 1_000_000

// giveUp ends the grace time of a file.
func (s *settler) giveUp(ref kv.Ref) error {
	s.left--
	d, err := did.MustLoad(s.tx, ref)
	if err != nil {
		return err
	}
	packed, err := did.InGoodArchive(s.tx, ref, d)
	if err != nil {
		return err
	}
	if packed { // the grace time may be 0, so it does not say when to look again
		did.SetBadSince(s.tx, ref, d, s.at.Time+archivePause)
		did.Put(s.tx, ref, d)
		return nil
	}
	for i := range d.Replicas {
		s.left -= len(d.Replicas[i].Locks) / freeRules
	}
	return (&lockedFile{settler: s, ref: ref, d: d}).lose()
}
