package program

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func parseWords(t *testing.T, words string) (*commandLine, error) {
	t.Helper()
	c, args := &commandLine{}, strings.Fields(words)
	parser, err := newParser(c, buildOnlyNamedCommand(args))
	require.NoError(t, err)
	_, err = parser.Parse(args)
	return c, err
}

func TestFlagWithTwoValuesIsRefused(t *testing.T) {
	for words, want := range map[string]string{
		"dump --rse A --rse B -":                              "'A|B'",
		"replica list lab:a --rse=A --rse B":                  "'A|B'",
		"check --rse A --storage-dump one --storage-dump two": "--storage-dump takes one value",
		"ls lab --limit 1 --limit 1 --limit 2":                "--limit takes one value",
		"ls lab --rse A --rse=":                               "--rse takes one value",
		"ls lab -ro {{.name}} --output={{.bytes}}":            "--output takes one value",
		"ls lab -ro {{.name}} --recursive=false":              "--recursive takes one value",
		"mover --copy --no-copy":                              "--copy takes one value",
		"mover --no-fail-on-findings --fail-on-findings":      "--fail-on-findings takes one value",
		"mover --url http://a --target http://b":              "different nodes",
		"serve --node-id a --data-dir d --data-dir e":         "--data-dir takes one value",
		"serve --config /no/such --config /no/other":          "--config takes one value",
		"whoami --password secret1 --password secret2":        "--password takes one value",
	} {
		_, err := parseWords(t, words)
		require.ErrorContains(t, err, want, words)
		assert.NotContains(t, err.Error(), "secret")
	}

	code, out, _ := runQuietly(t, "dump", "--rse", "A", "--rse", "B", "-")
	assert.Equal(t, exitUsage, code)
	assert.Empty(t, out)
}

func TestFlagMayRepeatItsValue(t *testing.T) {
	for _, words := range []string{
		"dump --rse A --rse=A -", "mover --stall 60s --stall 1m --once --once=true", "mover --no-copy --copy=false",
		"ls lab --created-after 2d --created-after 2d", "ls lab -rr -ro {{.name}} --output {{.name}} --recursive", "ls lab --limit 1 --limit=1",
		"ls lab --where a=1 --where b=2", "mover --folder a --folder b --url http://a --url http://b", "mover --url http://a --target http://a",
		"health --url http://a --url http://b", "put -- --rse=A --rse=B lab:all",
	} {
		_, err := parseWords(t, words)
		assert.NoError(t, err, words)
	}
}

func TestRepeatedFlagStillOverridesVariableAndFile(t *testing.T) {
	t.Setenv("DAPPLE_NODE_ID", "variable")
	serve, err := parseServe(t, "--config", writeFile(t, "node-id: file\ndata-dir: file\n"), "--node-id", "flag", "--node-id=flag", "--data-dir", "flag")
	require.NoError(t, err)
	assert.Equal(t, "flag", serve.NodeID)

	_, err = parseServe(t, "--config", writeFile(t, "data-dir: one\ndata-dir: two\n"))
	assert.ErrorContains(t, err, "data-dir")
}
