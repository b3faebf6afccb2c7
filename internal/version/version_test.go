package version

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

const commit = "f97131b5bc434e5291a16875d4e1efc9ccf2a324"

// The commit comes from Go, scripts/build or a source archive, depending on which has it.
func TestNumberHasTheCommitThatIsKnown(t *testing.T) {
	built := []debug.BuildSetting{{Key: "vcs.revision", Value: commit}, {Key: "vcs.modified", Value: "true"}}
	require.Equal(t, Number+"+f97131b5bc43.dirty", formatVersion(recordedCommit(built), "other", commit))
	require.Equal(t, Number+"+f97131b5bc43", formatVersion(recordedCommit(built[:1]), "", ""))
	require.Equal(t, Number+"+f97131b5bc43.dirty", formatVersion(recordedCommit(nil), "f97131b5bc43.dirty", "$Format:%H$"))
	require.Equal(t, Number+"+f97131b5bc43", formatVersion("", "", commit))
	require.Equal(t, Number, formatVersion("", "", "$Format:%H$"))
}
