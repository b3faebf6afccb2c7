package client

import (
	"context"
	"errors"
	"iter"
	"net/http"
)

// Subscription adds rules to new collections that match a filter.
type Subscription struct {
	Account string `json:"account"`
	Name    string `json:"name"`
	State   string `json:"state"` // ACTIVE, UPDATED, INACTIVE or BROKEN; Rucio also has NEW
	// Error describes the last rule that could not be added, or is nil. Rucio does not report it.
	Error *string `json:"error"`
	// Filter selects the collections, and Rules lists the rules to add to each of them. Both are JSON text.
	Filter      string  `json:"filter"`
	Rules       string  `json:"replication_rules"`
	Comment     *string `json:"comments"`
	Priority    int     `json:"policyid"`
	Retroactive bool    `json:"retroactive"`
	// ExpiresAt is the expiry time in the API's time format, or nil if the subscription never
	// expires.
	ExpiresAt *string `json:"lifetime"`
}

// ListSubscriptions lists all subscriptions, including those that have ended.
func (c *Client) ListSubscriptions(ctx context.Context) iter.Seq2[Subscription, error] {
	return func(yield func(Subscription, error) bool) {
		for s, err := range lines[Subscription](ctx, c, request{method: http.MethodGet, path: path("subscriptions")}) {
			if errors.Is(err, ErrNotFound) { // a server reports an empty list as not found
				return
			}
			if !yield(s, err) {
				return
			}
		}
	}
}
