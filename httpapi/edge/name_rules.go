package edge

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// NameSchema returns the cluster's rules for which names are valid for new DIDs.
func (req *Request) NameSchema() (*names.Schema, error) {
	v, err := req.openView(brief)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return names.SchemaOf(v)
}

// HasPathNames reports whether the scope exists on this node and accepts any relative file path as a DID name.
func (req *Request) HasPathNames(scope string) bool {
	v, err := req.openView(brief)
	if err != nil {
		return false
	}
	defer v.Close()
	paths, err := account.HasPathNames(v, scope)
	return err == nil && paths
}
