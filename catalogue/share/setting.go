// Package share limits each account's use of common resources: the time that the state machine spends on its
// commands, the rules and collections above a DID, the queue of approvals, and subscriptions.
//
// Since feature level 10, nodes enforce these limits when they apply a command. So they are cluster settings,
// and the code of this package must be deterministic. Existing data that exceeds a limit stays valid.
package share

import (
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// SettingPrefix is the prefix of the names of the cluster settings that hold the per-account limits.
const SettingPrefix = "share/"

// Limit is one per-account limit, which a cluster setting can override. Its default affects the result of
// replicated commands, and so must never change.
type Limit struct {
	name            string
	standard, least int
}

// The per-account limits. The comments are rows of docs/reference/cluster-settings.md.
var (
	// CollectionsAbove limits the number of the account's collections above one DID. The attachments
	// that lead from them to the DID may be twice as many.
	CollectionsAbove = Limit{"collections-above", 10_000, 1}
	// FileTerabytes limits the size of a file that an ordinary account registers, in TB.
	FileTerabytes = Limit{"file-terabytes", 100, 1}
	// PatternSize limits the number of instructions in the compiled patterns of one subscription filter.
	// A character takes about one instruction, and `x{100}` about 100.
	PatternSize = Limit{"pattern-size", 20_000, 100}
	// RulesAbove limits the number of the account's rules on and above one DID.
	RulesAbove = Limit{"rules-above", 1000, 1}
	// Subscriptions limits the number of the account's subscriptions.
	Subscriptions = Limit{"subscriptions", 2000, 1}
	// UnlockedTerabytes limits the data that the account may register at an RSE where it has no quota,
	// in TB. Data that rules lock does not count.
	UnlockedTerabytes = Limit{"unlocked-terabytes", 1000, 1}
	// WaitingRules limits the number of the account's rules that wait for approval.
	WaitingRules = Limit{"waiting-rules", 10_000, 1}
	// Work limits the records per second that the account's writes may read and change.
	Work = Limit{"work", 250_000, 1000}
)

// maxValue is the largest value of a setting.
const maxValue = 1_000_000_000

// Setting returns the name of the cluster setting.
func (l Limit) Setting() string { return SettingPrefix + l.name }

// In returns the value of the limit in v: the cluster setting, or else the default.
func (l Limit) In(v kv.View) (int, error) {
	text, err := kv.GetSetting(v, l.Setting())
	if err != nil || text == "" {
		return l.standard, err
	}
	return strconv.Atoi(text)
}

// Refuse returns CodeTooManyItems with the cause, the value of the limit and the name of its setting.
func (l Limit) Refuse(most int, cause string) error {
	return command.Errorf(command.CodeTooManyItems, "%s: the limit is %d (cluster setting %s)", cause, most, l.Setting())
}

// Check validates the cluster setting SettingPrefix+name. It returns an error if no limit has that name, or if the
// value is out of range.
func Check(name, value string) error {
	var known []string
	for _, l := range [...]Limit{CollectionsAbove, FileTerabytes, PatternSize, RulesAbove, Subscriptions, UnlockedTerabytes, WaitingRules, Work} {
		if known = append(known, l.Setting()); l.name != name {
			continue
		}
		if n, err := strconv.Atoi(value); err != nil || n < l.least || n > maxValue {
			return command.Errorf(command.CodeInvalidValue, "setting '%s' must be a whole number from %d to %d, not '%.64s'", l.Setting(), l.least, maxValue, value)
		}
		return nil
	}
	return command.Errorf(command.CodeInvalidValue, "unknown setting '%s%.64s': the shares are %s", SettingPrefix, name, strings.Join(known, ", "))
}
