package client

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"net/http"
	"time"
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
		for s, err := range streamLines[Subscription](ctx, c, request{method: http.MethodGet, path: escapePath("subscriptions")}) {
			if errors.Is(err, ErrNotFound) { // a server reports an empty list as not found
				return
			}
			if !yield(s, err) {
				return
			}
		}
	}
}

// SubscriptionOptions configures a subscription. In an update, empty fields are left unchanged.
type SubscriptionOptions struct {
	// Filter and Rules are JSON, as in Subscription. A new subscription needs both.
	Filter, Rules json.RawMessage
	Comment       *string
	// Priority orders the subscriptions: lower values are matched first. It must not be 0.
	Priority *int
	// Lifetime is the remaining lifetime of the subscription. Endless removes its expiry.
	Lifetime *time.Duration
	Endless  bool
}

func (o *SubscriptionOptions) addTo(options map[string]any) map[string]any {
	if len(o.Filter) > 0 {
		options["filter"] = o.Filter
	}
	if len(o.Rules) > 0 {
		options["replication_rules"] = o.Rules
	}
	addIfSet(options, "comments", o.Comment)
	addIfSet(options, "priority", o.Priority)
	if o.Lifetime != nil {
		options["lifetime"] = o.Lifetime.Hours() / 24
	} else if o.Endless {
		options["lifetime"] = false
	}
	return map[string]any{"options": options}
}

// GetSubscription returns a subscription of an account.
func (c *Client) GetSubscription(ctx context.Context, account, name string) (s Subscription, err error) {
	return s, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("subscriptions", account, name)}, &s)
}

// AddSubscription adds a subscription.
func (c *Client) AddSubscription(ctx context.Context, account, name string, o SubscriptionOptions) error {
	options := o.addTo(map[string]any{"comments": "", "lifetime": nil, "retroactive": false}) // the API requires these keys
	return c.sendWrite(ctx, http.MethodPost, escapePath("subscriptions", account, name), options)
}

// UpdateSubscription changes a subscription. A subscription that has ended becomes active again.
func (c *Client) UpdateSubscription(ctx context.Context, account, name string, o SubscriptionOptions) error {
	if o.Lifetime != nil && *o.Lifetime == 0 { // the API ignores a lifetime of 0, so send a negative one to expire it now
		o.Lifetime = new(-time.Second)
	}
	return c.sendWrite(ctx, http.MethodPut, escapePath("subscriptions", account, name), o.addTo(map[string]any{}))
}

// EndSubscription ends a subscription. The rules that it has made stay.
func (c *Client) EndSubscription(ctx context.Context, account, name string) error {
	return c.sendWrite(ctx, http.MethodPut, escapePath("subscriptions", account, name), map[string]any{"options": map[string]string{"state": "I"}})
}

// RuleCount is the number of a subscription's rules that are in one state.
type RuleCount struct {
	State *string `json:"state"` // nil if the subscription has made no rules
	Count int     `json:"count"`
}

// CountRulesOfSubscription counts the rules that a subscription has made, by state.
func (c *Client) CountRulesOfSubscription(ctx context.Context, account, name string) iter.Seq2[RuleCount, error] {
	return streamLines[RuleCount](ctx, c, request{
		method: http.MethodGet, path: escapePath("subscriptions", account, name, "rules", "states"), query: map[string][]string{"include_details": {"true"}},
	})
}
