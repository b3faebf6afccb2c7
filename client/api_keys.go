package client

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"time"
)

// APIKeyLevel is the feature level from which an account can have API keys.
const APIKeyLevel = 16

// APIKey describes an API key, without its secret.
type APIKey struct {
	Name string `json:"name"`
	// Identity is the user name that has made the key.
	Identity string `json:"identity"`
	ReadOnly bool   `json:"read_only"`
	Created  string `json:"created_at"`
	Expires  string `json:"expires_at"`
}

// NewAPIKey holds the settings of a new API key.
type NewAPIKey struct {
	Name string
	// Password is the password of the client's login.
	Password string
	// Lifetime is rounded down to seconds, and is at most 366 days. 0 means 90 days.
	Lifetime time.Duration
	ReadOnly bool
}

// AddAPIKey makes a key for account, which must be the client's own. Use the key as Config.Token, or as
// Config.Password with the account as Config.User. The cluster stores only the key's digest.
func (c *Client) AddAPIKey(ctx context.Context, account string, settings NewAPIKey) (key string, err error) {
	key = "dapple_" + account + "_" + rand.Text() // made here, so that a retry adds the same key
	digest := sha256.Sum256([]byte(key))
	body := map[string]any{"password": settings.Password, "read_only": settings.ReadOnly, "digest": hex.EncodeToString(digest[:])}
	if settings.Lifetime != 0 {
		body["lifetime"] = int64(settings.Lifetime / time.Second)
	}
	if err := c.sendWrite(ctx, http.MethodPost, escapePath("accounts", account, "api-keys", settings.Name), body); err != nil {
		return "", err
	}
	return key, nil
}

// APIKeys returns the keys of an account by name, including expired keys. Another account's keys require an admin.
func (c *Client) APIKeys(ctx context.Context, account string) (keys []APIKey, err error) {
	err = c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("accounts", account, "api-keys")}, &keys)
	return keys, err
}

// RevokeAPIKey revokes the key with a name, and its tokens. Another account's key requires an admin.
func (c *Client) RevokeAPIKey(ctx context.Context, account, name string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("accounts", account, "api-keys", name), nil)
}
