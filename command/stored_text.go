package command

import (
	"regexp"
	"strings"
)

// This file recognises the texts of the catalogue on which several packages depend. They are replicated state,
// so they never change, and their records have no field that says the same.

// NoSource is the error of a stuck rule that has no failed transfer to explain it: a copy has no source, or its RSE
// cannot be written to. Rucio uses the same text, so clients recognise it.
const NoSource = "MissingSourceReplica"

// IsOnlyCopy reports whether a declaration's reason says that the damaged replica is kept for lack of another copy.
func IsOnlyCopy(reason string) bool { return strings.HasPrefix(reason, ReasonOnlyCopy) }

// IsUnreadable reports whether a declaration's reason says that a read has failed, as with an I/O error.
func IsUnreadable(reason string) bool { return strings.HasSuffix(reason, ReasonUnreadable) }

// MismatchText describes a value that the cluster's schema does not allow.
type MismatchText struct {
	// Kind is a word such as "rse" or "scope". Cause may be empty.
	Kind, Value, Pattern, Cause string
}

var mismatch = regexp.MustCompile(`^Problem validating (\w+): (?:\w+ )?'(.*)' does not match '(.*)'(?:: (it .*))?$`)

// ParseMismatch reads the refusal of a value that does not match its pattern. Rucio's class for it, InvalidObject,
// covers all malformed requests.
func ParseMismatch(message string) (MismatchText, bool) {
	parts := mismatch.FindStringSubmatch(message)
	if parts == nil {
		return MismatchText{}, false
	}
	return MismatchText{Kind: parts[1], Value: parts[2], Pattern: parts[3], Cause: parts[4]}, true
}

// TextQuotes reports whether a refusal names a value. Rucio's errors have no field for the value at fault.
func TextQuotes(message, value string) bool { return strings.Contains(message, "'"+value+"'") }
