package rse

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// This file only informs movers and operators. No command reads it.

// IsFilledByKeptCopies reports whether the trash of an RSE keeps last copies while less than a tenth of its storage, or
// of its LimitTotal, is free. It trusts the storage's last report however old that is, because a mover may run only
// once per day, and adjusts it for the files that were added and purged since.
func IsFilledByKeptCopies(v kv.View, rse uint32) (bool, error) {
	size, err := TrashSizeOf(v, rse)
	if err != nil {
		return false, err
	}
	if size.KeptFiles == 0 {
		return false, nil
	}
	stored, err := StoredBytes(v, rse)
	if err != nil {
		return false, err
	}
	r, _, err := getSpaceReport(v, rse)
	if err != nil {
		return false, err
	}
	if saturatingSubtract(saturatingAdd(r.Free, r.Stored), stored) < r.Total/10 {
		return true, nil
	}
	limit, err := getLimit(v, rse, LimitTotal)
	return limit > 0 && saturatingSubtract(uint64(limit), stored) < uint64(limit)/10, err
}

// LacksSpaceForLastCopies reports whether an RSE that evicts no last copies stays below its minimum free space after
// the running deletions and the purge of its trash.
func (r *RSE) LacksSpaceForLastCopies(v kv.View, now int64) (bool, error) {
	spares, err := r.EvictsNoLastCopies(v)
	if err != nil {
		return false, err
	}
	if !spares {
		return false, nil
	}
	space, err := SpaceOf(v, r.ID, now)
	lack, _ := space.Lack()
	return lack > 0, err
}

// IsDueForKeptCopies reports whether a mover should query the free space of an RSE for IsFilledByKeptCopies.
func (r *RSE) IsDueForKeptCopies(v kv.View, now int64) (bool, error) {
	keeps, err := r.KeepsLastCopies(v)
	if err != nil {
		return false, err
	}
	if !keeps {
		return false, nil
	}
	size, err := TrashSizeOf(v, r.ID)
	if err != nil {
		return false, err
	}
	last, _, err := getSpaceReport(v, r.ID)
	return size.Files > 0 && now-last.Reported >= measureInterval, err
}
