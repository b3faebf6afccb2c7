package client

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
)

// RSEUpdate holds changes to an RSE. Nil fields are left unchanged.
type RSEUpdate struct {
	Readable  *bool `json:"availability_read,omitempty"`
	Writable  *bool `json:"availability_write,omitempty"`
	Deletable *bool `json:"availability_delete,omitempty"`
}

// UpdateRSE enables or disables reads, writes and deletions at an RSE.
func (c *Client) UpdateRSE(ctx context.Context, rse string, update RSEUpdate) error {
	return c.sendWrite(ctx, http.MethodPut, escapePath("rses", rse), update)
}

// DeleteRSE deletes an RSE. The server refuses while the RSE has replicas, or last copies in its trash.
func (c *Client) DeleteRSE(ctx context.Context, rse string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("rses", rse), nil)
}

// UpdateProtocol changes the prefix and the priorities of the protocol with this scheme, host name
// and port.
func (c *Client) UpdateProtocol(ctx context.Context, rse string, p Protocol) error {
	body := p.requestBody()
	p.Hostname = cmp.Or(p.Hostname, "localhost") // the host name is a segment of the request's path, so it must not be empty
	return c.sendWrite(ctx, http.MethodPut, protocolPath(rse, p), body)
}

// DeleteProtocol deletes the protocol with this scheme, host name and port from an RSE.
func (c *Client) DeleteProtocol(ctx context.Context, rse string, p Protocol) error {
	return c.sendWrite(ctx, http.MethodDelete, protocolPath(rse, p), nil)
}

func protocolPath(rse string, p Protocol) string {
	return escapePath("rses", rse, "protocols", p.Scheme, p.Hostname, strconv.Itoa(p.Port))
}

// RSELimits returns the limits of an RSE by their names, such as MinFreeSpace.
func (c *Client) RSELimits(ctx context.Context, rse string) (limits map[string]int64, err error) {
	return limits, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rses", rse, "limits")}, &limits)
}

// SetRSELimit sets a limit of an RSE in bytes.
func (c *Client) SetRSELimit(ctx context.Context, rse, name string, bytes int64) error {
	return c.sendWrite(ctx, http.MethodPut, escapePath("rses", rse, "limits"), map[string]any{"name": name, "value": bytes})
}

// DeleteRSELimit deletes a limit of an RSE.
func (c *Client) DeleteRSELimit(ctx context.Context, rse, name string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("rses", rse, "limits"), map[string]any{"name": name})
}

// Distance is the distance from one RSE to another. Movers copy from the nearest source.
type Distance struct {
	Source      string `json:"src_rse"`
	Destination string `json:"dest_rse"`
	Distance    int    `json:"distance"`
}

// GetDistance returns the distance from one RSE to another, or false if none is set.
func (c *Client) GetDistance(ctx context.Context, source, destination string) (d Distance, known bool, err error) {
	var found []Distance
	err = c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rses", source, "distances", destination)}, &found)
	if err != nil || len(found) == 0 {
		return d, false, err
	}
	return found[0], true, nil
}

// SetDistance sets the distance from one RSE to another.
func (c *Client) SetDistance(ctx context.Context, d Distance) error {
	at, body := escapePath("rses", d.Source, "distances", d.Destination), map[string]int{"distance": d.Distance}
	err := c.sendWrite(ctx, http.MethodPost, at, body)
	if errors.Is(err, ErrConflict) { // the distance already exists, so update it
		return c.sendWrite(ctx, http.MethodPut, at, body)
	}
	return err
}

// DeleteDistance deletes the distance from one RSE to another.
func (c *Client) DeleteDistance(ctx context.Context, source, destination string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("rses", source, "distances", destination), nil)
}
