package catalogue

import (
	"bytes"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// The history tables of rules and of bad replicas are pruned as they grow. Since feature level 9, a command that
// adds records to such a table also examines the next few records and deletes those that are too old. This
// bounds the table without a background task on the leader.

// SettingHistory names the cluster setting for how long the catalogue keeps the history of rules, and the records
// of replicas that were declared bad or suspicious.
const SettingHistory = "history"

// DefaultHistory is the default value of SettingHistory.
const DefaultHistory = 90 * 24 * time.Hour

// looksPerRecord is the number of history records that a command checks for expiry per record that it adds. The
// value 2 keeps the expired but undeleted records below about half of a table.
const looksPerRecord = 2

func checkHistory(_, value string) error {
	if d, err := time.ParseDuration(value); err != nil || d < 0 || d > maxResurrectWindow {
		return command.Errorf(command.CodeInvalidValue, "the history '%s' must be a time from 0s to %s, such as 2160h", value, maxResurrectWindow)
	}
	return nil
}

// ForgetOld prunes a history table after the command has added records to it. It calls forget for the next
// few records, in proportion to added. forget must delete the record if it is older than before, a log
// time in microseconds, and no longer needed.
func ForgetOld(tx changes.Tx, at kv.Stamp, table byte, added int, forget func(key, value []byte, before int64) error) error {
	if added == 0 {
		return nil
	}
	if bounded, err := kv.Reached(tx, kv.Level9); err != nil || !bounded {
		return err
	}
	kept, err := durationSetting(tx, SettingHistory, DefaultHistory)
	if err != nil {
		return err
	}
	place, low := kv.SystemKey(fmt.Sprintf("history/%x", table)), []byte{table}
	from, found, err := tx.Get(place)
	if err != nil {
		return err
	}
	if !found {
		from = low
	}
	var keys, values [][]byte
	next := low // the next scan restarts at the table's first record if this scan reaches the end
	err = tx.Scan(from, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		if len(keys) == added*looksPerRecord {
			next = bytes.Clone(key)
			return false, nil
		}
		keys, values = append(keys, bytes.Clone(key)), append(values, bytes.Clone(value))
		return true, nil
	})
	if err != nil {
		return err
	}
	for i, key := range keys {
		if err := forget(key, values[i], at.Time-kept); err != nil {
			return err
		}
	}
	tx.Put(place, next)
	return nil
}

// forgetDeclarations deletes old records of replicas having been declared bad or suspicious. It keeps those that
// still describe a replica's current state. added is the number of such records that the command has added.
func forgetDeclarations(tx changes.Tx, at kv.Stamp, added int) error {
	looks := 10 * looksPerRecord * added
	return ForgetOld(tx, at, kv.TableBadReplica, added, func(key, value []byte, before int64) error {
		k, err := did.ParseBadKey(key[1:])
		if err != nil {
			return err
		}
		r, err := did.ParseBadReplica(value)
		if err != nil || r.Updated >= before || r.State == command.BadStateBad || r.State == command.BadStateTemporarilyUnavailable {
			return err
		}
		keepsFindings, err := kv.Reached(tx, kv.Level11)
		if err != nil {
			return err
		}
		if r.ProvesDamage() || keepsFindings && r.IsFinding() {
			if still, err := isDamaged(tx, at, k, &looks); err != nil || still {
				return err
			}
		}
		if needed, err := holdsBackPurge(tx, k.Ref, r.State, r.ByStranger, r.Created); err != nil || needed {
			return err
		}
		element, err := rse.SharedByID(tx, k.RSE)
		if err != nil {
			return err
		}
		tx.Delete(key)
		tx.Delete(did.BadStateKey(byte(r.State), k.RSE, k.Ref, k.Revision))
		tx.Note(at, changes.BadChange(changes.BadDeleted, k.Ref, element.Name, r.State, 0))
		return nil
	})
}

// holdsBackPurge reports whether a declaration is a trusted report of suspicion that was made while the file had a
// copy in the trash, and that copy is still there. Since feature level 12, such a report does not expire for the purge.
func holdsBackPurge(v kv.View, file kv.Ref, state command.BadState, byStranger bool, created int64) (bool, error) {
	if reached, err := kv.Reached(v, kv.Level12); err != nil || !reached || state != command.BadStateSuspicious || byStranger {
		return false, err
	}
	for oldest, err := range trash.Named(v, file, 0) {
		return err == nil && oldest.Deleted <= created, err
	}
	return false, nil
}

// isDamaged reports whether the replica that a bad-replica record refers to exists and was found damaged. looks is
// the remaining budget of record reads; if it runs out, the replica counts as damaged.
func isDamaged(v kv.View, at kv.Stamp, k did.BadKey, looks *int) (bool, error) {
	d, found, err := did.Load(v, k.Ref)
	if err != nil || !found {
		return false, err
	}
	i, found := d.Replica(k.RSE)
	if !found {
		return false, nil
	}
	suspicion, err := did.SuspicionOf(v, k.Ref, &d.Replicas[i], at.Time, looks)
	return suspicion.Damaged || *looks <= 0, err
}

// forgetBadPFNs deletes old records of PFNs that were declared bad or unavailable but match no known replica.
func forgetBadPFNs(tx changes.Tx, at kv.Stamp, added int) error {
	return ForgetOld(tx, at, kv.TableBadPFN, added, func(key, value []byte, before int64) error {
		r, err := did.ParseBadPFN(value)
		if err == nil && max(r.Created, r.Expires) < before {
			tx.Delete(key)
		}
		return err
	})
}
