package client

import (
	"context"
	"net/http"
	"net/url"
)

// Storage is the storage system of an RSE that has the limit MinFreeSpace, so that movers must measure its free space.
type Storage struct {
	RSE string `json:"rse"`
	// PFNs has the URL of the RSE's root folder for each protocol, the preferred one first.
	PFNs []string `json:"pfns"`
	// Stored is the number of bytes that the catalogue counts at the RSE.
	Stored uint64 `json:"stored"`
}

// StoragesToAsk returns the storage systems whose free space a mover should measure: deletions
// depend on it, and no mover has measured it recently. The RSE expression restricts the result
// unless it is empty.
func (c *Client) StoragesToAsk(ctx context.Context, expression string) (all []Storage, err error) {
	r := request{method: http.MethodGet, path: escapePath("deletions", "storages")}
	if expression != "" {
		r.query = url.Values{"rse_expression": {expression}}
	}
	return all, c.Reading(Reads{Level: Linearizable}).callJSON(ctx, r, &all)
}

// ReportFreeSpace reports the used and free bytes of a storage system. Measure them after StoragesToAsk has returned
// storage, because the report also sends storage.Stored, the catalogue's byte count, as of the time of the
// measurement.
func (c *Client) ReportFreeSpace(ctx context.Context, storage Storage, used, free uint64) error {
	report := map[string]any{"source": "storage", "used": used, "free": free, "stored": storage.Stored}
	return c.sendWrite(ctx, http.MethodPut, escapePath("rses", storage.RSE, "usage"), report)
}
