package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"time"
)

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
	add(options, "comments", o.Comment)
	add(options, "priority", o.Priority)
	if o.Lifetime != nil {
		options["lifetime"] = o.Lifetime.Hours() / 24
	} else if o.Endless {
		options["lifetime"] = false
	}
	return map[string]any{"options": options}
}

// GetSubscription returns a subscription of an account.
func (c *Client) GetSubscription(ctx context.Context, account, name string) (s Subscription, err error) {
	return s, c.call(ctx, request{method: http.MethodGet, path: path("subscriptions", account, name)}, &s)
}

// AddSubscription adds a subscription.
func (c *Client) AddSubscription(ctx context.Context, account, name string, o SubscriptionOptions) error {
	options := o.addTo(map[string]any{"comments": "", "lifetime": nil, "retroactive": false}) // the API requires these keys
	return c.write(ctx, http.MethodPost, path("subscriptions", account, name), options)
}

// UpdateSubscription changes a subscription. A subscription that has ended becomes active again.
func (c *Client) UpdateSubscription(ctx context.Context, account, name string, o SubscriptionOptions) error {
	if o.Lifetime != nil && *o.Lifetime == 0 { // the API treats 0 as no change
		o.Lifetime = new(-time.Second)
	}
	return c.write(ctx, http.MethodPut, path("subscriptions", account, name), o.addTo(map[string]any{}))
}

// EndSubscription ends a subscription. The rules that it has made stay.
func (c *Client) EndSubscription(ctx context.Context, account, name string) error {
	return c.write(ctx, http.MethodPut, path("subscriptions", account, name), map[string]any{"options": map[string]string{"state": "I"}})
}

// RuleCount is the number of a subscription's rules that are in one state.
type RuleCount struct {
	State *string `json:"state"` // nil if there is no rule
	Count int     `json:"count"`
}

// CountRulesOfSubscription counts the rules that a subscription has made, by state.
func (c *Client) CountRulesOfSubscription(ctx context.Context, account, name string) iter.Seq2[RuleCount, error] {
	return lines[RuleCount](ctx, c, request{
		method: http.MethodGet, path: path("subscriptions", account, name, "rules", "states"), query: map[string][]string{"include_details": {"true"}},
	})
}
