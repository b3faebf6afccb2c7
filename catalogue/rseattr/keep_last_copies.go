package rseattr

import (
	"slices"
)

// Deletions has the settings of an RSE that say who deletes its files.
type Deletions struct {
	// Volatile is set if the storage deletes files by itself. Allowed is the setting availability_delete.
	Volatile, Allowed bool
	// ByProtocol says for each protocol whether it is for deletions.
	ByProtocol []bool
}

// RisksLastCopies reports whether movers may destroy last copies at an RSE although nobody has chosen that, so that people
// should get a hint at keep_last_copies. An RSE without protocols counts, because it will get one.
func RisksLastCopies(attributes map[string]any, d Deletions) bool {
	if _, isChosen := attributes[KeepLastCopies]; isChosen {
		return false
	}

	canDelete := len(d.ByProtocol) == 0 || slices.Contains(d.ByProtocol, true)
	return d.Allowed && canDelete && !d.Volatile
}
