package client

import (
	"context"
	"net/http"
)

// SetPassword changes the password of the user that the client logs in as. It revokes all earlier
// tokens and API keys of that user.
func (c *Client) SetPassword(ctx context.Context, current, password string) error {
	return c.sendWrite(ctx, http.MethodPut, "/auth/password", map[string]string{"current": current, "password": password})
}

// ResetPassword sets a new password for another user name. It requires an admin.
func (c *Client) ResetPassword(ctx context.Context, user, password string) error {
	return c.sendWrite(ctx, http.MethodPut, "/auth/password", map[string]string{"identity": user, "password": password})
}

// RevokeToken revokes a token or an API key.
func (c *Client) RevokeToken(ctx context.Context, token string) error {
	return c.sendWrite(ctx, http.MethodPost, "/auth/revoke", map[string]string{"token": token})
}

// RevokeTokens revokes all current tokens and API keys of an account.
func (c *Client) RevokeTokens(ctx context.Context, account string) error {
	return c.sendWrite(ctx, http.MethodPost, "/auth/revoke", map[string]string{"account": account})
}

// SigningKey describes a key that signs tokens. The secret part never leaves the cluster.
type SigningKey struct {
	ID      string `json:"id"`
	Created string `json:"created_at"`
	// Signs marks the key that signs new tokens.
	Signs bool `json:"signs"`
}

// SigningKeys returns the keys that sign tokens, the newest last. It requires root.
func (c *Client) SigningKeys(ctx context.Context) (keys []SigningKey, err error) {
	return keys, c.callJSON(ctx, request{method: http.MethodGet, path: "/cluster/signing-keys"}, &keys)
}

// RotateSigningKey creates a key that signs all new tokens, and returns its id. Tokens that older
// keys have signed stay valid.
func (c *Client) RotateSigningKey(ctx context.Context) (id string, err error) {
	var made struct{ ID string }
	err = c.callJSON(ctx, request{method: http.MethodPost, path: "/cluster/signing-keys"}, &made)
	return made.ID, err
}

// DeleteSigningKey deletes a key and so revokes all tokens that it signed.
func (c *Client) DeleteSigningKey(ctx context.Context, id string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("cluster", "signing-keys", id), nil)
}
