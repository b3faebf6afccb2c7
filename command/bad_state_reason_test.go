package command

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPersonMayBeginAReasonWithReported(t *testing.T) {
	for reason, automatic := range map[string]bool{
		"reported by a user":                    false,
		"reported 3 times by the archive":       false,
		"it was reported 5 times as suspicious": false,

		"reported 5 times as suspicious, the last time: reported by a user": true,
	} {
		require.Equal(t, automatic, IsAutomaticReason(reason), reason)
	}
}
