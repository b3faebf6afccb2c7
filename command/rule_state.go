package command

// RuleState is the state of a replication rule. Each value is the one-letter code that Rucio's database uses, and
// the catalogue stores that code.
type RuleState byte

// The states of a rule. A suspended rule keeps its locks, but does not lock files that are added to its DID. A rule
// that waits for approval or for its delayed start has no locks yet.
const (
	RuleOK              RuleState = 'O'
	RuleReplicating     RuleState = 'R'
	RuleStuck           RuleState = 'S'
	RuleSuspended       RuleState = 'U'
	RuleWaitingApproval RuleState = 'W'
	RuleInject          RuleState = 'I'
)

// RuleGrouping says which files of a collection must be at the same RSEs. Each value is the one-letter code that
// Rucio's database uses, and the catalogue stores that code.
type RuleGrouping byte

// The groupings of a rule: all files together, those of each dataset together, or each on its own.
const (
	GroupAll     RuleGrouping = 'A'
	GroupDataset RuleGrouping = 'D'
	GroupNone    RuleGrouping = 'N'
)

// LockState is the state of the lock of a rule on a replica or on a dataset.
type LockState byte

// The states of a lock.
const (
	LockOK          LockState = 'O'
	LockReplicating LockState = 'R'
	LockStuck       LockState = 'S'
)

type letterName struct {
	letter byte
	name   string
}

var (
	ruleStates = []letterName{
		{byte(RuleOK), "OK"},
		{byte(RuleReplicating), "REPLICATING"},
		{byte(RuleStuck), "STUCK"},
		{byte(RuleSuspended), "SUSPENDED"},
		{byte(RuleWaitingApproval), "WAITING_APPROVAL"},
		{byte(RuleInject), "INJECT"},
	}
	ruleGroupings = []letterName{{byte(GroupAll), "ALL"}, {byte(GroupDataset), "DATASET"}, {byte(GroupNone), "NONE"}}
)

// String returns the API's name of the state.
func (s RuleState) String() string { return nameOfLetter(ruleStates, byte(s)) }

// String returns the API's name of the grouping.
func (g RuleGrouping) String() string { return nameOfLetter(ruleGroupings, byte(g)) }

// String returns the API's name of the state.
func (s LockState) String() string { return nameOfLetter(ruleStates, byte(s)) }

// ParseRuleState parses a rule state from its one-letter code or its name in the API. It returns false for any
// other text.
func ParseRuleState(text string) (RuleState, bool) {
	letter, found := letterOfName(ruleStates, text)
	return RuleState(letter), found
}

// ParseRuleGrouping parses a rule's grouping of files from its one-letter code or its name in the API. It returns
// false for any other text.
func ParseRuleGrouping(text string) (RuleGrouping, bool) {
	letter, found := letterOfName(ruleGroupings, text)
	return RuleGrouping(letter), found
}

func nameOfLetter(table []letterName, letter byte) string {
	for _, row := range table {
		if row.letter == letter {
			return row.name
		}
	}
	return ""
}

func letterOfName(table []letterName, text string) (byte, bool) {
	for _, row := range table {
		if text == row.name || text == string(rune(row.letter)) {
			return row.letter, true
		}
	}
	return 0, false
}

// LockOf returns the state that rule locks have on a replica with the given state. They are OK if the replica is
// available or only temporarily unavailable, replicating while it is being copied, and stuck otherwise.
func LockOf(replica ReplicaState) LockState {
	switch replica {
	case StateAvailable, StateTemporarilyUnavailable:
		return LockOK
	case StateCopying:
		return LockReplicating
	default:
		return LockStuck
	}
}
