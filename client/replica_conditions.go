package client

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// DeleteReplicasKeeping atomically deletes replicas at an RSE from the catalogue, if each file then still has the given
// number of good copies. Otherwise it deletes nothing and returns ErrVersion, as it does if an IfVersion other than 0
// does not match. Unless copies is 0, it returns ErrNeedsUpgrade at a server that cannot check the copies.
func (c *Client) DeleteReplicasKeeping(ctx context.Context, rse string, files []Versioned, copies uint) error {
	r := request{method: http.MethodDelete, path: "/replicas", body: map[string]any{"rse": rse, "files": deletionItems(files)}}
	if copies > 0 {
		// Rucio would ignore the parameter, and delete.
		if err := c.RequireFeatureLevel(ctx, conditionsLevel, "keeping copies in a deletion"); err != nil {
			return err
		}
		r.query = url.Values{"keep_copies": {strconv.FormatUint(uint64(copies), 10)}}
	}
	return c.callJSON(ctx, r, nil)
}

// DeleteGoneReplicas atomically deletes replicas whose stored files no longer exist, so that dapple replica restore does
// not bring them back. It returns ErrVersion if an IfVersion other than 0 does not match.
func (c *Client) DeleteGoneReplicas(ctx context.Context, rse string, files []Versioned) error {
	body := map[string]any{"rse": rse, "files": deletionItems(files), "gone": true}
	return c.sendWrite(ctx, http.MethodDelete, "/replicas", body)
}

// deletionItem is a Versioned whose version may be missing.
type deletionItem struct {
	Scope     string `json:"scope"`
	Name      string `json:"name"`
	IfVersion uint64 `json:"if_version,omitempty"`
}

func deletionItems(files []Versioned) []deletionItem {
	items := make([]deletionItem, len(files))
	for i, f := range files {
		items[i] = deletionItem(f)
	}
	return items
}

// AddReplicasVersioned is like AddReplicas, and returns the version that each replica has after the write, in the given
// order. At Rucio, it writes nothing and returns ErrNeedsUpgrade.
func (c *Client) AddReplicasVersioned(ctx context.Context, rse string, files []NewFile) ([]uint64, error) {
	return c.writeForVersions(ctx, http.MethodPost, newFiles{RSE: rse, Files: files}, len(files))
}

// UpdateStatesVersioned is like UpdateStates, and returns the version that each replica has after the write, in the
// given order. At Rucio, it writes nothing and returns ErrNeedsUpgrade.
func (c *Client) UpdateStatesVersioned(ctx context.Context, rse string, states []NewState) ([]uint64, error) {
	return c.writeForVersions(ctx, http.MethodPut, map[string]any{"rse": rse, "files": states}, len(states))
}

func (c *Client) writeForVersions(ctx context.Context, method string, body any, items int) ([]uint64, error) {
	// Rucio would write, and return no versions.
	if !c.tellsVersions.Load() {
		if err := c.RequireFeatureLevel(ctx, conditionsLevel, "returning versions from a write"); err != nil {
			return nil, err
		}
		c.tellsVersions.Store(true)
	}

	var results []struct {
		Version uint64 `json:"version"`
	}
	if err := c.callJSON(ctx, request{method: method, path: "/replicas", query: url.Values{"versions": {"true"}}, body: body}, &results); err != nil {
		return nil, err
	}
	if len(results) != items {
		return nil, fmt.Errorf("%s /replicas: the write has succeeded, but the response has %d versions for %d replicas", method, len(results), items)
	}
	versions := make([]uint64, items)
	for i, result := range results {
		versions[i] = result.Version
	}
	return versions, nil
}
