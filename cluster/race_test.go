package cluster

import (
	"runtime/debug"
	"slices"
	"testing"
)

// changesAddresses skips a test under the race detector. When a member's address changes, Raft v1.7.3 rewrites its id and
// address, while updateLastAppended reads the id without the lock. The id stays the same, but the detector fails the test.
func changesAddresses(t *testing.T) {
	t.Helper()
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("Raft has a harmless data race when an address changes")
	}
}
