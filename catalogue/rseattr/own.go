package rseattr

import "strings"

// IsOwn reports whether an attribute of an RSE is one that Dapple reads, and Rucio does not.
func IsOwn(key string) bool {
	switch key {
	case InPlace, InPlaceFor, KeepLastCopies, TrashDays, StorageMarker, StorageAway, DamagedPerHour, SuspiciousReports, MoverAccounts, ApplicationAccounts:
		return true
	}
	return strings.HasPrefix(key, ApplicationFolder)
}
