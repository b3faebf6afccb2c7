package program

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"

	"github.com/alecthomas/kong"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// Other programs also set variables such as DAPPLE_VERSION, so an unknown variable causes only a warning. But a command
// must not do something else than its user has asked for. So it stops for a misspelt setting and for an ignored dry run,
// and it does not replace an ignored credential by the saved login.

// credentialWord matches the name of a variable that seems to hold a credential.
var credentialWord = regexp.MustCompile(`(?i)KEY|TOKEN|PASS|PWD|SECRET|CRED|AUTH|BEARER`)

// checkEnvironment returns an error if the command must not run in this environment. parsed is nil if the arguments
// are wrong, for which a misspelt variable may be the reason.
func checkEnvironment(c *commandLine, parser *kong.Kong, parsed *kong.Context, report messages) error {
	unknown, err := findUnknownVariables(parser)
	if err != nil {
		return err
	}

	for _, v := range unknown {
		if v.isMisspelt() {
			return fmt.Errorf("%s is not a setting: rename it to %s, or unset it", v.name, v.nearest)
		}
		report.warn(fmt.Sprintf("unknown environment variable %s; the most similar setting is %s", v.name, v.nearest))
	}
	if parsed == nil {
		return nil
	}

	if name := ignoredCredential(parsed, unknown); name != "" {
		refuseSavedLogin(reflect.ValueOf(c).Elem(), name)
	}
	return checkDryRun(parsed, unknown)
}

// ignoredCredential returns a variable that seems to be meant for the command's login and has no effect, or "".
func ignoredCredential(parsed *kong.Context, unknown []unknownVariable) string {
	for _, v := range unknown {
		if credentialWord.MatchString(v.name) {
			return v.name
		}
	}

	readsTokenFile := func(flag *kong.Flag) bool { return slices.Contains(flag.Tag.Envs, tokenFileVariable) }
	_, hasTokenFile := os.LookupEnv(tokenFileVariable)
	if hasTokenFile && !slices.ContainsFunc(parsed.Flags(), readsTokenFile) {
		return tokenFileVariable
	}
	return ""
}

// refuseSavedLogin tells the login flags of every command in a struct of the ignored variable.
func refuseSavedLogin(commands reflect.Value, variable string) {
	for field, value := range commands.Fields() {
		isVisible := field.IsExported() || field.Anonymous
		switch {
		case !isVisible:
		case field.Type == reflect.TypeFor[cli.Connection]():
			value.Addr().Interface().(*cli.Connection).RefuseSavedLogin(variable)
		case field.Type.Kind() == reflect.Struct:
			refuseSavedLogin(value, variable)
		}
	}
}

// checkDryRun returns an error if a variable asks for a dry run, and the command would make a real one.
func checkDryRun(parsed *kong.Context, unknown []unknownVariable) error {
	isUnusedDryRun := func(flag *kong.Flag) bool { return flag.Name == "dry-run" && parsed.FlagValue(flag) != true }
	if !slices.ContainsFunc(parsed.Flags(), isUnusedDryRun) {
		return nil
	}

	for _, v := range unknown {
		if editsBetween(v.name, dryRunVariable) <= maxEdits && isSwitchedOn(os.Getenv(v.name)) {
			return fmt.Errorf("%s has no effect, so nothing was done: give --dry-run, or unset the variable", v.name)
		}
	}
	return nil
}

// isSwitchedOn reports whether the value of a variable may mean true.
func isSwitchedOn(value string) bool {
	isOn, err := strconv.ParseBool(value)
	if err != nil {
		return value != ""
	}
	return isOn
}
