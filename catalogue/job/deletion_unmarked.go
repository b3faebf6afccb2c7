package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// The rules of a large dataset can release a file before the dataset's expiry reaches it. If a mover took the file's last
// replica then, the file would leave the dataset without the mark of its deliberate deletion, and stay in the trash.

// datasetLooks is the maximum number of a file's datasets that expiringDatasets examines.
const datasetLooks = 10

// expiringDatasets finds the files that the expiry of a deliberately deleted dataset has yet to reach.
type expiringDatasets struct {
	v   kv.View
	now int64
	// known caches the result by dataset. It is nil if no DID is expiring.
	known map[kv.Ref]bool
}

func newExpiringDatasets(v kv.View, level uint64, now int64) (expiringDatasets, error) {
	found := expiringDatasets{v: v, now: now}
	if level < kv.Level20 {
		return found, nil
	}

	hasBegun, err := kv.HasPrefix(v, []byte{kv.TableEnding})
	if err != nil {
		return found, err
	}
	due, err := did.FirstTimes(v, kv.TableEnd, now, 1)
	if err != nil {
		return found, err
	}

	if hasBegun || len(due) > 0 {
		found.known = map[kv.Ref]bool{}
	}
	return found, nil
}

// contain reports whether a file is still in a dataset whose deliberate deletion is due.
func (e *expiringDatasets) contain(ref kv.Ref, file *did.DID) (bool, error) {
	if e.known == nil {
		return false, nil
	}

	datasets, err := did.FirstParents(e.v, ref, file, kv.Ref{}, datasetLooks)
	if err != nil {
		return false, err
	}
	for _, dataset := range datasets {
		isDue, err := e.isDue(dataset)
		if err != nil {
			return false, err
		}
		if isDue {
			return true, nil
		}
	}
	return false, nil
}

func (e *expiringDatasets) isDue(ref kv.Ref) (bool, error) {
	if isDue, isKnown := e.known[ref]; isKnown {
		return isDue, nil
	}

	dataset, err := did.MustLoad(e.v, ref)
	if err != nil {
		return false, err
	}
	isDue := false
	if dataset.DeletedBy != 0 && !dataset.Kept {
		isDue, err = did.HasExpired(e.v, ref, dataset, e.now)
	}
	e.known[ref] = isDue
	return isDue, err
}
