package rulecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// Subscriptions groups the commands for subscriptions.
type Subscriptions struct {
	List   subscriptionListCmd   `cmd:"" help:"List subscriptions."`
	Show   subscriptionShowCmd   `cmd:"" help:"Show a subscription, and how many rules it has added."`
	Add    subscriptionAddCmd    `cmd:"" help:"Add a subscription."`
	Update subscriptionUpdateCmd `cmd:"" help:"Change a subscription. One that has ended becomes active again."`
	End    subscriptionEndCmd    `cmd:"" help:"End a subscription. The rules that it has added stay."`
	Touch  subscriptionTouchCmd  `cmd:"" help:"Match datasets and containers against all subscriptions again."`
}

type subscriptionListCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Owner      string    `env:"-" help:"Only subscriptions of this account." placeholder:"ACCOUNT" predictor:"account"`
	State      cli.Upper `env:"-" placeholder:"STATE" enum:"ACTIVE,UPDATED,INACTIVE,BROKEN," default:"" help:"Only subscriptions in this state: ACTIVE, UPDATED, INACTIVE or BROKEN."`
}

// Run lists the subscriptions.
func (l *subscriptionListCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		wanted := cli.FilterItems(api.ListSubscriptions(ctx), func(u *client.Subscription) bool {
			return (l.Owner == "" || u.Account == l.Owner) && (l.State == "" || u.State == string(l.State))
		})
		return cli.PrintList(s, &l.Format, wanted,
			cli.Col("ACCOUNT", func(u *client.Subscription) string { return u.Account }),
			cli.Col("NAME", func(u *client.Subscription) string { return u.Name }),
			cli.Col("STATE", func(u *client.Subscription) string { return u.State }),
			cli.Col("PRIORITY", func(u *client.Subscription) string { return strconv.Itoa(u.Priority) }),
			cli.Col("EXPIRES", func(u *client.Subscription) string { return cli.Moment(u.ExpiresAt) }),
			cli.Col("FILTER", func(u *client.Subscription) string { return u.Filter }),
		)
	})
}

// namedSubscription holds the arguments that select one subscription.
type namedSubscription struct {
	Owner string `env:"-" help:"Account that owns the subscription. The default is your account." placeholder:"ACCOUNT" predictor:"account"`
	Name  string `arg:"" name:"name" help:"Name of the subscription."`
}

func (n *namedSubscription) resolveOwner(ctx context.Context, api *client.Client) (string, error) {
	if n.Owner != "" {
		return n.Owner, nil
	}
	me, err := api.Whoami(ctx)
	return me.Account, err
}

type subscriptionShowCmd struct {
	cli.Viewer        `embed:""`
	cli.Format        `embed:""`
	namedSubscription `embed:""`
}

// shownSubscription is the output of subscription show.
type shownSubscription struct {
	client.Subscription
	// Made counts the rules that the subscription has created, by rule state.
	Made map[string]int `json:"rules_made"`
}

// Run shows the subscription.
func (c *subscriptionShowCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		owner, err := c.resolveOwner(ctx, api)
		if err != nil {
			return err
		}
		u := shownSubscription{Made: map[string]int{}}
		if u.Subscription, err = api.GetSubscription(ctx, owner, c.Name); err != nil {
			return err
		}
		var made []string
		for count, err := range api.CountRulesOfSubscription(ctx, owner, c.Name) {
			if err != nil {
				return err
			}
			if count.State != nil {
				u.Made[*count.State] = count.Count
				made = append(made, fmt.Sprintf("%d %s", count.Count, *count.State))
			}
		}
		return cli.PrintItem(s, &c.Format, u,
			cli.NewField("name", u.Name), cli.NewField("account", u.Account), cli.NewField("state", u.State), cli.NewField("filter", u.Filter), cli.NewField("rules", u.Rules),
			cli.NewField("priority", strconv.Itoa(u.Priority)), cli.NewField("comment", cli.TextOrEmpty(u.Comment)), cli.NewField("expires", cli.Moment(u.ExpiresAt)),
			cli.NewField("rules made", cmp.Or(strings.Join(made, ", "), "none")))
	})
}

// jsonText is an argument that must be JSON.
type jsonText string

// UnmarshalText reads the argument for kong.
func (j *jsonText) UnmarshalText(text []byte) error {
	var value any
	if err := json.Unmarshal(text, &value); err != nil {
		return fmt.Errorf("this is not JSON: %w", err)
	}
	*j = jsonText(text)
	return nil
}

type subscriptionAddCmd struct {
	cli.Caller        `embed:""`
	Filter            jsonText      `env:"-" required:"" help:"Filter that selects new datasets and containers, as JSON." placeholder:"JSON"`
	Rules             jsonText      `env:"-" required:"" help:"List of the rules to add, as JSON." placeholder:"JSON"`
	Comment           *string       `env:"-" help:"What the subscription is for." placeholder:"TEXT"`
	Priority          *int          `env:"-" help:"Order of the subscriptions: lower values are matched first." placeholder:"N"`
	Lifetime          *cli.Duration `env:"-" help:"How long the subscription lasts; by default until you end it." placeholder:"30d"`
	namedSubscription `embed:""`
}

// Run adds the subscription.
func (a *subscriptionAddCmd) Run(ctx context.Context, s *cli.Streams) error {
	return a.Do(ctx, s, func(api *client.Client) error {
		owner, err := a.resolveOwner(ctx, api)
		if err != nil {
			return err
		}
		err = api.AddSubscription(ctx, owner, a.Name, client.SubscriptionOptions{
			Filter: json.RawMessage(a.Filter), Rules: json.RawMessage(a.Rules), Comment: a.Comment, Priority: a.Priority, Lifetime: (*time.Duration)(a.Lifetime),
		})
		return s.ConfirmSuccess(err, "added the subscription %s", a.Name)
	})
}

type subscriptionUpdateCmd struct {
	cli.Caller        `embed:""`
	Filter            jsonText      `env:"-" help:"Filter that selects new datasets and containers, as JSON." placeholder:"JSON"`
	Rules             jsonText      `env:"-" help:"List of the rules to add, as JSON." placeholder:"JSON"`
	Comment           *string       `env:"-" help:"What the subscription is for." placeholder:"TEXT"`
	Priority          *int          `env:"-" help:"Order of the subscriptions: lower values are matched first." placeholder:"N"`
	Lifetime          *cli.Duration `env:"-" xor:"end" help:"How long the subscription lasts from now on." placeholder:"30d"`
	Endless           bool          `env:"-" xor:"end" help:"Keep the subscription until you end it."`
	namedSubscription `embed:""`
}

// Run updates the subscription's options that the flags set.
func (u *subscriptionUpdateCmd) Run(ctx context.Context, s *cli.Streams) error {
	if u.Filter == "" && u.Rules == "" && u.Comment == nil && u.Priority == nil && u.Lifetime == nil && !u.Endless {
		return cli.UsageError("nothing to change: give --filter, --rules, --comment, --priority, --lifetime or --endless")
	}
	return u.Do(ctx, s, func(api *client.Client) error {
		owner, err := u.resolveOwner(ctx, api)
		if err != nil {
			return err
		}
		err = api.UpdateSubscription(ctx, owner, u.Name, client.SubscriptionOptions{
			Filter: json.RawMessage(u.Filter), Rules: json.RawMessage(u.Rules), Comment: u.Comment, Priority: u.Priority,
			Lifetime: (*time.Duration)(u.Lifetime), Endless: u.Endless,
		})
		return s.ConfirmSuccess(err, "changed the subscription %s", u.Name)
	})
}

type subscriptionEndCmd struct {
	cli.Caller        `embed:""`
	namedSubscription `embed:""`
}

// Run ends the subscription. The rules that it created remain.
func (e *subscriptionEndCmd) Run(ctx context.Context, s *cli.Streams) error {
	return e.Do(ctx, s, func(api *client.Client) error {
		owner, err := e.resolveOwner(ctx, api)
		if err != nil {
			return err
		}
		return s.ConfirmSuccess(api.EndSubscription(ctx, owner, e.Name), "%s has ended; the rules that it has made stay", e.Name)
	})
}

type subscriptionTouchCmd struct {
	cli.Caller `embed:""`
	DIDs       []cli.DIDName `arg:"" name:"scope:name" help:"The datasets and containers."`
}

// Run marks the DIDs as new, atomically, so that subscriptions evaluate them again shortly.
func (c *subscriptionTouchCmd) Run(ctx context.Context, s *cli.Streams) error {
	dids := make([]client.DIDMetadata, len(c.DIDs))
	for i, d := range c.DIDs {
		dids[i] = client.DIDMetadata{Scope: d.Scope, Name: d.Name, Meta: map[string]any{"is_new": true}}
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		return s.ConfirmSuccess(api.SetMetadataOfMany(ctx, dids), "subscriptions will look at %s again", cli.DescribeDIDs(c.DIDs))
	})
}
