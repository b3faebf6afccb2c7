package system

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A process reads its time zone only once, so this test needs the program.
func TestMetadataTimesNeedAZoneOutsideUTC(t *testing.T) {
	t.Parallel()
	program, err := buildBinary()
	require.NoError(t, err)
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()

	const pair = "eol_at=2030-01-01 12:00"
	for _, args := range [][]string{
		{"did", "meta", "s:d", pair}, {"did", "meta", "--text", "s:d", pair}, {"put", "--meta", pair, t.TempDir(), "s:d"},
	} {
		command := exec.CommandContext(t.Context(), program, append(args, "--url", server.URL)...)
		command.Env = append(os.Environ(), "TZ=Asia/Tokyo", "XDG_CONFIG_HOME="+t.TempDir())
		said, _ := command.CombinedOutput()
		assert.Contains(t, string(said), "2030-01-01T12:00:00+09:00", args)
		assert.Equal(t, 2, command.ProcessState.ExitCode(), args)
	}
}
