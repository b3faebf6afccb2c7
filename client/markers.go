package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
)

// MarkedStorage is the storage of an RSE, with the state of its marker file.
type MarkedStorage struct {
	RSE string `json:"rse"`
	// PFNs are the URLs of the RSE's root folder.
	PFNs []string `json:"pfns"`
	// Marker is the id that the marker must have, or "" if the RSE has no marker yet.
	Marker string `json:"marker"`
	// Away is set if the marker was missing when it was last reported.
	Away bool `json:"away"`
	// MayReport is set if the RSE has a marker or may get one, and the account may report it.
	// Due is set if no mover has found the marker lately.
	MayReport bool `json:"may_report"`
	Due       bool `json:"due"`
	// HasFiles is set if the RSE has available replicas.
	HasFiles bool `json:"has_files"`
}

// MarkedStorages returns the storages of all RSEs. A node of an earlier release returns only some, and only their
// RSE and PFNs.
func (c *Client) MarkedStorages(ctx context.Context) (all []MarkedStorage, err error) {
	r := request{method: http.MethodGet, path: path("deletions", "storages"), query: url.Values{"markers": {"true"}}}
	err = c.Reading(Reads{Level: Linearizable}).call(ctx, r, &all)
	if errors.Is(err, ErrNoRSE) || errors.Is(err, ErrNotFound) { // an earlier release has no RSEs yet, or lacks the route
		return nil, nil
	}
	return all, err
}

// ReportMarker reports that the storage of an RSE has the marker with an id, or that this marker is missing. An RSE
// without a marker gets that id, unless another RSE has it.
func (c *Client) ReportMarker(ctx context.Context, rse, id string, missing bool) error {
	markers := []map[string]any{{"rse": rse, "id": id, "missing": missing}}
	return c.write(ctx, http.MethodPost, path("trash", "report"), map[string]any{"reports": []any{}, "markers": markers})
}
