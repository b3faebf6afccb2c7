package confine

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

// folder is a folder below the prefix of an RSE, in which an account can claim any stored file.
type folder struct {
	owner string
	path  string // begins and ends with a slash
	title string // for messages
}

func newFolder(owner, path, title string) folder {
	return folder{owner, strings.TrimSuffix(names.PlainPath(path), "/") + "/", title}
}

func scopeFolder(s *account.Scope) folder {
	return newFolder(s.Account, rse.ScopeDirectory(s.Name), "of the scope "+s.Name)
}

func applicationFolders(element *rse.RSE) (found []folder) {
	for _, a := range element.Attributes {
		if owner, isFolder := strings.CutPrefix(a.Key, rseattr.ApplicationFolder); isFolder && a.Value != "" {
			found = append(found, newFolder(owner, a.Value, "at "+element.Name))
		}
	}
	return found
}

// KeepApart refuses a command that has nested the folders of two accounts, if one of them is confined. It runs after
// the command, which must therefore be undoable.
func KeepApart(v kv.View, message proto.Message) error {
	reached, err := kv.Reached(v, kv.Level15)
	if err != nil {
		return err
	}
	if !reached {
		return nil
	}
	switch c := message.(type) {
	case *command.AddScope:
		return checkScopeFolder(v, c.Name)
	case *command.SetScopeOwner:
		return checkScopeFolder(v, c.Name)
	case *command.SetRSEAttribute:
		if strings.HasPrefix(c.Key, rseattr.ApplicationFolder) || c.Key == rse.AttributePathAlgorithm {
			return checkApplicationFolders(v)
		}
	case *command.AddAccount: // an RSE may have a folder for its name already
		if account.NamesConfined(c.Type) {
			return checkApplicationFolders(v)
		}
	case *command.Import, *command.DeleteRSEAttribute, *command.SetSetting: // each can change a path algorithm
		return checkApplicationFolders(v)
	}
	return nil
}

func checkScopeFolder(v kv.View, name string) error {
	s, err := account.GetScope(v, name)
	if err != nil {
		return err
	}
	own := scopeFolder(s)
	for element, err := range rse.AllShared(v) {
		if err == nil && element.ComputesScopedPaths() {
			err = own.checkApart(v, applicationFolders(element)...)
		}
		if err != nil {
			return err
		}
	}
	return own.checkApartFromScopes(v)
}

func checkApplicationFolders(v kv.View) error {
	for element, err := range rse.AllShared(v) {
		if err != nil {
			return err
		}
		folders := applicationFolders(element)
		for i, f := range folders {
			err := f.checkApart(v, folders[i+1:]...)
			// Even at a non-deterministic RSE, the copies of rules go into the folders of their scopes.
			if err == nil && element.ComputesScopedPaths() {
				err = f.checkApartFromScopes(v)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// checkApartFromScopes reads only the scopes whose names could yield a folder above or below f, because a catalogue
// can have a scope for each of its users.
func (f folder) checkApartFromScopes(v kv.View) error {
	dotted := strings.ReplaceAll(f.path[1:], "/", ".")
	near, err := kv.List(v, kv.TextKey(kv.TableScope, dotted), func(key, _ []byte) (string, error) { return string(key[1:]), nil })
	if err != nil {
		return err
	}
	for i, character := range dotted {
		if character == '.' {
			near = append(near, dotted[:i])
		}
	}
	for _, name := range near {
		s, err := account.GetScope(v, name)
		if err == nil {
			err = f.checkApart(v, scopeFolder(s))
		}
		if err != nil && command.CodeOf(err) != command.CodeScopeNotFound {
			return err
		}
	}
	return nil
}

func (f folder) checkApart(v kv.View, others ...folder) error {
	for _, other := range others {
		if other.owner == f.owner || !strings.HasPrefix(f.path, other.path) && !strings.HasPrefix(other.path, f.path) {
			continue
		}
		for _, owner := range [...]string{f.owner, other.owner} {
			confined, err := account.IsConfined(v, owner)
			if err != nil {
				return err
			}
			if confined {
				return command.Errorf(command.CodeInvalidValue, "The folder %s %s (account %s) overlaps the folder %s %s (account %s), and %s is confined",
					f.path, f.title, f.owner, other.path, other.title, other.owner, owner)
			}
		}
	}
	return nil
}
