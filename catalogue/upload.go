package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// An upload takes three commands: it registers replicas that are COPYING, adds a rule for them, and sets them to
// AVAILABLE once the storage has the bytes. Since feature level 9, an account without any privilege may do all three.

const (
	// uploadTime is the maximum time that an upload may take, in microseconds. After that, package rule
	// handles the upload as timed out (rule.EndTemporary).
	uploadTime = 24 * 3600 * 1_000_000
	// unlockedLifetime applies if an account without the privilege to register replicas registers one within its
	// quota. It is the time, in microseconds, after which that replica may be deleted unless a rule locks it. An
	// hour before that time, the leader creates such a rule if the account still has the quota.
	unlockedLifetime = uploadTime + 3600*1_000_000
)

// Upload is an entry in the index of replicas that are checked one day (uploadTime) after their registration.
// Uploads are checked for a timeout. Replicas that an unprivileged account registered within its quota are checked
// for whether they need a rule to keep them.
type Upload struct {
	File    kv.Ref
	RSE     uint32
	Account uint32
	at      int64 // log time at which the upload times out
}

// IsOf reports whether r is still the replica that the upload registered, and not one that was created later for
// the same file and RSE.
func (u *Upload) IsOf(r *did.Replica) bool { return r.Created <= u.at-uploadTime }

// NeedsLock reports whether the replica will become deletable unlockedLifetime after its registration, unless the
// uploader gets a rule that locks it. That is the case if the replica still has the tombstone (deletion time) from
// its registration, or will get that tombstone back when its locks are released.
func (u *Upload) NeedsLock(r *did.Replica) bool {
	end := u.at - uploadTime + unlockedLifetime
	return len(r.Locks) == 0 && r.Tombstone == end || r.Borrowed && r.Returns == end
}

func (p *replicaPlan) putUpload(tx changes.Tx, at kv.Stamp, file kv.Ref) {
	tx.Put(uploadKey(at.Time+uploadTime, p.rse.ID, file), kv.AppendID(nil, p.account))
}

func uploadKey(at int64, element uint32, file kv.Ref) []byte {
	return kv.AppendRef(kv.AppendID(kv.TimeKey(kv.TableUpload, at), element), file)
}

// DueUploads returns up to limit uploads whose check is due at the log time now, the earliest first.
func DueUploads(v kv.View, now int64, limit int) (due []Upload, err error) {
	err = scanExpiries(v, kv.TableUpload, now, func(e expiryEntry, value []byte) (bool, error) {
		if len(due) >= limit {
			return false, nil
		}
		account, _, err := kv.ParseID(value)
		due = append(due, Upload{File: e.Ref, RSE: e.Rse, Account: account, at: e.At})
		return true, err
	})
	return due, err
}

// Forget removes an upload from the index of uploads that are checked for a timeout.
func (u *Upload) Forget(tx kv.Writer) { tx.Delete(uploadKey(u.at, u.RSE, u.File)) }

// applyLimits enforces the quota and the lifetime of the replicas that a command is about to register. needsRoom is
// set if the issuer has no privilege to register them, and may do so only because it has free quota. That quota has
// then been checked already, and the replicas expire unless a rule locks them.
func (p *replicaPlan) applyLimits(at kv.Stamp, needsRoom bool) error {
	if !needsRoom {
		return p.witness.CheckRoom(p.rse, p.bytes-min(p.freed, p.bytes))
	}
	p.setTombstones(at.Time + unlockedLifetime)
	return nil
}

// checkLifetime refuses an item that asks for a later tombstone than applyLimits would leave to its new replica.
func (c *planCheck) checkLifetime(f *command.NewFile) error {
	if !c.needsRoom || f.Tombstone <= c.at.Time+unlockedLifetime {
		return nil
	}

	refusesLaterTombstone, err := kv.Reached(c.v, kv.Level21)
	if err != nil {
		return err
	}
	if !refusesLaterTombstone {
		return nil
	}
	return command.Errorf(command.CodeLaterTombstone, "Replica %s:%s on RSE %s would get a tombstone within 25 hours, because only a quota permits it",
		f.Scope, f.Name, c.plan.rse.Name)
}

// setTombstones makes the new replicas deletable at the log time end, unless their tombstone (deletion time) is
// already earlier. A rule that locks a replica removes its tombstone.
func (p *replicaPlan) setTombstones(end int64) {
	p.needsRoom = true
	for i := range p.files {
		f := &p.files[i]
		if f.isKept {
			continue
		}
		at, _ := f.d.Replica(p.rse.ID)
		if r := &f.d.Replicas[at]; r.Tombstone == 0 || r.Tombstone > end {
			r.Tombstone = end
		}
	}
}

// checkUploaded refuses to complete an upload whose checksum differs from the catalogue's. Since feature level 13, it
// refuses such a checksum for any replica that is set to AVAILABLE. If the file's last good copy has been declared bad
// since an upload began, the upload must have a checksum to compare. Below feature level 9 nothing is checked, because
// older members do not know the command's checksum fields.
func checkUploaded(v kv.View, r EditedReplica, f *command.ReplicaChange) error {
	available := command.ReplicaState(f.State) == command.StateAvailable
	arrives := available && r.Replica.IsUpload()
	if !arrives && f.Adler32 == "" && f.Md5 == "" && f.Sha256 == "" {
		return nil
	}
	level, err := kv.FeatureLevel(v)
	if err != nil || level < kv.Level9 {
		return err
	}
	compares := arrives || available && level >= kv.Level13
	d, uploaded := r.File(), &command.NewFile{Scope: f.Scope, Name: f.Name, Adler32: f.Adler32, Md5: f.Md5, Sha256: f.Sha256}
	if err := names.CheckChecksums(uploaded); err != nil || !compares {
		return err
	}
	if err := checkKnown(uploaded, d, true); err != nil || !arrives || r.Replica.Created > d.BadSince {
		return err
	}
	return checkComparableChecksum(uploaded, d)
}
