package trash

import (
	"encoding/binary"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Folder is the name of the folder on a storage into which deleted files are moved.
const Folder = names.TrashFolder

// Task is the job that a mover has yet to do for a file in the trash. Its values are letters that are stored in
// records, so they must not change.
type Task byte

// The jobs that a mover can have for a file in the trash. A file without a job stays there until it expires.
const (
	TaskNone    Task = 0
	TaskConfirm Task = 'C' // no mover has confirmed that the file is in the trash
	TaskRestore Task = 'R'
	TaskPurge   Task = 'P' // delete permanently; since feature level 11, used only if an account has asked for the purge
	TaskExpire  Task = 'E' // delete because the entry is old or space is short; rechecked whenever a mover leases the job
)

// Entry is a file in the trash.
type Entry struct {
	// ID identifies the trash entry: it is the catalogue's revision number at the command that added the entry. It
	// is stored in the record's key.
	ID  uint64
	RSE uint32
	// File identifies the DID. It is zero for a quarantined file, which is on the storage but has no DID. Owner is
	// the number of the account that owned the DID.
	File  kv.Ref
	Owner uint32
	// Path is the file's original path, and TrashPath its current path, in the form that rse.Protocol.PFN takes.
	// They are equal if the storage could not move the file.
	Path, TrashPath string
	// Bytes is the size on the storage. The checksums are empty if the stored content may differ from the
	// catalogue's record.
	Bytes                uint64
	Adler32, MD5, SHA256 string
	Release              did.Release
	// Deleted is the log time at which the entry was added, MoverTime the mover's clock at that time, and Keep how
	// long the file stays in the trash. All are in microseconds.
	Deleted, MoverTime, Keep int64
	Task                     Task
	// Lease is the number of the latest lease on the entry's task, or 0 once its mover has reported a result.
	// Until is the log time before which no mover can lease the task.
	Lease uint64
	Until int64
	// Permanent is set if restoring the file creates a replica without a tombstone, so that movers do not delete
	// it.
	Permanent bool
	// Error is the reason why the last task failed.
	Error string
	// SupersededCopyOf is set, since feature level 14, if the stored file is a copy that was declared bad, or whose
	// file has an accepted edit. It is the log time at which its DID was created, which tells that DID from others
	// with its name.
	SupersededCopyOf int64
	// Tried is the log time of the latest attempt to purge the file at an RSE that keeps last copies. Pause is set if an
	// attempt has kept the file, and is the time between that attempt and the next one.
	Tried, Pause int64
	// Deliberate is set, since feature level 20, if an account has stated that it deletes the entry's file.
	Deliberate bool
	// Awaits says, since feature level 20, what a kept entry waits for. Read it with Waits.
	Awaits Wait
	// FormerDatasets has, since feature level 20, the datasets that the file has left with its last replica, and that
	// still exist.
	FormerDatasets []kv.Ref
	// LastAttached is the log time of the file's latest attachment to a dataset that it has left. It is stored only with
	// FormerDatasets.
	LastAttached int64
	// GUID is the file's GUID, since feature level 20, if a rename may have made the entry. See NoteGUID.
	GUID string
}

const (
	entryFormat = 1
	// entryFormatSHA256 ends with a SHA-256. It is used only for entries that have one.
	entryFormatSHA256 = 2
	// entryFormatKept appends SupersededCopyOf, Tried and Pause to that format. It is used only for entries that
	// have one.
	entryFormatKept = 3
	// entryFormatDeliberate appends Deliberate, Awaits, GUID and FormerDatasets to that format. It is used only for entries
	// that have one.
	entryFormatDeliberate = 4
)

// AppendEntry appends the stored encoding of a trash entry to b. ParseEntry decodes it.
func AppendEntry(b []byte, e *Entry) []byte {
	format := byte(entryFormat)
	switch {
	case e.Deliberate || e.Waits() != AwaitsCopy || e.GUID != "" || len(e.FormerDatasets) > 0:
		format = entryFormatDeliberate
	case e.SupersededCopyOf != 0 || e.Tried != 0 || e.Pause != 0:
		format = entryFormatKept
	case e.SHA256 != "":
		format = entryFormatSHA256
	}
	b = append(b, format, byte(e.Task))
	for _, n := range [...]uint64{uint64(e.RSE), uint64(e.File.Scope), uint64(e.Owner), e.Bytes, e.Lease} {
		b = binary.AppendUvarint(b, n)
	}
	for _, text := range [...]string{e.File.Name, e.Path, e.TrashPath, e.Adler32, e.MD5, e.Error} {
		b = kv.AppendString(b, text)
	}
	for _, t := range [...]int64{e.Deleted, e.MoverTime, e.Keep, e.Until} {
		b = binary.AppendVarint(b, t)
	}
	b = did.AppendRelease(kv.AppendBool(b, e.Permanent), e.Release)
	if format >= entryFormatSHA256 {
		b = kv.AppendString(b, e.SHA256)
	}
	if format >= entryFormatKept {
		b = binary.AppendVarint(binary.AppendVarint(binary.AppendVarint(b, e.SupersededCopyOf), e.Tried), e.Pause)
	}
	if format >= entryFormatDeliberate {
		b = append(kv.AppendBool(b, e.Deliberate), byte(e.Waits()))
		b = appendRefs(kv.AppendString(b, e.GUID), e.FormerDatasets)
	}
	if len(e.FormerDatasets) > 0 {
		b = binary.AppendVarint(b, e.LastAttached)
	}
	return b
}

// ParseEntry decodes the stored encoding of the trash entry with the given id.
func ParseEntry(id uint64, b []byte) (*Entry, error) {
	r := kv.NewRecordReader(b, entryFormatDeliberate)
	e := &Entry{ID: id, Task: Task(r.Byte())}
	e.RSE, e.File.Scope, e.Owner, e.Bytes, e.Lease = r.Uint32(), r.Uint32(), r.Uint32(), r.Uvarint(), r.Uvarint()
	e.File.Name, e.Path, e.TrashPath, e.Adler32, e.MD5, e.Error = r.Text(), r.Text(), r.Text(), r.Text(), r.Text(), r.Text()
	e.Deleted, e.MoverTime, e.Keep, e.Until = r.Varint(), r.Varint(), r.Varint(), r.Varint()
	e.Permanent, e.Release = r.Bool(), did.ReadRelease(r)
	if r.Err() == nil && b[0] >= entryFormatSHA256 {
		e.SHA256 = r.Text()
	}
	if r.Err() == nil && b[0] >= entryFormatKept {
		e.SupersededCopyOf, e.Tried, e.Pause = r.Varint(), r.Varint(), r.Varint()
	}
	if r.Err() == nil && b[0] >= entryFormatDeliberate {
		e.Deliberate, e.Awaits = r.Bool(), Wait(r.Byte())
		e.GUID, e.FormerDatasets = r.Text(), readRefs(r)
	}
	if len(e.FormerDatasets) > 0 {
		e.LastAttached = r.Varint()
	}
	if err := r.Done(); err != nil {
		return nil, fmt.Errorf("entry %d of the trash: %w", id, err)
	}
	return e, nil
}

// IsReplica reports whether the trashed file was a registered replica, and becomes one again if it is restored. It
// returns false for a quarantined file, and for a damaged file that a repair has replaced.
func (e *Entry) IsReplica() bool {
	return e.Release.Cause != command.DeletedByRepair && e.Release.Cause != command.DeletedAsDark
}

// IsBadCopy reports whether the file was at the path of a replica that was bad or lacked its data.
func (e *Entry) IsBadCopy() bool {
	return e.Release.Cause == command.DeletedAsBad || e.Release.Cause == command.DeletedByRepair
}

// IsEarlierContent reports whether the file's DID got new content, by a replacement or an accepted edit.
func (e *Entry) IsEarlierContent() bool {
	return e.Release.Cause == command.DeletedAsOutdated || e.SupersededCopyOf != 0 && !e.IsBadCopy()
}

// IsOutdatedAtPath reports whether the entry is that of a copy with a file's earlier content, which no mover has moved yet.
func (e *Entry) IsOutdatedAtPath() bool {
	return e.Release.Cause == command.DeletedAsOutdated && e.TrashPath == e.Path
}

// IsPurging reports whether movers are due to delete the file now.
func (e *Entry) IsPurging() bool { return e.Task == TaskPurge || e.Task == TaskExpire }

// KeptPrefix begins the Error of an entry that a purge has spared, as opposed to one whose purge has failed.
const KeptPrefix = "not purged"

// IsKept reports whether the file is due, and a mover has not purged it because its RSE keeps last copies.
func (e *Entry) IsKept() bool { return e.Pause != 0 }

// NeedsOtherCopy reports whether the file expires, at an RSE with the given protection, only if another copy was read in
// full and found right.
func (e *Entry) NeedsOtherCopy(protection rse.Protection) bool {
	return protection == rse.UntilEmptied || (protection == rse.UntilDeleted && !e.Deliberate)
}

// IsGivenUp reports whether an account has given up the file, even as a last copy: it has emptied the entry, or its
// deliberate deletion has expired by the log time now, at an RSE whose protection ends with that.
func (e *Entry) IsGivenUp(protection rse.Protection, now int64) bool {
	if e.Task == TaskPurge {
		return true
	}

	hasExpired := now >= e.Expires() && !e.IsHeld() && e.Task != TaskRestore
	return e.Deliberate && hasExpired && protection != rse.UntilEmptied
}

// UntilEmptied is the Keep of a held entry: 200 years, which is more than trash_days can give.
const UntilEmptied = int64(200 * 365 * 24 * time.Hour / time.Microsecond)

// IsHeld reports whether only an account's request purges the file, whatever other copies and free space there are.
func (e *Entry) IsHeld() bool { return e.Keep == UntilEmptied || e.IsWithdrawn() }

// Expires returns the log time from which the file may be purged.
func (e *Entry) Expires() int64 { return e.Deleted + e.Keep }

// PathIn returns the path of the entry's file in the trash below a folder, which is "" or ends with a slash. The
// result ends with the file's original path, so that a person can move the file back without the catalogue. It
// also contains the deletion time, because a cluster that was restored from a backup reuses entry IDs.
func (e *Entry) PathIn(folder string) string {
	deleted := time.UnixMicro(e.Deleted).UTC().Format("20060102T150405Z")
	rest := path.Clean("/" + strings.TrimPrefix(strings.TrimLeft(e.Path, "/"), folder))
	return fmt.Sprintf("%s%s/%s-%d%s", folder, Folder, deleted, e.ID, rest)
}

// NamelessPathIn returns the path of the entry's file in the trash below a folder, in the form used below feature
// level 11. Unlike the result of PathIn, it does not contain the file's original path.
func (e *Entry) NamelessPathIn(folder string) string {
	return fmt.Sprintf("%s%s/%02x/%d-%d", folder, Folder, e.ID%256, e.Deleted/1_000_000, e.ID)
}

// Holds reports whether a path is in a trash folder.
func Holds(path string) bool {
	return strings.Contains(path, Folder) && strings.Contains("/"+path+"/", "/"+Folder+"/")
}

// CheckOutside returns CodeInvalidPath if a storage path lies inside a trash folder. Below feature level 11, it
// accepts every path.
func CheckOutside(v kv.View, path string) error {
	if !Holds(path) {
		return nil
	}
	if refuses, err := kv.Reached(v, kv.Level11); err != nil || !refuses {
		return err
	}
	return command.Errorf(command.CodeInvalidPath, "Path %.512s lies in the trash, from which only a purge removes files", path)
}

// Count updates the totals of an RSE's trash: it adds the entry's file if n is 1, and subtracts it if n is -1.
func (e *Entry) Count(size *rse.TrashSize, n int64) {
	size.Files += uint64(n)
	size.Bytes += uint64(n) * e.Bytes
	switch {
	case e.IsKept():
		size.KeptFiles += uint64(n)
		size.KeptBytes += uint64(n) * e.Bytes
	case e.IsPurging():
		size.Purging += uint64(n) * e.Bytes
	}
	if e.Waits() == AwaitsMover {
		size.AwaitsMover += uint64(n) * e.Bytes
	}
	if e.Waits() == AwaitsVerify {
		size.AwaitsVerify += uint64(n) * e.Bytes
	}
	if e.IsOutdatedAtPath() && e.ID < size.CountedBelow {
		size.Outdated += uint64(n)
	}
}

// Load returns the trash entry with an id, or nil if there is none.
func Load(v kv.View, id uint64) (*Entry, error) {
	b, found, err := v.Get(Key(id))
	if err != nil || !found {
		return nil, err
	}
	return ParseEntry(id, b)
}

// Put stores a new or changed trash entry, and updates the size of its RSE's trash.
func Put(tx kv.Writer, e *Entry) error {
	was, err := Load(tx, e.ID)
	if err != nil {
		return err
	}
	size, err := sizeForPut(tx, e.RSE)
	if err != nil {
		return err
	}
	if was != nil {
		was.Count(&size, -1)
	}
	e.Count(&size, 1)
	rse.PutTrashSize(tx, e.RSE, size)
	Replace(tx, was, e)
	if was != nil {
		return nil
	}
	return e.changeSearchKeys(tx, func(key []byte) { tx.Put(key, nil) })
}

// Replace stores the entry e and its index keys, but does not update the size of the trash. The parameter was is
// the stored version of the entry, or nil for a new entry.
func Replace(tx kv.Writer, was, e *Entry) {
	var old [4][]byte
	if was != nil {
		old = was.IndexKeys()
	}
	for i, key := range e.IndexKeys() {
		if string(key) == string(old[i]) {
			continue
		}
		if was != nil {
			tx.Delete(old[i])
		}
		tx.Put(key, nil)
	}
	indexWithdrawn(tx, was, e)
	indexDeliberate(tx, was, e)
	indexFormerDatasets(tx, was, e)
	if was == nil && e.GUID != "" {
		tx.Put(e.GUIDKey(), nil)
	}
	tx.Put(Key(e.ID), AppendEntry(nil, e))
}

// Delete removes a trash entry, its index keys and the catalogue data that was saved to restore its file. It also
// updates the size of the trash. e must equal the stored entry.
func Delete(tx kv.Writer, e *Entry) error {
	size, err := rse.TrashSizeOf(tx, e.RSE)
	if err != nil {
		return err
	}
	e.Count(&size, -1)
	rse.PutTrashSize(tx, e.RSE, size)
	for _, key := range e.IndexKeys() {
		tx.Delete(key)
	}
	indexWithdrawn(tx, e, nil)
	indexDeliberate(tx, e, nil)
	indexFormerDatasets(tx, e, nil)
	if e.GUID != "" {
		tx.Delete(e.GUIDKey())
	}
	tx.Delete(SnapshotKey(e.ID))
	tx.Delete(Key(e.ID))
	return e.changeSearchKeys(tx, tx.Delete)
}
