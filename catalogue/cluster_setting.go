package catalogue

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// A cluster setting is a named text that all nodes share. Apply reads settings, so they must be
// part of the replicated state: with a flag on each node, the nodes could diverge.

// MaxSettingValue is the maximum length of the value of a setting in bytes.
const MaxSettingValue = 4096

// settingKind is one setting, or a group of settings with a common prefix, which ends with a slash.
type settingKind struct {
	name string
	// check returns an error for an invalid value. It is not called for "". In a group of settings with a common
	// prefix, rest is the part of the setting's name after that prefix.
	check func(rest, value string) error
	// change refuses a new value that conflicts with the stored state. nil allows every change.
	change func(v kv.View, rest, value string) error
	// since is the feature level that introduced the setting, if later than kv.Level8. Below that level,
	// apply refuses the name as unknown, as older releases do.
	since uint64
}

// settingKinds contains all settings in ascending order of name. The comments are the rows of
// docs/reference/cluster-settings.md.
var settingKinds = [...]settingKind{
	// The weight of the activity NAME, from 1 to 1000, and 1 if it is not set. See
	// docs/tools/mover.md#share-transfers-between-activities.
	{name: transfer.SettingActivityShare, check: transfer.CheckActivityShare, since: kv.Level9},
	// `true` allows the segments `.` and `..` in new names, paths and prefixes, although a storage resolves
	// them to another folder.
	{name: names.SettingPathTraversal, check: names.CheckPathTraversal},
	// With `true`, nodes ignore unknown query parameters and keys, as Rucio does, instead of refusing the request. See
	// docs/reference/api-conventions.md#unknown-names.
	{name: kv.SettingAllowUnknownParameters, check: checkBoolean(kv.SettingAllowUnknownParameters), since: kv.Level20},
	// The path algorithm of RSEs that name none, as Rucio's `lfn2pfn_algorithm_default`. See
	// docs/reference/names-and-paths.md#path-algorithms.
	{name: rse.SettingDefaultPathAlgorithm, check: rse.CheckDefaultPathAlgorithm, change: rse.MayChangeDefaultPathAlgorithm},
	// How long the history of rules and of declarations is kept. A declaration stays while its replica is bad.
	{name: SettingHistory, check: checkHistory, since: kv.Level9},
	// Up to 8 metadata keys with an index, separated by commas. See
	// docs/operate/sizing.md#index-the-keys-that-you-search-by.
	{name: metaindex.Setting, check: did.CheckIndexedKeys, since: kv.Level10},
	// How long a file without a good copy stays in its datasets, or `0s`. See
	// docs/use/damaged-files.md#what-happens-when-the-last-copy-is-bad.
	{name: SettingLostGrace, check: checkLostGrace, since: kv.Level9},
	// The leader removes a dead voter only if at least this many voters remain.
	{name: SettingMinQuorum, check: checkMinQuorum},
	// The syntax of new names, which --name-schema sets for a new cluster. See
	// docs/reference/names-and-paths.md#name-schemas.
	{name: names.SettingSchema, check: names.CheckSchema},
	// The template of your own path algorithm NAME. See docs/reference/names-and-paths.md#templates.
	{name: rse.SettingPathAlgorithm, check: rse.CheckPathAlgorithm, change: rse.MayChangePathAlgorithm},
	// With `true`, movers delete, replace and purge nothing, but copy and restore. A restored or recovered cluster
	// starts with `true`. See docs/operate/backup-and-restore.md#resume-deletions.
	{name: kv.SettingPauseDeletions, check: checkBoolean(kv.SettingPauseDeletions), since: kv.Level11},
	// Who may perform the action NAME. `permission/policy` selects a collaboration's permissions instead of
	// `generic`. See docs/reference/permissions.md#change-a-permission.
	{name: account.SettingPermission, check: account.CheckPermission, change: account.MayChangePermission, since: kv.Level9},
	// How long a learner must stay healthy before a promotion that makes the number of voters even.
	{name: SettingPromoteAfter, check: checkPromoteAfter},
	// The leader removes a member that has been unreachable for this long. The minimum is `1m`, and `0s` means
	// never.
	{name: SettingRemoveDeadAfter, check: checkRemoveDeadAfter},
	// How long an expired dataset or container can be restored. `0s` disables restoring.
	{name: SettingResurrectWindow, check: checkResurrectWindow},
	// A limit per account, which the following rows list. See docs/reference/limits.md#shares-of-an-account.
	{name: share.SettingPrefix, check: share.Check, since: kv.Level10},
}

// checkBoolean returns the check of a setting that is true or false.
func checkBoolean(name string) func(rest, value string) error {
	return func(_, value string) error {
		if value != "true" && value != "false" {
			return command.Errorf(command.CodeInvalidValue, "%s must be true or false, not '%.64s'", name, value)
		}
		return nil
	}
}

// kindOfSetting returns the kind of a setting, and the part of its name after the prefix of a group.
func kindOfSetting(name string) (kind settingKind, rest string, found bool) {
	for _, k := range settingKinds {
		if rest, found = strings.CutPrefix(name, k.name); found && strings.HasSuffix(k.name, "/") == (rest != "") {
			return k, rest, true
		}
	}
	return settingKind{}, "", false
}

// settingNames returns the names of the settings of a feature level in ascending order. A name with a slash at
// the end is the prefix of a group of settings.
func settingNames(level uint64) []string {
	names := make([]string, 0, len(settingKinds))
	for _, k := range settingKinds {
		if k.since <= level {
			names = append(names, k.name)
		}
	}
	return slices.Clip(names)
}

// ValidateSetting returns CodeInvalidValue if there is no such setting or it cannot have the value. "" is
// always valid.
func ValidateSetting(name, value string) error {
	return validateSetting(kv.NewestFeatureLevel, name, value)
}

func validateSetting(level uint64, name, value string) error {
	kind, rest, found := kindOfSetting(name)
	switch {
	case !found || kind.since > level:
		return command.Errorf(command.CodeInvalidValue, "unknown setting '%s': the settings are %s", name, strings.Join(settingNames(level), ", "))
	case len(value) > MaxSettingValue || !names.IsPlainText(value) || !names.IsPlainText(name):
		return command.Errorf(command.CodeInvalidValue, "setting '%s': a value is text of up to %d bytes", name, MaxSettingValue)
	case value == "":
		return nil
	case kind.name == account.SettingPermission:
		return account.CheckPermissionAt(level, rest, value)
	}
	return kind.check(rest, value)
}

// SetSetting executes command.SetSetting: it changes a cluster setting, which only root may do, or options of Rucio's
// configuration.
func SetSetting(tx changes.Tx, at kv.Stamp, c *command.SetSetting) ([]byte, error) {
	if len(c.Options) > 0 {
		return setOptions(tx, at, c.Options)
	}
	name, value := c.GetSetting().GetName(), c.GetSetting().GetValue()
	level, err := kv.FeatureLevel(tx)
	if err == nil {
		err = validateSetting(level, name, value)
	}
	if err != nil {
		return nil, err
	}
	if err = account.Authorize(tx, at.Issuer, account.ActionSetSetting, name); err != nil {
		return nil, err
	}
	if kind, rest, _ := kindOfSetting(name); kind.change != nil {
		if err = kind.change(tx, rest, value); err != nil {
			return nil, err
		}
	}
	old, err := kv.GetSetting(tx, name)
	if err != nil {
		return nil, err
	}
	if kv.ResumesDeletions(name, value) {
		if err = kv.NoteResumption(tx); err != nil {
			return nil, err
		}
	}
	kv.PutSetting(tx, name, value)
	if name == metaindex.Setting {
		metaindex.ChangeKeys(tx, old, value)
	}
	tx.Note(at, changes.Change{Kind: changes.SettingChanged, Key: name, Old: old, New: value})
	return nil, nil
}
