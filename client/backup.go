package client

import (
	"context"
	"io"
	"net/http"
)

// Backup streams a backup of the complete catalogue from one node. It requires root or an admin.
// The caller must close the stream. Reading returns io.ErrUnexpectedEOF if the transfer is
// interrupted.
func (c *Client) Backup(ctx context.Context) (io.ReadCloser, error) {
	response, err := c.sendWithRetries(ctx, request{method: http.MethodGet, path: "/cluster/backup"})
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}
