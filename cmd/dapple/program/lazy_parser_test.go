package program

import (
	"bytes"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A parser of one command says the same as that of all.
func TestParserOfOneCommand(t *testing.T) {
	testrun.Slow(t)
	var out bytes.Buffer
	options := []kong.Option{kong.Writers(&out, &out), kong.Exit(func(int) {})}
	all, err := newParser(&commandLine{}, options...)
	require.NoError(t, err)
	says := func(parser *kong.Kong, args ...string) string {
		out.Reset()
		if _, err := parser.Parse(args); err != nil {
			out.WriteString(err.Error())
		}
		return out.String()
	}
	for _, command := range all.Model.Children {
		if command.Name == "man" {
			continue // it prints all commands
		}
		one, err := newParser(&commandLine{}, append(options, buildOnlyNamedCommand([]string{command.Name}))...)
		require.NoError(t, err)
		require.Len(t, one.Model.Children, 1, command.Name)
		require.Equal(t, says(all, command.Name, "--help"), says(one, command.Name, "--help"))
		require.Equal(t, says(all, command.Name, "--none"), says(one, command.Name, "--none"))
	}
	for _, args := range [][]string{nil, {"man"}, {"--help"}, {"none"}} {
		parser, err := newParser(&commandLine{}, buildOnlyNamedCommand(args))
		require.NoError(t, err)
		require.Len(t, parser.Model.Children, len(all.Model.Children), args)
	}
}
