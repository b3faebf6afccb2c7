package rseattr

// This file spells the attributes that guard data, for the catalogue and its tools alike. A misspelt attribute
// would silently turn a guard off.

// The attributes of an RSE. docs/reference/rse-attributes.md describes them.
const (
	InPlace             = "in_place"
	InPlaceFor          = "in_place_for"
	KeepLastCopies      = "keep_last_copies"
	TrashDays           = "trash_days"
	GreedyDeletion      = "greedyDeletion"
	StorageMarker       = "storage_marker"
	StorageAway         = "storage_away"
	DamagedPerHour      = "damaged_per_hour"
	SuspiciousReports   = "suspicious_file_nattempts"
	MoverAccounts       = "mover_accounts"
	ApplicationAccounts = "application_accounts"
	// ApplicationFolder, followed by an account's name, holds that application's folder.
	ApplicationFolder = "application_folder."
)

// ReadGrant is the prefix of the attributes that let a confined account read a scope. The scope follows it.
const ReadGrant = "read."
