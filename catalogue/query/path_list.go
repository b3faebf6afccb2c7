package query

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// FilesAtPath returns the files whose replica at a non-deterministic RSE has the path top, or lies in that folder. It
// compares normalized paths (names.PlainPath), and reads only the matching files.
func FilesAtPath(v kv.View, element uint32, top string) iter.Seq2[did.Named, error] {
	return kv.Rows(func(yield func(did.Named) bool) error {
		scopes := kv.ScopeNames{}
		return did.ScanPathsWithin(v, element, top, func(ref kv.Ref) (bool, error) {
			d, err := did.MustLoad(v, ref)
			if err != nil {
				return false, err
			}
			name, err := did.NameOf(v, scopes, ref)
			return err == nil && yield(did.Named{FullName: name, DID: d}), err
		})
	})
}
