package storedpath

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
)

// InTrash returns the first PFN of each question whose stored file belongs to a trash entry of any RSE, although it lies
// outside the trash folder. Such a file is in use, like that of a replica.
func InTrash(v kv.View, questions []Question) ([]string, error) {
	roots, err := loadRoots(v)
	if err != nil {
		return nil, err
	}
	found := []string{}
	for _, q := range questions {
		if named, err := hasTrashEntry(v, roots, q.PFNs); err != nil {
			return nil, err
		} else if named {
			found = append(found, q.PFNs[0])
		}
	}
	return found, nil
}

func hasTrashEntry(v kv.View, roots map[string][]root, pfns []string) (bool, error) {
	for _, pfn := range pfns {
		p := locationOf(pfn)
		for _, r := range roots[p.server] {
			rest, inside := cutFolder(p.path, r.path)
			if !inside {
				continue
			}
			if named, err := trash.LiesAt(v, r.rse.ID, rest); err != nil {
				return false, err
			} else if named {
				return true, nil
			}
		}
	}
	return false, nil
}
