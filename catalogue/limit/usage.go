package limit

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Usage counts the files and bytes that the rules of an account lock at an RSE. A file counts once for each
// rule that locks it there.
type Usage struct {
	// Account and RSE are the internal numeric ids of the account and the RSE, as used in the store's keys.
	Account, RSE uint32
	rse.Tally
	// Updated is the log time of the last change in microseconds.
	Updated int64
}

const usageFormat = 1

func usageKey(account, rse uint32) []byte {
	return kv.AppendID(kv.IDKey(kv.TableAccountUsage, account), rse)
}

// AppendUsage appends the record of a usage, which ParseUsage reads.
func AppendUsage(b []byte, u *Usage) []byte {
	b = binary.AppendVarint(append(b, usageFormat), u.Updated)
	return binary.AppendUvarint(binary.AppendUvarint(b, u.Files), u.Bytes)
}

// ParseUsage decodes a usage from its key and its value.
func ParseUsage(key, value []byte) (u Usage, err error) {
	account, rest, err := kv.ParseID(key[1:])
	if err != nil {
		return u, err
	}
	element, _, err := kv.ParseID(rest)
	if err != nil {
		return u, err
	}
	r := kv.NewRecordReader(value, usageFormat)
	u = Usage{Account: account, RSE: element, Updated: r.Varint(), Files: r.Uvarint(), Bytes: r.Uvarint()}
	return u, kv.RecordError(r.Done(), "usage of account", fmt.Sprint(account))
}

// GetUsage returns the files and bytes that the rules of an account lock at an RSE.
func GetUsage(v kv.View, account, rse uint32) (Usage, error) {
	key := usageKey(account, rse)
	b, found, err := v.Get(key)
	if err != nil || !found {
		return Usage{Account: account, RSE: rse}, err
	}
	return ParseUsage(key, b)
}

// UsageOf returns the usage of an account at every RSE where its rules lock or have locked
// anything, in ascending order of RSE number.
func UsageOf(v kv.View, account uint32) iter.Seq2[Usage, error] {
	low := kv.IDKey(kv.TableAccountUsage, account)
	return kv.Records(v, low, kv.PrefixEnd(low), ParseUsage)
}

// AllUsage returns the usage of every account, in ascending order of account and RSE number.
func AllUsage(v kv.View) iter.Seq2[Usage, error] {
	low := []byte{kv.TableAccountUsage}
	return kv.Records(v, low, kv.PrefixEnd(low), ParseUsage)
}

type usageID struct{ account, rse uint32 }

// UsageChanges collects a command's changes to the files and bytes that accounts use at RSEs, so that each usage
// record is read and written once. The zero value is ready to use.
type UsageChanges struct {
	changes    map[usageID]*usageDelta
	unlocked   map[usageID]int64
	allowances map[uint32]*Allowance // calculators of remaining quota created so far, by account number
}

type usageDelta struct{ files, bytes int64 }

// Add adds locks of an account at an RSE, and the sum of their bytes. Both numbers may be negative.
func (c *UsageChanges) Add(account, rse uint32, files, bytes int64) {
	at := usageID{account, rse}
	if c.changes[at] == nil {
		if c.changes == nil {
			c.changes = map[usageID]*usageDelta{}
		}
		c.changes[at] = &usageDelta{}
	}
	c.changes[at].files += files
	c.changes[at].bytes += bytes
	if a := c.allowances[account]; a != nil {
		a.applyChanges(rse, bytes, 0)
	}
}

// NoteUnlocked adjusts the remaining quota that this command has computed for an account, after a change in the
// account's unlocked bytes at an RSE. These are the bytes of the replicas that it has registered and no rule locks,
// which count against its quota too. It stores nothing; the caller stores the change in rse.Claims.Unlocked.
func (c *UsageChanges) NoteUnlocked(account, rse uint32, bytes int64) {
	if c.unlocked == nil {
		c.unlocked = map[usageID]int64{}
	}
	c.unlocked[usageID{account, rse}] += bytes
	if a := c.allowances[account]; a != nil {
		a.applyChanges(rse, 0, bytes)
	}
}

// Frees reports whether the collected changes reduce any account's usage at an RSE.
func (c *UsageChanges) Frees() bool {
	for _, d := range c.changes {
		if d.files < 0 || d.bytes < 0 {
			return true
		}
	}
	return false
}

// changedBytes returns the net change, not yet stored, in the bytes that an account's rules lock at an RSE.
func (c *UsageChanges) changedBytes(account, rse uint32) int64 {
	if change := c.changes[usageID{account, rse}]; change != nil {
		return change.bytes
	}
	return 0
}

// Write stores the collected changes and forgets them. An error is a failure of the store, or
// kv.ErrRecord if a usage would fall below zero.
func (c *UsageChanges) Write(tx changes.Tx, at kv.Stamp) error {
	holders := make([]usageID, 0, len(c.changes))
	for h := range c.changes {
		holders = append(holders, h)
	}
	slices.SortFunc(holders, func(a, b usageID) int { return cmp.Or(cmp.Compare(a.account, b.account), cmp.Compare(a.rse, b.rse)) })
	for _, h := range holders {
		d := c.changes[h]
		u, err := GetUsage(tx, h.account, h.rse)
		if err != nil {
			return err
		}
		// Check only the file count for underflow. The byte count may overflow, since many rules can lock a large
		// file: it wraps around, and is correct again once enough locks are removed.
		if d.files < 0 && uint64(-d.files) > u.Files {
			return fmt.Errorf("%w: the usage of account %d at RSE %d falls below zero", kv.ErrRecord, h.account, h.rse)
		}
		if err := rse.AddSample(tx, at, historyKey(h.account, h.rse), rse.Sample{Time: u.Updated, Tally: u.Tally}); err != nil {
			return err
		}
		u.Files += uint64(d.files)
		u.Bytes += uint64(d.bytes)
		u.Updated = at.Time
		tx.Put(usageKey(h.account, h.rse), AppendUsage(nil, &u))
	}
	*c = UsageChanges{}
	return nil
}
