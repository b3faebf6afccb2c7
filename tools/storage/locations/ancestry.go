package locations

import (
	"context"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// Parents lists the collections to which a DID is attached.
func Parents(ctx context.Context, api *client.Client, did client.DIDName) iter.Seq2[client.DIDName, error] {
	return client.Lines[client.DIDName](ctx, api, []string{"dids", did.Scope, did.Name, "parents"}, nil, nil)
}

// Ancestry finds the collections above DIDs, and asks for the parents of each of these collections only once. It is not
// safe for concurrent use.
type Ancestry struct {
	api     *client.Client
	parents map[client.DIDName][]client.DIDName
}

// NewAncestry returns an Ancestry for one run of a command.
func NewAncestry(api *client.Client) *Ancestry {
	return &Ancestry{api, map[client.DIDName][]client.DIDName{}}
}

// SelfAndAbove returns a DID and all collections above it. Their rules are those that apply to the DID.
func (a *Ancestry) SelfAndAbove(ctx context.Context, did client.DIDName) (all []client.DIDName, err error) {
	defer delete(a.parents, did) // it may be one of millions of files
	all = append(all, did)
	for i := 0; i < len(all); i++ {
		parents, known := a.parents[all[i]]
		if !known {
			if parents, err = client.Collect(Parents(ctx, a.api, all[i])); err != nil {
				return nil, err
			}
			a.parents[all[i]] = parents
		}
		for _, parent := range parents {
			if !slices.Contains(all, parent) {
				all = append(all, parent)
			}
		}
	}
	return all, nil
}
