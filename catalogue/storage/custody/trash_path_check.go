package custody

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// entriesPerPath is the maximum number of trash entries that are examined to find out whether a new replica would
// take the original path of a file in the trash, and so block that file's restore.
const entriesPerPath = 20

// CheckPath refuses the path of a new replica if it lies inside a trash folder, or outside an application's folder.
// It also refuses the original path of another account's trashed file, because the replica would block that file's
// restore. At a deterministic RSE, path is "". vouches says whether the account is trusted with this file.
func (w *Witness) CheckPath(element *rse.RSE, scope, name, path string, vouches bool) error {
	if err := w.checkFolder(element, scope, name, path); err != nil {
		return err
	}
	exempt := w.Trusted || vouches && !element.SharesPaths()
	if exempt && !trash.Holds(name) && !trash.Holds(path) {
		return nil
	}
	if exempt {
		if refuses, err := kv.Reached(w.v, kv.Level11); err != nil || !refuses {
			return err
		}
	}
	if element.Deterministic {
		path = "/" + element.Path(scope, name)
	}
	if path = names.PlainPath(path); strings.Contains(path, "/"+trash.Folder+"/") {
		return command.Errorf(command.CodeInvalidPath, "Path %.512s of %s:%s at %s lies in the trash: choose another path", path, scope, name, element.Name)
	}
	if exempt {
		return nil
	}
	if !w.sawTrash {
		size, err := rse.TrashSizeOf(w.v, element.ID)
		if err != nil {
			return err
		}
		w.sawTrash, w.hasTrash = true, size.Files > 0
	}
	if !w.hasTrash {
		return nil
	}
	reserved, err := w.isReserved(element, path)
	if err != nil || !reserved {
		return err
	}
	return command.Errorf(command.CodeReplicaExists, "Path %.512s of %s:%s at %s belongs to a file of another account that is in the trash: "+
		"choose another path or RSE, or wait until the file is purged", path, scope, name, element.Name)
}

func (w *Witness) isReserved(element *rse.RSE, path string) (bool, error) {
	looks := entriesPerPath
	for e, err := range trash.From(w.v, element.ID, path) {
		if looks--; err != nil || looks < 0 {
			return false, err
		}
		if !e.IsReplica() || e.IsPurging() {
			continue
		}
		if owned, err := e.IsOwnedBy(w.v, &account.Account{Name: w.name, ID: w.ID}); err != nil || !owned {
			return err == nil, err
		}
	}
	return false, nil
}
