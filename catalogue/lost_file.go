package catalogue

import (
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 9, a file whose last good copy is declared bad keeps its datasets, rules and replicas for
// a grace period, because the declaration may be a mistake. If a copy turns out to be good, nothing
// changes. Otherwise rule.LoseFiles declares the file lost.

// SettingLostGrace is the setting that says how long a file without any good copy stays in its datasets
// before it is declared lost.
const SettingLostGrace = "lost-grace"

// DefaultLostGrace is the default time for which a file without a good copy is kept before it is declared lost.
const DefaultLostGrace = 24 * time.Hour

// maxLostGrace is the maximum configurable time for which a file without a good copy is kept before it is declared
// lost. The bound keeps sums of times from overflowing.
const maxLostGrace = maxResurrectWindow

func checkLostGrace(_, value string) error {
	if d, err := time.ParseDuration(value); err != nil || d < 0 || d > maxLostGrace {
		return command.Errorf(command.CodeInvalidValue, "the grace time '%s' must be a time from 0s to %s, such as 24h or 90m", value, maxLostGrace)
	}
	return nil
}

// durationSetting returns the value of a duration setting in microseconds. The parameter usual is the default.
func durationSetting(v kv.View, name string, usual time.Duration) (int64, error) {
	value, err := kv.GetSetting(v, name)
	if err != nil || value == "" {
		return usual.Microseconds(), err
	}
	d, err := time.ParseDuration(value)
	if err != nil {
		return 0, fmt.Errorf("%w: setting %s: %w", kv.ErrRecord, name, err)
	}
	return d.Microseconds(), nil
}

// FilesToLose returns up to limit files that are due to be declared lost, because they have had no good copy for
// the whole grace period. Those that have waited longest come first.
func FilesToLose(v kv.View, now int64, limit int) ([]kv.Ref, error) {
	grace, err := durationSetting(v, SettingLostGrace, DefaultLostGrace)
	if err != nil {
		return nil, err
	}
	return did.FirstTimes(v, kv.TableBadSince, now-grace, limit)
}

// followCopies records whether a file still has a good copy after a command has changed its replicas, since feature
// level 9. declared is set if the command has made a replica BAD. If that leaves no good copy, followCopies sets
// d.BadSince. If the file has a good copy again, it clears BadSince and Lost, and emits the event FileFound. The
// caller stores d.
func followCopies(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *did.DID, declared bool) error {
	good := d.HasGoodCopy()
	if good && !d.Lost && d.BadSince == 0 || !good && (!declared || d.Lost || d.BadSince != 0) {
		return nil
	}
	if waits, err := kv.Reached(tx, kv.Level9); err != nil || !waits {
		return err
	}
	if !good {
		did.SetBadSince(tx, ref, d, at.Time)
		return nil
	}
	did.SetBadSince(tx, ref, d, 0)
	d.Lost = false
	tx.Note(at, changes.Change{Kind: changes.FileFound, Ref: ref, DID: d.Type})
	return nil
}

// checkLost refuses two kinds of registration, since feature level 9: one at an RSE where the file's replica is bad or about
// to be deleted, and one of a lost file without a checksum that proves the same content.
func (c *planCheck) checkLost(p *plannedFile, f *command.NewFile) error {
	i, there := p.d.Replica(c.plan.rse.ID)
	there = there && p.claim == nil
	lost := p.d.Lost || p.d.BadSince != 0
	if !there && !lost || there && c.mayRegisterAgain(f, &p.d.Replicas[i], lost) {
		return nil
	}
	if refuses, err := kv.Reached(c.v, kv.Level9); err != nil || !refuses {
		return err
	}
	if !there {
		return checkComparableChecksum(f, p.d)
	}
	return c.checkBadCopy(p, &p.d.Replicas[i], lost)
}

// mayRegisterAgain reports whether a client may register the file f at an RSE that already has its replica r. That
// is allowed if r's data is present, r is being copied, or r already has the requested state. If the request also
// attaches the file to a dataset, r may be in any state, unless a mover is deleting it. If the file is lost, r must
// be present, or be the client's own upload in progress.
func (c *planCheck) mayRegisterAgain(f *command.NewFile, r *did.Replica, lost bool) bool {
	switch {
	case command.LockOf(r.State) == command.LockOK:
		return true
	case lost:
		return r.State == command.StateCopying && r.Uploader == c.plan.account
	default:
		return c.attached != nil && !r.HasReaper(c.at.Time) || r.State == command.StateCopying || r.State == command.ReplicaState(f.State)
	}
}

// checkBadCopy refuses to register a file at an RSE where its replica is bad or about to be deleted. Registering must
// not make that replica good: the request may predate the declaration that it is bad, or come from an old listing.
func (c *planCheck) checkBadCopy(p *plannedFile, r *did.Replica, lost bool) error {
	bad := lost || r.State == command.StateBad
	if !bad {
		var err error
		if bad, err = did.IsDeclaredBad(c.v, r.RSE, p.ref); err != nil {
			return err
		}
	}
	switch {
	case bad:
		return badCopyError{command.Errorf(command.CodeReplicaExists, "%s:%s has a bad replica at %s: register it at another RSE, "+
			"or have an administrator set the replica to AVAILABLE", p.scope, p.ref.Name, c.plan.rse.Name)}
	case r.MustGo():
		return command.Errorf(command.CodeReplicaExists, "the replica of %s:%s at %s is about to be deleted: register it at another RSE, "+
			"or here once it is gone", p.scope, p.ref.Name, c.plan.rse.Name)
	default:
		return nil
	}
}

// checkComparableChecksum refuses a new replica of a lost file unless the request gives a checksum that the
// catalogue can compare with its own. The new replica would make the file count as recovered, and movers would
// then delete the old copies, which may have been declared bad by mistake.
func checkComparableChecksum(f *command.NewFile, d *did.DID) error {
	if !d.HasChecksum() || did.ChecksumsIn(f).SharesKindWith(d) { // an earlier check has refused any mismatch
		return nil
	}
	return command.Errorf(command.CodeFileMismatch, "%s:%s has no good replica: to register a new one, give its %s", f.Scope, f.Name, did.ChecksumsOf(d).Kinds())
}
