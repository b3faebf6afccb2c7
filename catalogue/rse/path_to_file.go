package rse

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// FilesAt finds which file a path at this deterministic RSE may belong to. It calls visit with each possible scope
// and name, the most likely first, until visit returns false. It returns the number of search steps, which the
// caller counts against MaxMatchSteps. It returns CodeInvalidPath if the RSE's paths do not reveal scope and name.
//
// The path algorithm "identity" (scope/name) is ambiguous: "user/jo/f" is user:jo/f or user.jo:f. FilesAt tries
// more than the first only if splitsIdentity is set, as it is since feature level 8.
func (r *RSE) FilesAt(path string, splitsIdentity bool, visit func(scope, name string) bool) (steps int, err error) {
	switch {
	case r.template != nil && !r.template.isReversible():
		return 0, command.Errorf(command.CodeInvalidPath, "RSE '%s': its path algorithm '%s' makes paths that do not tell scope and name; "+
			"name its files by scope and name", r.Name, r.PathAlgorithm())
	case r.template != nil:
		return r.template.filesAt(strings.TrimLeft(path, "/"), visit), nil
	case splitsIdentity && r.PathAlgorithm() == algorithmIdentity:
		identityFilesAt(path, visit)
		return 0, nil
	}
	if scope, name, ok := r.scopeNameFromPath(path); ok {
		visit(scope, name)
	}
	return 0, nil
}

// SharesPaths reports whether this RSE may keep two files at the same path. That is false only for the
// algorithm "hash", whose paths contain a digest of scope and name.
func (r *RSE) SharesPaths() bool {
	return !r.Deterministic || r.template != nil || r.PathAlgorithm() != algorithmHash
}

// TellsScope reports whether a path at this RSE determines the file's scope, so that a client cannot
// register a file at the path of another scope's file. It is false if clients choose the paths, or if the
// path template ignores the scope.
func (r *RSE) TellsScope() bool {
	return r.Deterministic && r.ComputesScopedPaths()
}

// sharingSteps is the maximum number of steps in a search for the files that share one path. It is small
// because commands search once per file.
const sharingSteps = 1 << 9

// FilesSharing calls visit with each scope and name that a deterministic RSE would map to a path, until visit
// returns false. It finds none if the RSE's path template does not allow recovering scope and name from a path.
func (r *RSE) FilesSharing(path string, visit func(scope, name string) bool) {
	switch {
	case !r.SharesPaths():
	case r.template == nil:
		identityFilesAt(path, visit)
	case r.template.isReversible():
		r.template.filesWithin(sharingSteps, strings.TrimLeft(path, "/"), visit)
	}
}

// identityFilesAt calls visit with each scope and name that the path algorithm "identity" (scope/name) maps to a
// path. There may be several, because dots become slashes in a scope that begins with "user" or "group". For
// example, "user/jo/f" is user:jo/f or user.jo:f.
func identityFilesAt(path string, visit func(scope, name string) bool) {
	parts := strings.Split(strings.TrimLeft(path, "/"), "/")
	for i := 1; i < len(parts) && i <= templateScope; i++ {
		scope, name := strings.Join(parts[:i], "."), strings.Join(parts[i:], "/")
		if scope == "" || name == "" || ScopeDirectory(scope) != strings.Join(parts[:i], "/") {
			continue
		}
		if !visit(scope, name) {
			return
		}
	}
}

// scopeNameFromPath returns the scope and name of the file at a path of this deterministic RSE.
//
// With the path algorithm "hash", a path is scope/xx/yy/name, where xx and yy come from a digest of scope and name.
// The scope and the name may each span several directories, as in user/jo/xx/yy/run1/f. So it tries each position
// of xx/yy until the digest matches. If none does, the first directory is the scope and the last segment is the
// name.
func (r *RSE) scopeNameFromPath(path string) (scope, name string, ok bool) {
	parts := strings.Split(strings.TrimLeft(path, "/"), "/")
	if len(parts) < 2 || parts[0] == "" || len(parts) == 2 && parts[1] == "" {
		return "", "", false
	}
	if r.PathAlgorithm() != algorithmHash {
		return parts[0], strings.Join(parts[1:], "/"), true
	}
	for i := 1; i+2 < len(parts) && i <= names.MaxScopeName; i++ {
		scope, name = strings.Join(parts[:i], "."), strings.Join(parts[i+2:], "/")
		if len(parts[i]) == 2 && len(parts[i+1]) == 2 && pathDigits(scope, name) == parts[i]+parts[i+1] &&
			ScopeDirectory(scope) == strings.Join(parts[:i], "/") {
			return scope, name, true
		}
	}
	name = parts[len(parts)-1]
	return parts[0], name, name != ""
}
