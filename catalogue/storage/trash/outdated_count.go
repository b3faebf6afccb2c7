package trash

import (
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// A registration must find the outdated copies at its paths, or a mover would later purge the new files. That search
// costs a scan per file, so each trash counts its outdated copies, and a registration skips the search if there are none.
// A trash from before feature level 14 has no count. CountOutdated builds it in steps, and until then the search runs.

// countedAll is the value of rse.TrashSize.CountedBelow if the count covers all entries, including future ones.
const countedAll = math.MaxUint64

// MayHaveOutdated returns false only if an RSE is known to have no outdated copy at its path.
func MayHaveOutdated(v kv.View, element uint32) (bool, error) {
	if reached, err := kv.Reached(v, kv.Level13); err != nil {
		return false, err
	} else if !reached {
		return false, nil
	}
	size, err := rse.TrashSizeOf(v, element)
	return size.Files > 0 && (size.CountedBelow != countedAll || size.Outdated > 0), err
}

// CountOutdated extends the count of an RSE's outdated copies over up to limit more entries. It does nothing if the
// count is complete, or below feature level 14.
func CountOutdated(tx kv.Writer, element uint32, limit int) error {
	if reached, err := kv.Reached(tx, kv.Level14); err != nil {
		return err
	} else if !reached {
		return nil
	}
	size, err := rse.TrashSizeOf(tx, element)
	if err != nil {
		return err
	}
	if size.Files == 0 || size.CountedBelow == countedAll {
		return nil
	}
	byAge := kv.IDKey(kv.TableTrashAge, element)
	end, next := kv.PrefixEnd(byAge), uint64(countedAll)
	for e, err := range entriesInRange(tx, kv.AppendNumber(byAge, size.CountedBelow), end) {
		if err != nil {
			return err
		}
		if limit--; limit < 0 {
			next = e.ID
			break
		}
		if e.IsOutdatedAtPath() {
			size.Outdated++
		}
	}
	size.CountedBelow = next
	rse.PutTrashSize(tx, element, size)
	return nil
}

// sizeForPut returns the size of a trash that is about to get an entry. From feature level 14 on, an empty trash begins
// with a complete count.
func sizeForPut(v kv.View, element uint32) (rse.TrashSize, error) {
	size, err := rse.TrashSizeOf(v, element)
	if err != nil {
		return size, err
	}
	counts, err := kv.Reached(v, kv.Level14)
	if counts && size.Files == 0 {
		size.CountedBelow = countedAll
	}
	return size, err
}
