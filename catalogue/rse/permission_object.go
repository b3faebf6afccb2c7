package rse

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Places implements account.Object: it returns the RSE's name and attributes for a permission check.
func (r *RSE) Places(kv.View) ([]account.Place, error) {
	return []account.Place{{Name: r.Name, Attributes: r}}, nil
}

// Several is a list of RSEs that a permission check treats as one object.
type Several []*RSE

// Places implements account.Object: it returns the name and attributes of each RSE for a permission check.
func (s Several) Places(kv.View) ([]account.Place, error) {
	places := make([]account.Place, len(s))
	for i, r := range s {
		places[i] = account.Place{Name: r.Name, Attributes: r}
	}
	return places, nil
}
