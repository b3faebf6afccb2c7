// Package didtest reads DIDs by name, for the tests of other packages.
package didtest

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Metadata returns the metadata of a DID in ascending order of key, or CodeDIDNotFound.
func Metadata(v kv.View, scope, name string) ([]did.MetadataEntry, error) {
	ref, d, err := did.Find(v, scope, name)
	if err != nil {
		return nil, err
	}

	return did.LoadMetadata(v, ref, d)
}
