package client

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"
)

// ExportQuery selects the optional parts of an export.
type ExportQuery struct {
	// NoDistances omits the distances between RSEs, of which a large installation can have a
	// million.
	NoDistances bool
	// Accounts adds the accounts with their identities, without passwords. If Rucio imports such a document, it deletes
	// every account that the document does not list.
	Accounts bool
}

// ExportData streams all RSEs with their settings as one JSON document, which ImportData and Rucio
// accept. It requires root. The caller must close the stream. Reading returns
// io.ErrUnexpectedEOF if the transfer is interrupted.
func (c *Client) ExportData(ctx context.Context, q ExportQuery) (io.ReadCloser, error) {
	query := url.Values{"distance": {strconv.FormatBool(!q.NoDistances)}}
	if q.Accounts {
		query.Set("accounts", "true") // only Dapple supports this parameter, not Rucio
	}
	response, err := c.sendWithRetries(ctx, request{method: http.MethodGet, path: "/export", query: query})
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// ImportData adds and changes the RSEs, distances and accounts in a JSON document. It deletes
// nothing, and requires root or an admin.
func (c *Client) ImportData(ctx context.Context, document json.RawMessage) error {
	return c.sendWrite(ctx, http.MethodPost, "/import", document)
}

// PlanImport returns the changes that ImportData would make, without making them. In each change,
// Old is the current value and Value the new one.
func (c *Client) PlanImport(ctx context.Context, document json.RawMessage) (planned []Change, err error) {
	return planned, c.callJSON(ctx, request{
		method: http.MethodPost, path: "/import", query: url.Values{"dry_run": {"true"}}, body: document,
	}, &planned)
}
