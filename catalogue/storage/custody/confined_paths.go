package custody

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// CheckConfined checks every path that a replica gets. It refuses an invalid result of a template, and keeps a confined
// account in its folder, whatever has permitted its write. At a deterministic RSE, path is "". Call it before looking
// for another file at the path, whose existence the refusal would betray.
func CheckConfined(v kv.View, issuer string, element *rse.RSE, scope, name, path string) error {
	leaves, mixes := leavesScope(scope, name), element.Deterministic && element.MixesScopes()
	if element.Deterministic {
		if err := element.CheckTemplatePath(scope, name); err != nil {
			return err
		}
		if !leaves && hasEscapedDots(element, scope, name) {
			var err error
			if leaves, err = kv.Reached(v, kv.Level16); err != nil {
				return err
			}
		}
	}
	if !leaves && !mixes && (element.TellsScope() || path == "" && !element.Deterministic) {
		return nil
	}
	switch confined, err := account.IsConfined(v, issuer); {
	case err != nil:
		return err
	case !confined:
		return nil
	case leaves:
		return command.Errorf(command.CodeInvalidPath, "Account %s is confined, and the name %.512s leads out of the folder of its scope", issuer, name)
	case mixes:
		return command.Errorf(command.CodeInvalidPath, "Account %s is confined, and the path template of %s does not keep scopes apart. "+
			"Use an RSE whose template has {scope}/ before the name", issuer, element.Name)
	}
	return (&Witness{name: issuer, Application: true}).checkFolder(element, scope, name, path)
}

// CheckCopyPath checks the path of a rule's new copy as if the owner of the file's scope, who has chosen its name,
// registered it.
func (r *Rights) CheckCopyPath(v kv.View, element *rse.RSE, file kv.Ref) error {
	owner, err := r.findScopeOwner(v, file.Scope)
	if err != nil {
		return err
	}
	scope, err := kv.ScopeName(v, file.Scope)
	if err != nil {
		return err
	}
	computing := *element
	computing.Deterministic = true // every RSE computes the paths of copies
	return CheckConfined(v, owner.Name, &computing, scope, file.Name, "")
}

// hasEscapedDots reports whether a computed path has a segment that a storage server may read as "..".
func hasEscapedDots(element *rse.RSE, scope, name string) bool {
	return strings.ContainsAny(name, `%\`) &&
		slices.ContainsFunc(strings.Split(element.Path(scope, name), "/"), func(segment string) bool { return leavesScope(scope, segment) })
}

// leavesScope reports whether a name could lead out of its scope's folder. A cluster setting can allow such names.
func leavesScope(scope, name string) bool {
	if !strings.Contains(name, "..") && !strings.Contains(name, "%") {
		return false
	}
	return !isBelow(scope, "/"+scope+"/"+name)
}

// confinedName returns the name of the account with a number if that account is confined, and otherwise "".
func confinedName(v kv.View, id uint32) (string, error) {
	switch reached, err := kv.Reached(v, kv.Level15); {
	case err != nil:
		return "", err
	case !reached:
		return "", nil
	}
	name, err := kv.AccountName(v, id)
	if err != nil {
		return "", err
	}
	confined, err := account.IsConfined(v, name)
	if !confined {
		return "", err
	}
	return name, err
}

// confinedCopyObstacle is CopyObstacle for a confined account. Its rule covers a hidden file if an admin has attached
// that file to its dataset.
func confinedCopyObstacle(v kv.View, holder string, element *rse.RSE, file kv.Ref) (string, error) {
	scope, err := kv.ScopeName(v, file.Scope)
	if err != nil {
		return "", err
	}
	readable, err := account.ReadableScopes(v, holder)
	switch {
	case err != nil:
		return "", err
	case !slices.Contains(readable, scope):
		return "a file is in a scope that " + holder + " may not read", nil
	case element.MixesScopes():
		return holder + " is confined, and the path template of " + element.Name + " does not keep scopes apart", nil
	case !element.ComputesScopedPaths() && !isInFolder(element, holder, "/"+element.Path(scope, file.Name)):
		return "a file would get a path outside the folder of " + holder + " at " + element.Name, nil
	}
	return "", nil
}
