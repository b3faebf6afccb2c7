package did

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// HiddenCollections scans the parents of DIDs and skips hidden ones: collections that are being removed or restored. Any is
// false if the catalogue has none. Downward scans need no such filter, because a hidden collection has no parent.
type HiddenCollections struct{ Any bool }

// FindHidden checks whether any collection is being removed or restored. Usually none is.
func FindHidden(v kv.View) (h HiddenCollections, err error) {
	h.Any, err = kv.HasPrefix(v, []byte{kv.TableEnding})
	return h, err
}

// ScanParentRefs visits the collections that a DID is directly attached to, except those that are being removed or restored.
func (h HiddenCollections) ScanParentRefs(v kv.View, child kv.Ref, d *DID, visit func(parent kv.Ref) (more bool, err error)) error {
	if !h.Any {
		return ScanParentRefs(v, child, d, visit)
	}
	return ScanParentRefs(v, child, d, func(parent kv.Ref) (bool, error) {
		p, err := MustLoad(v, parent)
		if err != nil || p.Hidden {
			return true, err
		}
		return visit(parent)
	})
}
