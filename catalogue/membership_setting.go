package catalogue

import (
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// The settings that control automatic membership changes by the leader. Apply only stores them.
const (
	// SettingPromoteAfter names the setting for the time that a learner must be stable before it becomes a voter.
	SettingPromoteAfter = "promote-after"
	// SettingRemoveDeadAfter names the setting for the time that a member must be absent before it is removed.
	SettingRemoveDeadAfter = "remove-dead-after"
	// SettingMinQuorum names the setting for the minimum number of voters that must remain after a dead one is removed.
	SettingMinQuorum = "min-quorum"
)

// Bounds of the membership settings. minDeadAfter is long enough for a member or its host to restart.
const (
	maxPromoteAfter = 24 * time.Hour
	minDeadAfter    = time.Minute
	maxDeadAfter    = 366 * 24 * time.Hour
	maxMinQuorum    = 99
)

func checkPromoteAfter(_, value string) error {
	if d, err := time.ParseDuration(value); err != nil || d < 0 || d > maxPromoteAfter {
		return command.Errorf(command.CodeInvalidValue, "%s '%s' must be a time from 0s to %s, such as 90s",
			SettingPromoteAfter, value, maxPromoteAfter)
	}
	return nil
}

func checkRemoveDeadAfter(_, value string) error {
	if d, err := time.ParseDuration(value); err != nil || d != 0 && (d < minDeadAfter || d > maxDeadAfter) {
		return command.Errorf(command.CodeInvalidValue, "%s '%s' must be a time from %s to %s, such as 72h, or 0s for never",
			SettingRemoveDeadAfter, value, minDeadAfter, maxDeadAfter)
	}
	return nil
}

func checkMinQuorum(_, value string) error {
	if n, err := strconv.Atoi(value); err != nil || n < 1 || n > maxMinQuorum {
		return command.Errorf(command.CodeInvalidValue, "%s '%s' must be a number from 1 to %d", SettingMinQuorum, value, maxMinQuorum)
	}
	return nil
}
