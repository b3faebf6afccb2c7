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

// subscriptionKinds describes how a migration copies subscriptions. They are copied after the collections, whose
// rules are copied from the source server. Otherwise a subscription would add further rules to those collections.
var subscriptionKinds = []referenceKind{{kind: "subscription", list: listSubscriptions}}

// listSubscriptions lists a server's subscriptions. On the migration's source server, it omits those that have
// ended. On the target server it includes them, because their names stay taken: a subscription can be updated, but
// not removed.
func listSubscriptions(ctx context.Context, r *run, api *client.Client, _ string) (list []reference, err error) {
	for s, err := range api.ListSubscriptions(ctx) {
		if err != nil {
			return nil, err
		}
		ended := s.State == "INACTIVE" || hasEnded(stringOrEmpty(s.ExpiresAt))
		path, options := []string{"subscriptions", s.Account, s.Name}, optionsOfSubscription(&s)
		one := reference{
			name: s.Account + " " + s.Name, ends: stringOrEmpty(s.ExpiresAt), owner: s.Account,
			value: fmt.Sprint(canonicalJSON(json.RawMessage(s.Filter)), " ", canonicalJSON(json.RawMessage(s.Rules)), " ", stringOrEmpty(s.Comment), " ", s.Priority, " ", s.Retroactive),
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
		"filter": json.RawMessage(cmp.Or(s.Filter, null)), "replication_rules": json.RawMessage(cmp.Or(s.Rules, null)), "comments": stringOrEmpty(s.Comment),
		"priority": s.Priority, "retroactive": s.Retroactive, "lifetime": false, // no expiry
	}
	if end := stringOrEmpty(s.ExpiresAt); end != "" {
		options["lifetime"] = time.Until(parseTime(end)).Hours() / 24
	}
	return map[string]any{"options": options}
}
