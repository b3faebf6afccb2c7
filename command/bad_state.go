package command

import (
	"fmt"
	"slices"
	"strings"
)

// BadState is the state of a declaration that a replica is bad. The letters are those of the API
// and are stored.
type BadState byte

// The states of a declaration. Each declaration has its own record, which outlives the replica.
const (
	BadStateBad                    BadState = 'B'
	BadStateDeleted                BadState = 'D'
	BadStateLost                   BadState = 'L'
	BadStateRecovered              BadState = 'R'
	BadStateSuspicious             BadState = 'S'
	BadStateTemporarilyUnavailable BadState = 'T'
)

// BadStates contains the letters of all states in ascending order.
const BadStates = "BDLRST"

// The prefixes of the reasons with which Dapple's own tools declare a replica bad. In a folder that was catalogued in
// place, a mover overwrites a file only after a person's declaration, whose reason has none of these prefixes. The
// texts are stored, so they must not change.
const (
	// ReasonReadTwice begins the reason of a mover that has read the file twice and found it damaged.
	ReasonReadTwice = "read twice by a mover: "
	// ReasonReported begins the leader's reason after clients have reported the replica as suspicious often enough.
	ReasonReported = "reported "
	// ReasonMissing begins the reason of a storage check that has found no file.
	ReasonMissing = "missing from the storage"
	// ReasonVerify begins the reason of dapple verify, which has found the file damaged, missing or unreadable.
	ReasonVerify = "found by dapple verify: "
	// ReasonReadOnce begins the reason of a mover that has found the file damaged, but has not proven the damage yet.
	ReasonReadOnce = "read by a mover: "
	// ReasonOnlyCopy begins the reason for a damaged replica that is kept because no other copy can be read.
	ReasonOnlyCopy = "the only copy is damaged: "
	// ReasonNotFound begins the reason of a mover that has found no file.
	ReasonNotFound = "a mover does not find the file"
)

// IsFindingReason reports whether a report with this reason comes from a tool that has tried to read the whole file.
func IsFindingReason(reason string) bool {
	return strings.HasPrefix(reason, ReasonVerify) || strings.HasPrefix(reason, ReasonReadOnce) ||
		strings.HasPrefix(reason, ReasonReadTwice) || strings.HasPrefix(reason, ReasonNotFound)
}

// IsAutomaticReason reports whether a declaration with this reason comes from a tool instead of a person.
func IsAutomaticReason(reason string) bool {
	return strings.HasPrefix(reason, ReasonReadTwice) || strings.HasPrefix(reason, ReasonReported) || strings.HasPrefix(reason, ReasonMissing)
}

var badStateNames = [len(BadStates)]string{"BAD", "DELETED", "LOST", "RECOVERED", "SUSPICIOUS", "TEMPORARY_UNAVAILABLE"}

// String returns the API's name of the state.
func (s BadState) String() string {
	if i := strings.IndexByte(BadStates, byte(s)); i >= 0 {
		return badStateNames[i]
	}
	return fmt.Sprintf("state(%d)", byte(s))
}

// ParseBadState reads the letter or the API's name of a state. It returns false for any other text.
func ParseBadState(text string) (BadState, bool) {
	if len(text) == 1 && strings.Contains(BadStates, text) {
		return BadState(text[0]), true
	}
	if i := slices.Index(badStateNames[:], text); i >= 0 {
		return BadState(BadStates[i]), true
	}
	return 0, false
}
