package client

import (
	"context"
	"iter"
	"net/http"
	"strconv"
)

// SetAccountLimit sets the quota of an account at an RSE: the number of bytes that its rules may
// lock there, or -1 for unlimited. An account without a quota cannot add rules at the RSE.
func (c *Client) SetAccountLimit(ctx context.Context, account, rse string, bytes int64) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("accountlimits", "local", account, rse), map[string]int64{"bytes": bytes})
}

// DeleteAccountLimit deletes the quota of an account at an RSE. The account's rules there stay, but
// it cannot add new ones.
func (c *Client) DeleteAccountLimit(ctx context.Context, account, rse string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("accountlimits", "local", account, rse), nil)
}

// AccountUsage is the space that the rules of an account lock at an RSE.
type AccountUsage struct {
	RSE   string    `json:"rse"`
	Files int64     `json:"files"`
	Bytes int64     `json:"bytes"`
	Limit ByteLimit `json:"bytes_limit"`
	// Unlocked is the size of the replicas that the account has registered, and that no rule locks. The quota check
	// counts it in addition to Bytes.
	Unlocked int64 `json:"bytes_unlocked,omitempty"`
}

// RSEAccount is the space that the rules of one account lock at an RSE.
type RSEAccount struct {
	Account string    `json:"account"`
	Files   int64     `json:"used_files"`
	Bytes   int64     `json:"used_bytes"`
	Limit   ByteLimit `json:"quota_bytes"`
	// Unlocked is as in AccountUsage.
	Unlocked int64 `json:"bytes_unlocked,omitempty"`
}

// RSEAccounts lists the accounts that have a quota or use space at an RSE.
func (c *Client) RSEAccounts(ctx context.Context, rse string) iter.Seq2[RSEAccount, error] {
	return streamLines[RSEAccount](ctx, c, request{method: http.MethodGet, path: escapePath("rses", rse, "accounts", "usage")})
}

// ByteLimit is a limit in bytes, or -1 for unlimited.
type ByteLimit int64

// UnmarshalJSON decodes a limit. The API writes an unlimited one as a number too large for any
// integer.
func (l *ByteLimit) UnmarshalJSON(text []byte) error {
	*l = -1
	if n, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		*l = ByteLimit(n)
	}
	return nil
}

// UnlockedUsage is the space of the replicas at an RSE that an account has registered, and that no rule locks. It counts
// against the quota in addition to AccountUsage.
type UnlockedUsage struct {
	RSE   string `json:"rse"`
	Bytes int64  `json:"bytes_unlocked"`
}

// UnlockedUsage lists the space of the replicas that an account has registered and that no rule locks. It has one
// item per RSE at which the account uses space or has a quota.
func (c *Client) UnlockedUsage(ctx context.Context, account string) iter.Seq2[UnlockedUsage, error] {
	return streamLines[UnlockedUsage](ctx, c, request{method: http.MethodGet, path: escapePath("accounts", account, "usage", "local")})
}

// AccountUsage lists the space that the rules of an account lock, by RSE. An empty rse selects all
// RSEs.
func (c *Client) AccountUsage(ctx context.Context, account, rse string) iter.Seq2[AccountUsage, error] {
	segments := []string{"accounts", account, "usage", "local"}
	if rse != "" {
		segments = append(segments, rse)
	}
	return streamLines[AccountUsage](ctx, c, request{method: http.MethodGet, path: escapePath(segments...)})
}
