package rse

import (
	"encoding/binary"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// AttributeTrashDays is the attribute that says how many days deleted files stay in the trash. 0 turns it off.
	AttributeTrashDays = rseattr.TrashDays

	defaultTrashDays = 7
	maxTrashDays     = 3650
)

func parseTrashDays(text string) (float64, bool) {
	days, err := strconv.ParseFloat(text, 64)
	return days, err == nil && days >= 0 && days <= maxTrashDays
}

// TrashDays returns how many days deleted files stay in the RSE's trash, or 0 if the trash is off. Catalogues below
// feature level 10 have no trash.
func (r *RSE) TrashDays() float64 {
	text, _ := r.Attribute(AttributeTrashDays)
	if days, valid := parseTrashDays(text); valid {
		return days
	}
	return defaultTrashDays
}

// checkTrashDays refuses an invalid value for the RSE attribute trash_days, the number of days that deleted files
// stay in the trash. Below feature level 10, it accepts any value.
func checkTrashDays(v kv.View, key, value string) error {
	if _, valid := parseTrashDays(value); key != AttributeTrashDays || valid {
		return nil
	}
	if refuses, err := kv.Reached(v, kv.Level10); err != nil || !refuses {
		return err
	}
	return command.Errorf(command.CodeInvalidValue, "%s is '%.64s', and must be a number from 0 to %d; 0 turns the trash off", key, value, maxTrashDays)
}

// TrashSize counts the files and bytes in an RSE's trash, where deleted files stay until they are purged.
type TrashSize struct {
	Files, Bytes uint64
	// Purging is the part of Bytes that movers are due to delete now.
	Purging uint64
	// Outdated counts the outdated copies that still lie at their paths, but only among the entries with an ID below
	// CountedBelow. Both are 0 below feature level 14, so the number is unknown in a trash from that time.
	Outdated, CountedBelow uint64
	// KeptFiles and KeptBytes count the files that are due, and that a mover has not purged because the RSE keeps last
	// copies. They are no part of Purging.
	KeptFiles, KeptBytes uint64
	// AwaitsMover and AwaitsVerify are the parts of KeptBytes that wait for a mover, or for a person, to verify another
	// copy. Both are 0 below feature level 20.
	AwaitsMover, AwaitsVerify uint64
}

const (
	trashSizeFormat = 1
	// trashSizeFormatOutdated ends with Outdated and CountedBelow. It is used only if CountedBelow is set.
	trashSizeFormatOutdated = 2
	// trashSizeFormatKept appends KeptFiles and KeptBytes to that format. It is used only if a file is kept.
	trashSizeFormatKept = 3
	// trashSizeFormatAwaits appends AwaitsMover and AwaitsVerify to that format. It is used only if one is set.
	trashSizeFormatAwaits = 4
)

// TrashSizeOf returns the size of the trash of an RSE.
func TrashSizeOf(v kv.View, rse uint32) (TrashSize, error) {
	// There is no trash below feature level 10. Do not even read the record there: reads count against a command's
	// work limit, so an extra one could change the result of an old log entry.
	if exists, err := kv.Reached(v, kv.Level10); err != nil || !exists {
		return TrashSize{}, err
	}
	b, found, err := v.Get(kv.IDKey(kv.TableTrashSize, rse))
	if err != nil || !found {
		return TrashSize{}, err
	}
	r := kv.NewRecordReader(b, trashSizeFormatAwaits)
	s := TrashSize{Files: r.Uvarint(), Bytes: r.Uvarint(), Purging: r.Uvarint()}
	if r.Err() == nil && b[0] >= trashSizeFormatOutdated {
		s.Outdated, s.CountedBelow = r.Uvarint(), r.Uvarint()
	}
	if r.Err() == nil && b[0] >= trashSizeFormatKept {
		s.KeptFiles, s.KeptBytes = r.Uvarint(), r.Uvarint()
	}
	if r.Err() == nil && b[0] >= trashSizeFormatAwaits {
		s.AwaitsMover, s.AwaitsVerify = r.Uvarint(), r.Uvarint()
	}
	return s, kv.RecordError(r.Done(), "size of the trash of", "an RSE")
}

// PutTrashSize stores the size of the trash of an RSE. An empty trash has no record.
func PutTrashSize(tx kv.Writer, rse uint32, s TrashSize) {
	key := kv.IDKey(kv.TableTrashSize, rse)
	if s.Files == 0 {
		tx.Delete(key)
		return
	}
	b := binary.AppendUvarint([]byte{trashSizeFormat}, s.Files)
	b = binary.AppendUvarint(binary.AppendUvarint(b, s.Bytes), s.Purging)
	if s.CountedBelow != 0 || s.KeptFiles != 0 {
		b[0] = trashSizeFormatOutdated
		b = binary.AppendUvarint(binary.AppendUvarint(b, s.Outdated), s.CountedBelow)
	}
	if s.KeptFiles != 0 {
		b[0] = trashSizeFormatKept
		b = binary.AppendUvarint(binary.AppendUvarint(b, s.KeptFiles), s.KeptBytes)
	}
	if s.AwaitsMover != 0 || s.AwaitsVerify != 0 {
		b[0] = trashSizeFormatAwaits
		b = binary.AppendUvarint(binary.AppendUvarint(b, s.AwaitsMover), s.AwaitsVerify)
	}
	tx.Put(key, b)
}

// checkNoTrash returns CodeRSENotEmpty if the RSE's trash contains files. Call it before a change to the RSE that
// would make these files impossible to restore.
func checkNoTrash(v kv.View, r *RSE) error {
	s, err := TrashSizeOf(v, r.ID)
	if err != nil || s.Files == 0 {
		return err
	}
	return command.Errorf(command.CodeRSENotEmpty, "RSE '%s' has %d files in its trash: restore them, or empty the trash and run a mover", r.Name, s.Files)
}

// TrashExcess returns how many more bytes must be purged from the trash of an RSE to restore its minimum free space
// (LimitMinFree). excess omits the files whose purge is already due or running, or awaits a mover's verification. short
// reports whether the RSE is below that minimum now, so it can be true while excess is 0. Below feature level 11, only the
// storage's own report of its space counts, and not LimitTotal.
func TrashExcess(v kv.View, rse uint32, now int64) (excess uint64, short bool, err error) {
	size, err := TrashSizeOf(v, rse)
	if err != nil || size.Bytes == 0 {
		return 0, false, err
	}
	level11, err := kv.Reached(v, kv.Level11)
	if err != nil {
		return 0, false, err
	}
	var space Space
	if level11 {
		space, err = measureSpace(v, rse, now, true)
	} else {
		space, err = reportedSpace(v, rse, now)
	}
	space.Free = saturatingSubtract(space.Free, size.Bytes)
	lack := space.Deletable()
	return saturatingSubtract(min(lack, size.Bytes), size.Purging+size.AwaitsMover), lack > 0, err
}

// reportedSpace returns the free space that decides about purges at feature level 10. It must read the same records as
// release 0.3.0, because their number is stored as the mover's debt. So it reads the claims only if a report counts.
func reportedSpace(v kv.View, rse uint32, now int64) (Space, error) {
	least, err := getLimit(v, rse, LimitMinFree)
	if err != nil || least <= 0 {
		return Space{}, err
	}
	r, found, err := getSpaceReport(v, rse)
	if err != nil || !found || now-r.Reported > reportAge || r.Total > 0 && r.Total <= uint64(least) {
		return Space{}, err
	}
	counters, err := GetCounters(v, rse)
	if err != nil {
		return Space{}, err
	}
	claims, err := GetClaims(v, 0, rse)
	if err != nil {
		return Space{}, err
	}
	staying := saturatingSubtract(counters.remainingBytes(), saturatingSubtract(claims.Stored, claims.Reported))
	free := saturatingSubtract(saturatingAdd(saturatingAdd(r.Free, r.Owed), r.Stored), staying)
	return Space{MinFree: uint64(least), Known: true, Free: free}, nil
}
