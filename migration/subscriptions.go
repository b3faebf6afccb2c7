package migration

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// subscriptionKinds come after the collections: a subscription makes rules for new ones, and those that are
// copied have the source's rules.
var subscriptionKinds = []references{{kind: "subscription", list: listSubscriptions}}

// listSubscriptions lists the subscriptions that are to be there. Those of the target that have ended are
// listed too: their names are taken, and they can be changed, but not removed.
func listSubscriptions(ctx context.Context, r *run, api *client.Client, _ string) (list []reference, err error) {
	for s, err := range api.ListSubscriptions(ctx) {
		if err != nil {
			return nil, err
		}
		ended := s.State == "INACTIVE" || hasEnded(text(s.ExpiresAt))
		path, options := []string{"subscriptions", s.Account, s.Name}, optionsOfSubscription(&s)
		one := reference{
			name: s.Account + " " + s.Name, ends: text(s.ExpiresAt), owner: s.Account,
			value: fmt.Sprint(canonical(json.RawMessage(s.Filter)), " ", canonical(json.RawMessage(s.Rules)), " ", text(s.Comment), " ", s.Priority, " ", s.Retroactive),
			add:   request{http.MethodPost, path, options}, update: request{http.MethodPut, path, options},
		}
		switch {
		case api == r.source && ended:
			one.leftOut = "it has ended"
		case api == r.source && !slices.Contains(r.owners.accounts, s.Account):
			one.leftOut = "its account is deleted, or the source does not list it"
		case ended:
			one.value = "ended"
		default:
			one.remove = request{http.MethodPut, path, map[string]any{"options": map[string]string{"state": "I"}}}
		}
		list = append(list, one)
	}
	return list, nil
}

func optionsOfSubscription(s *client.Subscription) map[string]any {
	const null = "null"
	options := map[string]any{
		"filter": json.RawMessage(cmp.Or(s.Filter, null)), "replication_rules": json.RawMessage(cmp.Or(s.Rules, null)), "comments": text(s.Comment),
		"priority": s.Priority, "retroactive": s.Retroactive, "lifetime": false, // it has no end
	}
	if end := text(s.ExpiresAt); end != "" {
		options["lifetime"] = time.Until(parseTime(end)).Hours() / 24
	}
	return map[string]any{"options": options}
}
