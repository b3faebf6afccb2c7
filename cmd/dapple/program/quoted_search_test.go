package program

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestQuotedValueMatchesExactlyItsText(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	do := asRoot(t)
	do(0, "scope", "add", "s")
	for name, value := range map[string]string{"a": "1.1", "b": "1.10", "c": `"1.1"`, "d": "1*"} {
		do(0, "did", "add", "s:"+name)
		_, said := do(0, "did", "meta", "--text", "s:"+name, "v="+value, "version="+value)
		require.Empty(t, said)
		out, _ := do(0, "did", "meta", "--json", "s:"+name)
		require.Equal(t, value, decoded(t, out)["v"])
	}
	for condition, want := range map[string]string{
		`v=1.1`: "ab", `v="1.1"`: "ac", `v='1.1'`: "a", `v!="1.10"`: "acd", `v='1*'`: "d", `v>"1.1"`: "b", `version="1.10"`: "b",
	} {
		out, said := do(0, "did", "list", "s", "-o", "{{.name}}", "--where", condition)
		require.Equal(t, want, strings.ReplaceAll(out, "\n", "")+said, condition)
	}
	for value, warns := range map[string]bool{"1.10": true, "1.1": false, "2.0": false, "10": false, "1.10.0": false} {
		_, said := do(0, "did", "meta", "s:a", "v="+value)
		require.Equal(t, warns, strings.Contains(said, "--text"), value)
	}
	do(cli.ExitUsage, "did", "meta", "--text", "s:a")
}
