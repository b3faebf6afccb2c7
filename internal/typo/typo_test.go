package typo

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNearest(t *testing.T) {
	names := []string{"DISK", "DISK2", "TAPE"}
	for name, want := range map[string]string{"disk": "DISK", "DISK3": "DISK", "TAPExx": "TAPE", "TAPExxx": "", "TAP": "TAPE", "": "", "語語語語語": ""} {
		require.Equal(t, want, Nearest(name, names), name)
	}
	require.Empty(t, Nearest("DISK", nil))
	require.Empty(t, Nearest("DISK", names), "a name that exists is no typo")
	long := strings.Repeat("語", 10_000)
	require.Zero(t, testing.AllocsPerRun(10, func() { Nearest(long, names) }), "a long text is compared with no short name")
}
