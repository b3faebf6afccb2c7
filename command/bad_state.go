package command

import (
	"fmt"
	"slices"
	"strings"
)

// BadState is the state of a declaration that a replica is bad. Each value is a single letter, which the API uses
// and the catalogue stores.
type BadState byte

// The states of a declaration that a replica is bad or suspicious. Each declaration has its own record, which
// remains after the replica is deleted.
const (
	BadStateBad                    BadState = 'B'
	BadStateDeleted                BadState = 'D'
	BadStateLost                   BadState = 'L'
	BadStateRecovered              BadState = 'R'
	BadStateSuspicious             BadState = 'S'
	BadStateTemporarilyUnavailable BadState = 'T'
)

// BadStates contains the one-letter codes of all BadState values, in ascending order.
const BadStates = "BDLRST"

// The prefixes of the reasons with which Dapple's own tools declare a replica bad. If an RSE is an existing folder
// whose files were registered where they are, a mover overwrites a file there only after a person has declared it
// bad. A person's reason is recognized by having none of these prefixes. The texts are stored, so they must not
// change.
const (
	// ReasonReadTwice is the prefix of the reason that a mover gives when it declares a replica bad, after it has
	// read the file twice and found it damaged.
	ReasonReadTwice = "read twice by a mover: "
	// ReasonReported is the prefix of the reason that the leader gives when it declares a replica bad, because
	// clients have reported that replica as suspicious often enough. It counts only with "N times as suspicious".
	ReasonReported = "reported "
	// ReasonMissing is the prefix of the reason that a storage check gives when it reports a replica whose file is
	// not on the storage.
	ReasonMissing = "missing from the storage"
	// ReasonVerify is the prefix of the reason that dapple verify gives when it reports a replica whose file is
	// damaged, missing or unreadable.
	ReasonVerify = "found by dapple verify: "
	// ReasonReadOnce is the prefix of the reason that a mover gives when it reports a replica that seemed damaged
	// in one read, before a second read has confirmed the damage.
	ReasonReadOnce = "read by a mover: "
	// ReasonOnlyCopy is the prefix of the reason recorded for a damaged replica that is kept, instead of being
	// declared bad, because no other copy of the file can be read.
	ReasonOnlyCopy = "the only copy is damaged: "
	// ReasonNotFound is the prefix of the reason that a mover gives when it reports a replica whose file it cannot
	// find on the storage.
	ReasonNotFound = "a mover does not find the file"
)

// ReasonUnreadable ends the reason of a report about a local file whose read has failed, as with an I/O error. A cable
// or a mount may be the cause, so such reports never make a replica bad.
const ReasonUnreadable = "it cannot be read"

// IsFindingReason reports whether the reason in a report of a bad or suspicious replica shows that the report comes
// from a tool that has tried to read the whole file.
func IsFindingReason(reason string) bool {
	return strings.HasPrefix(reason, ReasonVerify) || strings.HasPrefix(reason, ReasonReadOnce) ||
		strings.HasPrefix(reason, ReasonReadTwice) || strings.HasPrefix(reason, ReasonNotFound)
}

// IsAutomaticReason reports whether the reason given for declaring a replica bad comes from one of Dapple's tools
// instead of a person. Apply must not call it, because releases differ in their results.
func IsAutomaticReason(reason string) bool {
	byLeader := strings.HasPrefix(reason, ReasonReported) && strings.Contains(reason, " times as suspicious")
	return byLeader || strings.HasPrefix(reason, ReasonReadTwice) || strings.HasPrefix(reason, ReasonMissing)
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
