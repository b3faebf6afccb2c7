package damage

import (
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// changedPrefix is the prefix of the reason that is recorded when a replica's file was modified on the
	// storage.
	changedPrefix = "changed after its registration: "
	// reportDelay is the longest that a mover's report is expected to take to reach the log. If a storage's
	// clock seems to be behind by less than this, the difference is put down to that delay and is not
	// corrected.
	reportDelay = 10 * time.Second
	// mostAhead limits the correction of modification times for a storage whose clock runs ahead. A clock that
	// is further ahead is not corrected: it may have jumped since the file was written, so a correction could
	// hide an edit.
	mostAhead = time.Hour
)

// declareChanged marks a replica as changed if its stored file was modified after it arrived, and otherwise clears that
// mark. A changed replica stays available, but no longer counts as a good or verified copy. No mover overwrites it
// until an account declares it bad.
func declareChanged(tx changes.Tx, at kv.Stamp, c *command.DeclareDamaged, element *rse.RSE, account uint32) ([]byte, error) {
	if c.Modified < 0 || c.Clock <= 0 {
		return nil, command.Errorf(command.CodeInvalidObject, "the modification time of %s:%s and the clock of its storage must be after 1970", c.Scope, c.Name)
	}
	edits := catalogue.NewReplicaEdits(tx, at)
	r, found, err := edits.Find(element, c.Scope, c.Name)
	switch {
	case err != nil:
		return nil, err
	case !found:
		return nil, command.Errorf(command.CodeReplicaNotFound, "%s:%s has no replica at %s", c.Scope, c.Name, element.Name)
	case c.Version != 0 && r.Replica.Revision != c.Version:
		return nil, command.Errorf(command.CodeVersionMismatch, "the replica of %s:%s at %s has changed since it was read", c.Scope, c.Name, element.Name)
	}
	switch edited, err := isEdited(tx, at.Time, c, element, r.Replica); {
	case err != nil:
		return nil, err
	case !edited:
		edits.ClearChanged(r)
		if err := edits.Write(tx); err != nil {
			return nil, err
		}
		return encodeResult(0)
	case r.Replica.Changed:
		return encodeResult(command.BadStateSuspicious)
	}
	if r.Replica.State != command.StateAvailable {
		if reported, err := isOnlyReported(tx, r.Ref(), r.Replica); err != nil {
			return nil, err
		} else if !reported {
			return encodeResult(0)
		}
		edits.SetState(r, command.StateAvailable)
	}
	r.Replica.Changed, r.Replica.Verified = true, 0
	edits.Touch(r)
	edits.Declare(r, did.BadReplica{State: command.BadStateSuspicious, Account: account, Reason: changedPrefix + c.Reason})
	if err := edits.Write(tx); err != nil {
		return nil, err
	}
	return encodeResult(command.BadStateSuspicious)
}

// isEdited reports whether a person may have edited the stored file of a replica, judging by its modification time.
// It also returns true for a replica that is already marked as changed, except in two cases that were marked by
// mistake below feature level 11: the RSE has hashed paths, where people edit no files, or the file was last
// modified before the RSE was created.
func isEdited(v kv.View, now int64, c *command.DeclareDamaged, element *rse.RSE, r *did.Replica) (bool, error) {
	if level11, err := kv.Reached(v, kv.Level11); err != nil || !level11 {
		return r.Changed || modifiedAfter(c, now, r.WrittenAt()), err
	}
	upgraded, err := kv.Level11Time(v)
	since := did.EditsCountFrom(element, r.WrittenAt(), upgraded)
	if r.Changed && since != 0 {
		return r.WrittenAt() >= element.Created || modifiedAfter(c, now, element.Created), err
	}
	return since != 0 && modifiedAfter(c, now, since), err
}

// modifiedAfter reports whether the stored file that c reports on was modified after the log time written. It
// allows for the offset between the storage's clock and now, the current log time.
func modifiedAfter(c *command.DeclareDamaged, now, written int64) bool {
	behind := now - c.Clock
	if behind < -mostAhead.Microseconds() || behind > 0 && behind <= reportDelay.Microseconds() {
		behind = 0
	}
	return c.Modified > written-behind
}

// isOnlyReported reports whether a replica awaits repair only because clients have reported it as
// suspicious. In that case, no account has examined the file or declared it bad.
func isOnlyReported(v kv.View, ref kv.Ref, r *did.Replica) (bool, error) {
	if r.State != command.StateCopying && r.State != command.StateBad {
		return false, nil
	}
	keys, err := did.DeclarationKeys(v, command.BadStateBad, r.RSE, ref)
	if err != nil || len(keys) == 0 {
		return false, err
	}
	last, err := did.MustLoadBadReplica(v, keys[len(keys)-1])
	return strings.HasPrefix(last.Reason, command.ReasonReported) && strings.Contains(last.Reason, " times as suspicious"), err
}
