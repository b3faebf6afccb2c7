package transfer

import (
	"strconv"

	"github.com/dapple-catalogue/dapple/command"
)

// SettingActivityShare is the prefix of the settings that weigh activities. While several activities wait for
// copies to an RSE, each gets leases in proportion to its share. The default share is 1.
const SettingActivityShare = "activity-share/"

const maxShare = 1000

// CheckActivityShare validates the value of an activity's share setting.
func CheckActivityShare(activity, value string) error {
	if n, err := strconv.ParseUint(value, 10, 32); err != nil || n == 0 || n > maxShare || value != strconv.FormatUint(n, 10) {
		return command.Errorf(command.CodeInvalidValue, "the share of the activity '%.64s' is a whole number from 1 to %d, not '%.64s'", activity, maxShare, value)
	}
	return nil
}
