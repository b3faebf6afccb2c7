package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// Quarantine records the paths of dark files, which exist at an RSE but not in the catalogue. Paths
// that are already recorded do not change.
func (c *Client) Quarantine(ctx context.Context, rse string, paths []string) error {
	return c.sendWrite(ctx, http.MethodPost, "/replicas/quarantine", quarantineBody(rse, paths))
}

// QuarantinedFile is a file at an RSE that the catalogue does not know.
type QuarantinedFile struct {
	RSE  string `json:"rse"`
	Path string `json:"path"`
	// Bytes is 0 if the size is not known.
	Bytes     uint64 `json:"bytes"`
	CreatedAt string `json:"created_at"` // the time of the quarantine, in the API's time format
	// CreatedMicros is CreatedAt in microseconds since 1970. It is 0 if ListQuarantined was called with the zero time.
	CreatedMicros int64 `json:"created_us,omitempty"`
	// PFNs are the URLs at which to delete the file, the preferred one first.
	PFNs []string `json:"pfns"`
}

// ListQuarantined lists the files at an RSE that were quarantined up to the given time. The zero
// time lists all of them.
func (c *Client) ListQuarantined(ctx context.Context, rse string, until time.Time) iter.Seq2[QuarantinedFile, error] {
	query := url.Values{"rse": {rse}}
	if !until.IsZero() {
		query.Set("older_than", until.UTC().Format(time.RFC3339Nano))
		query.Set("keeps_last_copies", "true") // otherwise an RSE that keeps last copies gives no PFNs
	}
	return streamLines[QuarantinedFile](ctx, c, request{method: http.MethodGet, path: "/replicas/quarantine", query: query})
}

// ReleaseQuarantined removes paths from the quarantine, without deleting anything at the RSE. It
// ignores paths that are not quarantined.
func (c *Client) ReleaseQuarantined(ctx context.Context, rse string, paths []string) error {
	return c.sendWrite(ctx, http.MethodDelete, "/replicas/quarantine", quarantineBody(rse, paths))
}

// quarantineBody returns the body of a request about quarantined files.
func quarantineBody(rse string, paths []string) map[string]any {
	files := make([]map[string]string, len(paths))
	for i, path := range paths {
		files[i] = map[string]string{"path": path}
	}
	return map[string]any{"rse": rse, "replicas": files}
}
