package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
)

// Metadata returns the built-in metadata keys of a DID. Numbers have the type json.Number and keep
// all their digits.
func (c *Client) Metadata(ctx context.Context, did DIDName) (map[string]any, error) {
	return c.getMetadata(ctx, did, nil)
}

// AllMetadata is like Metadata, but also returns the keys that clients have added.
func (c *Client) AllMetadata(ctx context.Context, did DIDName) (map[string]any, error) {
	return c.getMetadata(ctx, did, url.Values{"plugin": {"ALL"}})
}

func (c *Client) getMetadata(ctx context.Context, did DIDName, query url.Values) (meta map[string]any, err error) {
	err = c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("dids", did.Scope, did.Name, "meta"), query: query}, &meta)
	return meta, err
}

// SetMetadata sets keys of a DID's metadata.
func (c *Client) SetMetadata(ctx context.Context, did DIDName, meta map[string]any) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("dids", did.Scope, did.Name, "meta"), map[string]any{"meta": meta})
}

// DeleteMetadata deletes a key of a DID's metadata.
func (c *Client) DeleteMetadata(ctx context.Context, did DIDName, key string) error {
	return c.callJSON(ctx, request{
		method: http.MethodDelete, path: escapePath("dids", did.Scope, did.Name, "meta"), query: url.Values{"key": {key}},
	}, nil)
}

// These constants are the values of MetadataOfMany's parameter "part". They select which keys it returns.
const (
	FixedMetadata = "DID_COLUMN" // the keys that the API defines
	OwnMetadata   = "JSON"       // the keys that clients have added
)

// MetadataOfMany lists the metadata of several DIDs. Each item includes the keys scope and name. It
// skips DIDs that do not exist. Rucio accepts at most 1,000 DIDs.
func (c *Client) MetadataOfMany(ctx context.Context, dids []DIDName, part string) iter.Seq2[map[string]json.RawMessage, error] {
	return streamLines[map[string]json.RawMessage](ctx, c, request{
		method: http.MethodPost, path: "/dids/bulkmeta", body: map[string]any{"dids": dids, "plugin": part}, reads: true,
	})
}

// DIDMetadata is a DID with the metadata keys to set.
type DIDMetadata struct {
	Scope string         `json:"scope"`
	Name  string         `json:"name"`
	Meta  map[string]any `json:"meta"`
}

// SetMetadataOfMany atomically sets the metadata of several DIDs.
func (c *Client) SetMetadataOfMany(ctx context.Context, dids []DIDMetadata) error {
	return c.sendWrite(ctx, http.MethodPost, "/dids/bulkdidsmeta", map[string]any{"dids": dids})
}
