package custody

import (
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// An application can have movers delete or replace its files. So where it can choose a path, by a PFN or by a file's
// name, it must stay in its folder. Otherwise it could claim a stored file that is not in the catalogue.

// isInFolder reports whether a path lies below an application's folder, whether or not the storage decodes percent
// codes or takes backslashes for slashes.
func isInFolder(element *rse.RSE, application, path string) bool {
	folder, _ := element.Attribute(rseattr.ApplicationFolder + application)
	return folder != "" && isBelow(folder, path)
}

func isBelow(folder, path string) bool {
	folder = strings.TrimSuffix(names.LiteralPath(folder), "/") + "/"
	plain := names.PlainPath(path)
	for _, form := range [...]string{path, names.LiteralPath(path), plain, names.PlainPath(strings.ReplaceAll(plain, `\`, "/"))} {
		if !strings.HasPrefix(form, folder) || strings.HasPrefix(form, "/../") {
			return false
		}
	}
	return true
}

// checkFolder refuses a path outside the folder of an application. At a deterministic RSE, path is "".
func (w *Witness) checkFolder(element *rse.RSE, scope, name, path string) error {
	if !w.Application || w.Trusted || element.TellsScope() {
		return nil
	}
	if element.Deterministic {
		path = "/" + element.Path(scope, name)
	}
	if isInFolder(element, w.name, path) {
		return nil
	}
	cause := fmt.Sprintf("Account %s has no folder at %s", w.name, element.Name)
	if folder, _ := element.Attribute(rseattr.ApplicationFolder + w.name); folder != "" {
		cause = fmt.Sprintf("Account %s may use only paths below its folder %s at %s", w.name, folder, element.Name)
	}
	return command.Errorf(command.CodeInvalidPath, "%s, so %s:%s cannot have the path %.512s after the RSE's prefix. "+
		"An admin can assign a folder: %s",
		cause, scope, name, path, shell.Command("dapple account add-application %s %s --folder FOLDER", w.name, element.Name))
}

// CopyObstacle returns why a rule of the account with the number holder may not make a new copy at an RSE, or "".
func CopyObstacle(v kv.View, holder uint32, element *rse.RSE, file kv.Ref) (string, error) {
	switch confined, err := confinedName(v, holder); {
	case err != nil:
		return "", err
	case confined != "":
		return confinedCopyObstacle(v, confined, element, file)
	}
	if element.ComputesScopedPaths() {
		return "", nil
	}
	if checks, err := kv.Reached(v, kv.Level12); err != nil || !checks {
		return "", err
	}
	w, err := WitnessNumbered(v, holder, element)
	if err != nil || !w.Application || w.Trusted {
		return "", err
	}
	scope, err := kv.ScopeName(v, file.Scope)
	if err != nil || isInFolder(element, w.name, "/"+element.Path(scope, file.Name)) {
		return "", err
	}
	return "a file would get a path outside the folder of " + w.name + " at " + element.Name, nil
}

// MayHoldOtherFile reports whether the stored file at a replica's path may belong to someone other than the owner of
// its scope. That is so outside the owner's folder, if a stranger has chosen the path, or if the file's name alone
// has, and no copy is available there.
func MayHoldOtherFile(element *rse.RSE, owner string, file did.FullName, r *did.Replica) bool {
	if element.TellsScope() {
		return false
	}
	computed := "/" + element.Path(file.Scope, file.Name)
	path := r.Path
	if element.Deterministic {
		path = computed
	}
	if isInFolder(element, owner, path) {
		return false
	}
	return r.Claimant != 0 || path == computed && !element.ComputesScopedPaths() && r.State != available
}
