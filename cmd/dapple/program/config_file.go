package program

import (
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/alecthomas/kong"
	"go.yaml.in/yaml/v4"
)

// configFile is the value of --config: a YAML file whose keys are the names of the flags, for
// example `node-id: a`. A flag on the command line wins over the environment, the environment over
// the file.
type configFile string

// BeforeResolve reads the file before kong looks for values that the command line does not give.
func (c configFile) BeforeResolve(ctx *kong.Context, trace *kong.Path) error {
	name := string(ctx.FlagValue(trace.Flag).(configFile))
	if name == "" {
		return nil
	}
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	values, err := readYAML(f)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if err := checkKeys(name, values, ctx.Selected()); err != nil {
		return err
	}
	ctx.AddResolver(&fileResolver{ctx: ctx, name: name, values: values})
	return nil
}

// fileResolver gives kong the values of a configuration file.
type fileResolver struct {
	ctx      *kong.Context
	name     string
	values   map[string]yaml.Node
	warnings []string
}

// Resolve implements kong.Resolver.
func (r *fileResolver) Resolve(_ *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	value, given := r.values[flag.Name]
	if !given {
		return nil, nil
	}
	variable := overridingVariable(flag)
	if variable == "" {
		return fromYAML(flag, &value)
	}
	if os.Getenv(variable) == "" {
		r.warnings = append(r.warnings,
			fmt.Sprintf("the empty environment variable %s cancels %s in %s; unset the variable to use the file's value", variable, flag.Name, r.name))
	}
	return nil, nil
}

// Validate implements kong.Resolver. It prints the warnings, because the format of the log is known only now.
func (r *fileResolver) Validate(*kong.Application) error {
	for _, warning := range r.warnings {
		newMessages(r.ctx.Stderr, r.ctx).warn(warning)
	}
	return nil
}

// overridingVariable returns the name of the environment variable that sets a flag, or "" if none does.
func overridingVariable(flag *kong.Flag) string {
	for _, name := range flag.Envs {
		if _, set := os.LookupEnv(name); set {
			return name
		}
	}
	return ""
}

// checkKeys returns an error for a key that is not a flag of the command, so that a misspelt
// setting is not ignored.
func checkKeys(name string, values map[string]yaml.Node, command *kong.Node) error {
	var known []string
	for _, group := range command.AllFlags(false) {
		for _, flag := range group {
			if flag.Tag.Get("commandline") == "only" {
				if _, given := values[flag.Name]; given {
					return fmt.Errorf("%s: %q is not a setting: remove it, and give --%[2]s on the command line", name, flag.Name)
				}
				continue
			}
			known = append(known, flag.Name)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(known, key) {
			return fmt.Errorf("%s: unknown setting %q; did you mean %q?", name, key, nearestSetting(key, known))
		}
	}
	return nil
}
