package watch

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Every message that is lowered is one of the library: another version may word it in another way.
func TestExpectedMessagesExist(t *testing.T) {
	folder := raftSource(t)
	var source strings.Builder
	names, err := filepath.Glob(filepath.Join(folder, "*.go"))
	require.NoError(t, err)
	require.NotEmpty(t, names)
	for _, name := range names {
		b, err := os.ReadFile(name)
		require.NoError(t, err)
		source.Write(b)
	}
	for message := range expectations {
		require.Regexp(t, `logger\.(Warn|Error)\(`+regexp.QuoteMeta(`"`+message+`"`), source.String())
	}
	for _, message := range slices.Concat(campaignMessages, appendRefusals) {
		require.Regexp(t, `logger\.(Info|Warn|Error)\(`+regexp.QuoteMeta(`"`+message+`"`), source.String())
	}
	rejections := regexp.MustCompile(`logger\.Warn\("(.*vote request since[^"]*)"`).FindAllStringSubmatch(source.String(), -1)
	require.NotEmpty(t, rejections)
	for _, message := range rejections {
		require.Regexp(t, voteRejection, message[1])
	}
}

// raftSource returns the folder of the library's source.
func raftSource(t *testing.T) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/hashicorp/raft").Output()
	require.NoError(t, err)
	return strings.TrimSpace(string(out))
}
