package rse

import (
	"encoding/binary"
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// UsageSourceStorage is the source name of usage reports from the storage itself. They determine how
	// much is evicted to keep space free.
	UsageSourceStorage = "storage"
	// LimitMinFree names the RSE limit that sets the minimum free space, in bytes.
	LimitMinFree = "MinFreeSpace"
	// LimitTotal names the RSE limit on the total size of its replicas, in bytes.
	LimitTotal = "MaxSpaceAvailable"
)

const (
	// reportAge is the time for which a storage's report is trusted, in microseconds.
	reportAge = 10 * 60 * 1_000_000
	// measureInterval is the interval at which movers should report a storage's free space, in microseconds.
	measureInterval = 50 * 1_000_000
	// owedTime is the time, in microseconds, for which deleted bytes count as free although the storage does not
	// report them as free.
	owedTime = 3600 * 1_000_000
)

// SpaceReport holds the latest space figures from the storage of an RSE.
type SpaceReport struct {
	// Reported is the time of the report: the timestamp of its Raft log entry, in microseconds.
	Reported int64
	// Free and Total are in bytes. Total is 0 if it is unknown.
	Free, Total uint64
	// Stored is the number of bytes that the catalogue recorded at the storage when the storage was queried.
	Stored uint64
	// Owed is the number of bytes deleted without a matching rise in free space, and OwedSince is the time at
	// which that began. A storage may keep deleted files for a while, or report meaningless figures.
	Owed      uint64
	OwedSince int64
}

const spaceFormat = 1

// AppendSpaceReport appends the stored encoding of a storage's report of its free space, which ParseSpaceReport
// reads.
func AppendSpaceReport(b []byte, r *SpaceReport) []byte {
	b = binary.AppendVarint(append(b, spaceFormat), r.Reported)
	for _, bytes := range [...]uint64{r.Free, r.Total, r.Stored, r.Owed} {
		b = binary.AppendUvarint(b, bytes)
	}
	return binary.AppendVarint(b, r.OwedSince)
}

// ParseSpaceReport decodes a stored report of a storage's free space.
func ParseSpaceReport(b []byte) (SpaceReport, error) {
	r := kv.NewRecordReader(b, spaceFormat)
	s := SpaceReport{Reported: r.Varint(), Free: r.Uvarint(), Total: r.Uvarint(), Stored: r.Uvarint(), Owed: r.Uvarint(), OwedSince: r.Varint()}
	return s, r.Done()
}

func spaceKey(rse uint32) []byte { return kv.IDKey(kv.TableRSESpace, rse) }

func getSpaceReport(v kv.View, rse uint32) (r SpaceReport, found bool, err error) {
	b, found, err := v.Get(spaceKey(rse))
	if err != nil || !found {
		return r, false, err
	}
	r, err = ParseSpaceReport(b)
	return r, err == nil, kv.RecordError(err, "free space of", "an RSE")
}

// storeSpaceReport stores a storage's report of its free space. An implausible report deletes the stored one, so
// the free space becomes unknown.
func storeSpaceReport(tx changes.Tx, at kv.Stamp, rse uint32, c *command.SetRSEUsage) error {
	if c.Source != UsageSourceStorage {
		return nil
	}
	if keeps, err := kv.Reached(tx, kv.Level9); err != nil || !keeps {
		return err
	}
	r := SpaceReport{Reported: at.Time, Free: c.GetFree(), Total: saturatingAdd(c.GetFree(), c.GetUsed())}
	if c.Used == nil {
		r.Total = 0
	}
	stored, err := StoredBytes(tx, rse)
	if err != nil {
		return err
	}
	// Files that were added or deleted while the mover queried the storage may or may not be in its figures.
	// Count them as stored, by taking the larger of the totals before and after the query.
	r.Stored = max(stored, c.GetStored())
	if !r.isCredible(c) {
		tx.Delete(spaceKey(rse))
		return nil
	}
	last, found, err := getSpaceReport(tx, rse)
	if err != nil {
		return err
	}
	if found && at.Time-last.Reported <= reportAge {
		r.updateOwedBytes(&last)
	}
	tx.Put(spaceKey(rse), AppendSpaceReport(nil, &r))
	return noteClaimsReported(tx, rse)
}

// isCredible reports whether the reported figures are plausible for this RSE. A storage that does not know
// its space may report 0. An unmounted disk yields the figures of another file system, whose used space is
// far below the catalogue's count.
func (r *SpaceReport) isCredible(c *command.SetRSEUsage) bool {
	if c.Free == nil || c.GetFree() == 0 && c.GetUsed() == 0 {
		return false
	}
	return c.Used == nil || *c.Used >= r.Stored/2
}

// updateOwedBytes detects a storage that is slow to free deleted space. If more than half of the bytes deleted
// since the last report do not show up as free space, it records the shortfall in Owed, for at most owedTime.
func (r *SpaceReport) updateOwedBytes(last *SpaceReport) {
	deleted := saturatingAdd(last.Owed, saturatingSubtract(last.Stored, r.Stored))
	expected := saturatingSubtract(saturatingAdd(saturatingAdd(last.Free, last.Owed), last.Stored), r.Stored)
	hidden := min(saturatingSubtract(expected, r.Free), deleted)
	since := r.Reported
	if last.Owed > 0 {
		since = last.OwedSince
	}
	if hidden > deleted/2 && r.Reported-since <= owedTime {
		r.Owed, r.OwedSince = hidden, since
	}
}

// Space describes the free space of an RSE in relation to the minimum free space that is configured for it
// (LimitMinFree).
type Space struct {
	// MinFree is the number of bytes to keep free, or 0 for no minimum.
	MinFree uint64
	// Known is set if Free is valid. Free is the number of bytes that will be free once the running
	// deletions finish.
	Known bool
	Free  uint64
	// Total is the size of the storage in bytes, or 0 if it is unknown.
	Total uint64
	// AwaitsMover and AwaitsVerify are those of TrashSize. Free counts them as used.
	AwaitsMover, AwaitsVerify uint64
	// claimed is the part of the used space, in bytes, that was subtracted from Free for replicas that unprivileged
	// accounts have registered and no mover has verified. Their files may not exist.
	claimed uint64
	// measured is the time at which the storage was last queried, or 0 for never.
	measured int64
}

// Missing returns the number of bytes that must be freed to reach MinFree, or 0 if the free space is unknown. It
// ignores the space used by unverified replicas of unprivileged accounts (Claims.Unread), because they may not exist.
func (s *Space) Missing() uint64 {
	if !s.Known {
		return 0
	}
	return saturatingSubtract(s.MinFree, s.Free+s.claimed)
}

// Lack returns the number of bytes by which Free is below MinFree, or -1 if the free space is unknown. keeps is false
// if the RSE has no minimum free space.
func (s *Space) Lack() (bytes int64, keeps bool) {
	if s.MinFree > 0 && !s.Known {
		return -1, true
	}
	return int64(saturatingSubtract(s.MinFree, s.Free)), s.MinFree > 0
}

// Deletable returns how many bytes to evict to reach MinFree. It is 0 if the storage's total size is at most MinFree,
// because no deletion could free that much. Evicted files that await a mover's verification count as freed.
func (s *Space) Deletable() uint64 {
	if s.Total > 0 && s.Total <= s.MinFree {
		return 0
	}
	return saturatingSubtract(s.Missing(), s.AwaitsMover)
}

// DeletableUnread returns how many bytes of unverified replicas to evict to reach MinFree. These are replicas that
// unprivileged accounts have registered and no mover has read. Unlike Deletable, it counts their space as used.
func (s *Space) DeletableUnread() uint64 {
	all := *s
	all.claimed = 0
	return all.Deletable()
}

// IsDue reports whether a mover should query the storage's free space again.
func (s *Space) IsDue(now int64) bool {
	return s.MinFree > 0 && (s.measured == 0 || now-s.measured >= measureInterval)
}

// mergeFigures merges one estimate of the free and total space, from the storage's report or from the RSE's size
// limit, into s. The smallest values win.
func (s *Space) mergeFigures(free, total uint64) {
	if !s.Known || free < s.Free {
		s.Free = free
	}
	if total > 0 && (s.Total == 0 || total < s.Total) {
		s.Total = total
	}
	s.Known = true
}

// SpaceOf estimates the free space at an RSE at the time now, since feature level 9. It uses the storage's
// latest report, adjusted for replicas added and deleted since, or the space left under LimitTotal if that
// is less. The trash counts as free, because it is purged when space is short: see TrashExcess. The last copies
// that it keeps do not.
func SpaceOf(v kv.View, rse uint32, now int64) (s Space, err error) {
	return measureSpace(v, rse, now, false)
}

// measureSpace implements SpaceOf. If forPurge is set, unverified replicas of unprivileged accounts do not count
// against LimitTotal, so that registering a nonexistent file cannot cause a purge of the trash.
func measureSpace(v kv.View, rse uint32, now int64, forPurge bool) (s Space, err error) {
	least, err := getLimit(v, rse, LimitMinFree)
	if err != nil || least <= 0 {
		return s, err
	}
	level, err := kv.FeatureLevel(v)
	if err != nil || level < kv.Level9 {
		return s, err
	}
	s.MinFree = uint64(least)
	counters, err := GetCounters(v, rse)
	if err != nil {
		return s, err
	}
	// A registered replica that no mover has verified is only a claim: its file may not exist. Count it as using
	// space only once the storage has reported its free space after the registration.
	claims, err := GetClaims(v, 0, rse)
	if err != nil {
		return s, err
	}
	staying := saturatingSubtract(counters.remainingBytes(), claims.Stored)
	if level >= kv.Level14 && !forPurge { // TrashExcess subtracts the whole trash
		trash, err := TrashSizeOf(v, rse)
		if err != nil {
			return s, err
		}
		staying = saturatingAdd(staying, trash.KeptBytes)
		s.AwaitsMover, s.AwaitsVerify = trash.AwaitsMover, trash.AwaitsVerify
	}
	r, found, err := getSpaceReport(v, rse)
	if err != nil {
		return s, err
	}
	s.measured = r.Reported
	if found && now-r.Reported <= reportAge {
		s.mergeFigures(saturatingSubtract(saturatingAdd(saturatingAdd(r.Free, r.Owed), r.Stored), staying+min(claims.Stored, claims.Reported)), r.Total)
	}
	total, err := getLimit(v, rse, LimitTotal)
	if total > 0 {
		s.mergeFigures(saturatingSubtract(uint64(total), staying), uint64(total))
	}
	// The RSE's size limit also counts registered replicas that no mover has verified. Reduce the free space to
	// what the limit leaves with them included. Keep the reduction in s.claimed, because their files may not exist.
	if total > 0 && level >= kv.Level11 && !forPurge {
		s.claimed = saturatingSubtract(s.Free, saturatingSubtract(uint64(total), counters.remainingBytes()))
		s.Free -= s.claimed
	}
	return s, err
}

// remainingBytes returns the bytes of the replicas that are at the storage and that no mover is deleting.
func (c *Counters) remainingBytes() uint64 {
	return c.Of(command.StateAvailable).Bytes + c.Of(command.StateBad).Bytes + c.Of(command.StateTemporarilyUnavailable).Bytes
}

// storedBytes returns the total size of the replicas at an RSE's storage, including those that are being deleted.
func (c *Counters) storedBytes() uint64 {
	return c.remainingBytes() + c.Of(command.StateBeingDeleted).Bytes
}

// StoredBytes returns how many bytes the catalogue knows to be at the storage of an RSE.
func StoredBytes(v kv.View, rse uint32) (uint64, error) {
	counters, err := GetCounters(v, rse)
	if err != nil {
		return 0, err
	}
	trash, err := TrashSizeOf(v, rse) // trashed files still occupy the storage, although SpaceOf counts them as free
	return saturatingAdd(counters.storedBytes(), trash.Bytes), err
}

// saturatingAdd adds numbers of bytes. The sum saturates, because a storage may report any number.
func saturatingAdd(a, b uint64) uint64 { return a + min(b, math.MaxUint64-a) }

// saturatingSubtract returns a-b, or 0 if b is larger.
func saturatingSubtract(a, b uint64) uint64 { return a - min(a, b) }
