package client

import (
	"context"
	"net/http"
)

// GetOption reads an option of /config. It requires root or an admin, and returns ErrNotFound if
// the option is not set.
func (c *Client) GetOption(ctx context.Context, section, option string, into any) error {
	return c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("config", section, option)}, into)
}

// SetOption adds or changes an option of /config.
func (c *Client) SetOption(ctx context.Context, section, option string, value any) error {
	return c.sendWrite(ctx, http.MethodPost, "/config", map[string]any{section: map[string]any{option: value}})
}
