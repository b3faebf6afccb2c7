package shell

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShellReadsTheWordUnchanged(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("needs bash")
	}
	require.Equal(t, "--to=s3://b/p", Quote("--to=s3://b/p"))
	words := []string{"", "~", "{a,b}", "\u200f $(echo ran)", "\t'$(echo ran)'\\7", "é `echo ran`"}
	for b := 1; b < 256; b++ {
		words = append(words, string([]byte{byte(b)}), string([]byte{'a', byte(b), '1'}))
	}
	script := `printf '%s\0'`
	for _, word := range words {
		script += " " + Quote(word)
	}
	require.Regexp(t, `^[ -~é]+$`, script)
	out, err := exec.CommandContext(t.Context(), "bash", "-c", script).Output()
	require.NoError(t, err)
	require.Equal(t, strings.Join(words, "\x00")+"\x00", string(out))
}
