package rse

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// This file only informs movers and operators. No command reads it.

// IsNearlyFull reports whether less than a tenth of the storage of an RSE, or of its LimitTotal, is free. It trusts the
// storage's last report however old that is, because a mover may run only once per day, and adjusts it for the files
// that were added and purged since.
func IsNearlyFull(v kv.View, rse uint32) (bool, error) {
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

// WasJustMeasured reports whether the storage of an RSE has reported its space so recently that no mover need query it.
func WasJustMeasured(v kv.View, rse uint32, now int64) (bool, error) {
	last, _, err := getSpaceReport(v, rse)
	return now-last.Reported < measureInterval, err
}
