package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"strconv"
)

// DIDSearch selects DIDs in a scope. Empty fields match all DIDs.
type DIDSearch struct {
	Scope string
	// Name is a name pattern, in which * matches any text.
	Name string
	// Type is all, collection, dataset, container or file. The default is all.
	Type string
	// Conditions maps metadata keys to required values. A key can end in an operator: .gt, .lt,
	// .gte, .lte or .ne.
	Conditions map[string]string
	// Any holds alternative sets of conditions. A DID must match all conditions of at least one
	// set. A value is a string, a number, a boolean, or nil for a missing value.
	Any []map[string]any
	// Current requests the current sizes of datasets instead of the sizes recorded when they were last closed, and
	// fills in FoundDID.AccessedAt and CreatedAt. Rucio does not support it.
	Current bool
	// MixedKeys allows conditions on built-in keys, such as project, together with keys that clients
	// have added. Rucio does not support it.
	MixedKeys bool
	// Limit is the maximum number of DIDs, or 0 for no limit.
	Limit int
}

// FoundDID is a result of a search. If the search has a condition on a client-defined metadata key, Type, Bytes and
// Length are empty unless DIDSearch.Current is set.
type FoundDID struct {
	Scope  string  `json:"scope"`
	Name   string  `json:"name"`
	Type   string  `json:"did_type"`
	Bytes  *uint64 `json:"bytes"`
	Length *uint64 `json:"length"`
	// AccessedAt and CreatedAt are in the API's time format, and are set only with DIDSearch.Current. AccessedAt is nil
	// if the DID was never read.
	AccessedAt *string `json:"accessed_at,omitempty"`
	CreatedAt  *string `json:"created_at,omitempty"`
}

// SearchDIDs lists the DIDs of a scope that match a search.
func (c *Client) SearchDIDs(ctx context.Context, s DIDSearch) iter.Seq2[FoundDID, error] {
	query := url.Values{"long": {"true"}, "type": {"all"}}
	for key, value := range s.Conditions {
		query.Set(key, value)
	}
	if s.Name != "" {
		query.Set("name", s.Name)
	}
	if s.Type != "" {
		query.Set("type", s.Type)
	}
	if s.Limit > 0 {
		query.Set("limit", strconv.Itoa(s.Limit))
	}
	if s.Current {
		query.Set("long", "current")
	}
	if len(s.Any) > 0 {
		filters, err := json.Marshal(s.Any)
		if err != nil {
			return func(yield func(FoundDID, error) bool) { yield(FoundDID{}, err) }
		}
		query.Set("filters", string(filters))
	}
	if s.MixedKeys {
		query.Set("keys.mixed", "true")
	}
	return streamLines[FoundDID](ctx, c, request{method: http.MethodGet, path: escapePath("dids", s.Scope, "dids", "search"), query: query})
}
