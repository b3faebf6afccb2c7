package client

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strings"
	"time"
)

// AddJoinToken registers a token that lets one new node join the cluster within the given lifetime.
// It requires root. The token must be a random string of at least 128 bits. Only its digest is
// sent.
func (c *Client) AddJoinToken(ctx context.Context, token string, lifetime time.Duration) error {
	_, err := c.LetNodeIn(ctx, token, lifetime)
	return err
}

// LetNodeIn is like AddJoinToken, and also returns the flags of 'dapple serve' that the new node
// needs, with the values of the responding node.
func (c *Client) LetNodeIn(ctx context.Context, token string, lifetime time.Duration) (flags []string, err error) {
	digest := sha256.Sum256([]byte(token))
	body := map[string]any{"digest": hex.EncodeToString(digest[:]), "lifetime": int64(lifetime / time.Second)}

	var answer struct {
		Flags []string `json:"flags"`
	}
	err = c.callJSON(ctx, request{method: http.MethodPost, path: "/cluster/join-tokens", body: body}, &answer)
	return answer.Flags, err
}

// noAddress is the placeholder address of a member that was restored from a backup and has not started yet.
const noAddress = "unknown:0"

// WhereToJoin returns the members' known cluster addresses, which a new node needs in --join. It
// also reports whether clients reach the members over HTTPS.
func (s ClusterStatus) WhereToJoin() (addresses []string, https bool) {
	for _, m := range s.Members {
		if m.Address != "" && m.Address != noAddress {
			addresses = append(addresses, m.Address)
		}
		https = https || strings.HasPrefix(m.HTTP, "https:")
	}
	return addresses, https
}
