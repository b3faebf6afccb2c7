package rse

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Cluster settings that add path algorithms and select the default one.
const (
	// SettingPathAlgorithm is the prefix of settings that define path algorithms by templates. The name follows.
	SettingPathAlgorithm = "path-algorithm/"
	// SettingDefaultPathAlgorithm is the setting with the path algorithm of RSEs that do not name one.
	SettingDefaultPathAlgorithm = "default-path-algorithm"
)

var algorithmName = regexp.MustCompile(`\A[A-Za-z0-9][A-Za-z0-9_.-]{0,63}\z`)

func isBuiltInAlgorithm(name string) bool { return name == algorithmHash || name == algorithmIdentity }

// CheckPathAlgorithm returns CodeInvalidValue unless name and template of a path algorithm are valid.
func CheckPathAlgorithm(name, value string) error {
	switch {
	case isBuiltInAlgorithm(name) || name == algorithmDefault:
		return command.Errorf(command.CodeInvalidValue, "path algorithm '%s' is built in and cannot be changed", name)
	case !algorithmName.MatchString(name):
		return command.Errorf(command.CodeInvalidValue, "path algorithm '%.64s': a name has up to 64 letters, digits and _ . -", name)
	}
	_, err := newPathTemplate(value)
	return err
}

// CheckDefaultPathAlgorithm returns CodeInvalidValue unless value may be the name of a path algorithm.
func CheckDefaultPathAlgorithm(_, value string) error {
	if value == algorithmDefault || !algorithmName.MatchString(value) {
		return command.Errorf(command.CodeInvalidValue, "'%.64s' is no name of a path algorithm", value)
	}
	return nil
}

// PathAlgorithms returns the names of all path algorithms, the built-in ones first.
func PathAlgorithms(v kv.View) ([]string, error) {
	names := []string{algorithmHash, algorithmIdentity}
	settings, err := kv.ListSettings(v)
	for _, s := range settings {
		if name, found := strings.CutPrefix(s.Name, SettingPathAlgorithm); found {
			names = append(names, name)
		}
	}
	return names, err
}

// requirePathAlgorithm returns CodeInvalidValue if there is no path algorithm with the name.
func requirePathAlgorithm(v kv.View, name string) error {
	names, err := PathAlgorithms(v)
	if err == nil && !slices.Contains(names, name) {
		err = command.Errorf(command.CodeInvalidValue, "unknown path algorithm '%.64s': the path algorithms are %s", name, strings.Join(names, ", "))
	}
	return err
}

func (r *RSE) loadPaths(v kv.View) (err error) {
	if r.defaultAlgorithm, err = kv.GetSetting(v, SettingDefaultPathAlgorithm); err != nil {
		return err
	}
	name := r.PathAlgorithm()
	if isBuiltInAlgorithm(name) {
		return nil
	}
	text, err := templateOf(v, name)
	if err != nil || text == "" {
		return err
	}
	if r.template, err = parsePathTemplate(text); err != nil {
		err = fmt.Errorf("%w: path algorithm %q: %v", kv.ErrRecord, name, err) //nolint:errorlint // not a refusal: the value was checked when it was set
	}
	return err
}

// templateOf returns the template of a path algorithm, or "" if it has none.
func templateOf(v kv.View, name string) (string, error) {
	if name == AlgorithmName {
		if known, err := kv.Reached(v, kv.Level10); err != nil || known {
			return name, err
		}
	}
	return kv.GetSetting(v, SettingPathAlgorithm+name)
}

// MayChangePathAlgorithm refuses to delete a path algorithm that an RSE uses, and to change one that an RSE
// with files uses.
func MayChangePathAlgorithm(v kv.View, name, value string) error {
	old, err := kv.GetSetting(v, SettingPathAlgorithm+name)
	if err != nil || old == value {
		return err
	}
	if value == "" {
		standard, err := kv.GetSetting(v, SettingDefaultPathAlgorithm)
		if err == nil && standard == name {
			err = command.Errorf(command.CodeUnsupportedOperation, "path algorithm '%s' is the default of the cluster: set %s to another one first",
				name, SettingDefaultPathAlgorithm)
		}
		if err != nil {
			return err
		}
	}
	return refuseUsed(v, "path algorithm '"+name+"'", func(r *RSE) (bool, error) {
		if r.PathAlgorithm() != name {
			return false, nil
		}
		if value == "" {
			return true, nil
		}
		return holdsFiles(v, r)
	})
}

// MayChangeDefaultPathAlgorithm checks a new default for the algorithm that computes the storage paths of files.
// It refuses an unknown algorithm, and a change that would alter the paths of files that an RSE already holds.
func MayChangeDefaultPathAlgorithm(v kv.View, _, value string) error {
	if value != "" {
		if err := requirePathAlgorithm(v, value); err != nil {
			return err
		}
	} else {
		value = algorithmHash
	}
	return refuseUsed(v, SettingDefaultPathAlgorithm, func(r *RSE) (bool, error) {
		if name, found := r.Attribute(AttributePathAlgorithm); found && name != "" && name != algorithmDefault || r.PathAlgorithm() == value {
			return false, nil
		}
		return holdsFiles(v, r)
	})
}

// holdsFiles reports whether an RSE has replicas and is deterministic, so that its path algorithm has computed
// their paths.
func holdsFiles(v kv.View, r *RSE) (bool, error) {
	if !r.Deterministic {
		return false, nil
	}
	held, err := GetCounters(v, r.ID)
	return err == nil && held.Total().Files != 0, err
}

// refuseUsed refuses to change a path setting that RSEs depend on: it returns CodeUnsupportedOperation if uses is
// true for any RSE. The message names these RSEs and the setting, whose name is passed as what.
func refuseUsed(v kv.View, what string, uses func(*RSE) (bool, error)) error {
	const named = 10
	var users []string
	for r, err := range All(v) {
		if err != nil {
			return err
		}
		used, err := uses(r)
		if err != nil {
			return err
		}
		if used && len(users) <= named {
			users = append(users, r.Name)
		}
	}
	if len(users) == 0 {
		return nil
	}
	if len(users) > named {
		users = append(users[:named], "and others")
	}
	return command.Errorf(command.CodeUnsupportedOperation, "%s makes the paths of RSEs, which would change: %s", what, strings.Join(users, ", "))
}

// CheckTemplatePath returns CodeInvalidPath if the template of the RSE's path algorithm does not turn scope and
// name into a valid file path.
func (r *RSE) CheckTemplatePath(scope, name string) error {
	if r.template == nil {
		return nil
	}
	path := r.Path(scope, name)
	for directory := range strings.SplitSeq(path, "/") {
		if path == "" || directory == "." || directory == ".." {
			return command.Errorf(command.CodeInvalidPath, "the path algorithm '%s' of RSE '%s' makes the path '%.256s' of %s:%s, which is no path of a file",
				r.PathAlgorithm(), r.Name, path, scope, name)
		}
	}
	return nil
}
