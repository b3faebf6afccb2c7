package program

import (
	"os"
	"reflect"
	"strings"

	"github.com/alecthomas/kong"
)

// buildOnlyNamedCommand returns an option that leaves all top-level commands but args[0] out of the
// parser. Building all of them takes longer than most commands run. The option does nothing if
// args[0] is not a command, or for the manual page and completion, which need all commands.
func buildOnlyNamedCommand(args []string) kong.Option {
	everything := kong.OptionFunc(func(*kong.Kong) error { return nil })
	if len(args) == 0 || args[0] == "man" || os.Getenv("COMP_LINE") != "" {
		return everything
	}
	wanted, found := strings.ReplaceAll(args[0], "-", ""), false
	var others []string
	for _, field := range reflect.VisibleFields(reflect.TypeFor[commandLine]()) {
		switch {
		case field.Anonymous:
		case strings.EqualFold(field.Name, wanted):
			found = true
		default:
			others = append(others, field.Name)
		}
	}
	if !found {
		return everything
	}
	return kong.IgnoreFields(`^commandLine\.(` + strings.Join(others, "|") + `)$`)
}
