package rules

import (
	"encoding/hex"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func subscriptionRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/subscriptions", listSubscriptions),
		edge.Get("/subscriptions/:account", listSubscriptions),
		edge.Get("/subscriptions/:account/:subscription", listSubscriptions),
		edge.Get("/subscriptions/name/:subscription", listSubscriptions),
		edge.Get("/subscriptions/id/:id", getSubscription),
		edge.Post("/subscriptions/:account/:subscription", addSubscription),
		edge.Put("/subscriptions/:account/:subscription", updateSubscription),
		edge.Get("/subscriptions/:account/:subscription/rules", listRulesOfSubscription).Long(),
		edge.Get("/subscriptions/:account/:subscription/rules/states", countRulesOfSubscriptions).Long(),
		edge.Get("/subscriptions/:account/rules/states", countRulesOfSubscriptions).Long(),
	}
}

// addSubscription serves POST /subscriptions/<account>/<name>. It creates the subscription and responds with its
// id.
func addSubscription(req *edge.Request) {
	options, ok := decodeSubscription(req)
	if !ok {
		return
	}
	if options.Has("state") {
		req.IgnoreKeys("state")
	}
	err := checkNewSubscription(options)
	var read *command.SubscriptionOptions
	if err == nil {
		read, err = newSubscription(req, options)
	}
	if err != nil {
		req.Fail(err)
		return
	}
	if read.Priority == nil {
		read.Priority = new(uint32)
		*read.Priority = defaultPriority
	}
	add := &command.AddSubscription{Account: req.Param("account"), Name: req.Param("subscription"), Id: newIDs(1), Options: read}
	if result, ok := req.Propose(command.TypeAddSubscription, add); ok {
		req.WriteText(http.StatusCreated, hex.EncodeToString(result.Payload))
	}
}

func updateSubscription(req *edge.Request) {
	options, ok := decodeSubscription(req)
	if !ok {
		return
	}
	dropUnchanged(options.Object)
	read, err := newSubscription(req, options)
	if err != nil {
		req.Fail(err)
		return
	}
	update := &command.UpdateSubscription{Account: req.Param("account"), Name: req.Param("subscription"), Options: read}
	req.ProposeCreated(command.TypeUpdateSubscription, update)
}

func decodeSubscription(req *edge.Request) (options *rucio.Fields, ok bool) {
	body, ok := req.DecodeFields()
	if !ok {
		return nil, false
	}
	object, err := optionsOf(body)
	if err != nil {
		req.Fail(err)
		return nil, false
	}
	return body.Open(object), true
}

// listSubscriptions lists subscriptions, filtered by the account and name in the path. The account may have the
// wildcard *. As in Rucio, an empty result is an error.
func listSubscriptions(req *edge.Request) {
	owner, name := req.Param("account"), req.Param("subscription")
	req.ReadLines(func(v state.View, line func(value any) error) error {
		found := false
		for s, err := range subscription.All(v) {
			if err != nil {
				return err
			}
			answer, err := newSubscriptionResponse(v, s)
			if err != nil {
				return err
			}
			if owner != "" && !rucio.MatchesStars(owner, answer["account"].(string)) || name != "" && s.Name != name {
				continue
			}
			found = true
			if err := line(answer); err != nil {
				return err
			}
		}
		if !found {
			return command.Errorf(command.CodeSubscriptionNotFound, "Subscription for account '%.64s' named '%.64s' not found", owner, name)
		}
		return nil
	})
}

// getSubscription serves GET /subscriptions/id/<id>.
func getSubscription(req *edge.Request) {
	id := req.Param("id")
	req.ReadJSON(func(v state.View) (any, error) {
		for s, err := range subscription.All(v) {
			if err != nil {
				return nil, err
			}
			if s.IDString() == id {
				return newSubscriptionResponse(v, s)
			}
		}
		return nil, command.Errorf(command.CodeSubscriptionNotFound, "No subscription with the id %.64s found", id)
	})
}

func newSubscriptionResponse(v state.View, s *subscription.Subscription) (map[string]any, error) {
	owner, err := kv.AccountName(v, s.Account)
	if err != nil {
		return nil, err
	}
	shown := shownState(s)
	var lifetime, expired any
	if s.Expires != 0 {
		lifetime = rucio.FormatTime(s.Expires)
	}
	switch {
	case s.Inactive:
		expired = rucio.FormatTime(s.Updated)
	case shown == "INACTIVE":
		expired = lifetime
	}
	answer := map[string]any{
		"id": s.IDString(), "name": s.Name, "account": owner, "state": shown, "filter": s.Filter, "replication_rules": s.Rules,
		"policyid": s.Priority, "comments": rucio.TextOrNil(s.Comment), "retroactive": s.Retroactive, "lifetime": lifetime, "expired_at": expired,
		"last_processed": rucio.FormatTime(s.Created), "created_at": rucio.FormatTime(s.Created), "updated_at": rucio.FormatTime(s.Updated),
	}
	if s.Problem != "" {
		answer["error"] = s.Problem
	}
	return answer, nil
}

func shownState(s *subscription.Subscription) string {
	switch {
	case !s.Active(time.Now().UnixMicro()):
		return "INACTIVE"
	case s.Broken:
		return "BROKEN"
	case s.Updated != s.Created:
		return "UPDATED"
	default:
		return "ACTIVE"
	}
}

// listRulesOfSubscription lists the rules that a subscription has made.
func listRulesOfSubscription(req *edge.Request) {
	owner, name := req.Param("account"), req.Param("subscription")
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		names := rule.NewNames(v)
		return eachRuleOf(v, owner, name, func(r *rule.Rule) error {
			listed, err := names.List(r)
			if err != nil {
				return err
			}
			return st.Line(append(appendRule(append(st.Open(), '{'), listed), '}'))
		})
	})
}

// countRulesOfSubscriptions counts the rules of one or all subscriptions of an account. It writes a line [account, name,
// state, count] for each state, or with include_details an object that also describes the subscription.
func countRulesOfSubscriptions(req *edge.Request) {
	details, err := req.QueryBool("include_details")
	if err != nil {
		req.Fail(err)
		return
	}
	owner, name := req.Param("account"), req.Param("subscription")
	req.ReadLines(func(v state.View, line func(value any) error) error {
		var states ruleStates
		if name != "" {
			err := states.writeCounts(v, owner, name, details, line)
			if edge.CodeOf(err) == command.CodeSubscriptionNotFound {
				return nil // an unknown subscription yields an empty list instead of an error
			}
			return err
		}
		for s, err := range subscription.All(v) {
			if err != nil {
				return err
			}
			of, err := kv.AccountName(v, s.Account)
			if err == nil && of == owner {
				err = states.writeCounts(v, owner, s.Name, details, line)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// ruleStates holds the number of rules in each state, by the id of their subscription. While the index of rules by
// subscription is still being built, the first lookup reads all rules and keeps the counts for later lookups.
type ruleStates map[string]map[command.RuleState]int

func (all *ruleStates) countsFor(v state.View, id string) (map[command.RuleState]int, error) {
	var where rule.Where
	switch indexed, err := kv.Indexed(v); {
	case err != nil:
		return nil, err
	case indexed:
		where.Subscription = id
	case *all != nil:
		return (*all)[id], nil
	}
	*all = ruleStates{}
	for r, err := range rule.Select(v, where) {
		if err != nil {
			return nil, err
		}
		if (*all)[r.Subscription] == nil {
			(*all)[r.Subscription] = map[command.RuleState]int{}
		}
		(*all)[r.Subscription][r.State]++
	}
	return (*all)[id], nil
}

func (all *ruleStates) writeCounts(v state.View, owner, name string, details bool, line func(value any) error) error {
	s, err := subscription.Get(v, owner, name)
	if err != nil {
		return err
	}
	counts, err := all.countsFor(v, s.IDString())
	if err != nil {
		return err
	}
	write := func(state any, count int) error { return line([]any{owner, name, state, count}) }
	if details {
		answer, err := newSubscriptionResponse(v, s)
		if err != nil {
			return err
		}
		write = func(state any, count int) error {
			return line(map[string]any{
				"account": owner, "name": name, "state": state, "count": count, "subscription_state": answer["state"],
				"last_processed": answer["last_processed"], "lifetime": answer["lifetime"], "expired_at": answer["expired_at"],
				"comments": answer["comments"],
			})
		}
	}
	if len(counts) == 0 {
		return write(nil, 0)
	}
	for _, one := range slices.Sorted(maps.Keys(counts)) {
		if err := write(one.String(), counts[one]); err != nil {
			return err
		}
	}
	return nil
}

func eachRuleOf(v state.View, owner, name string, visit func(r *rule.Rule) error) error {
	s, err := subscription.Get(v, owner, name)
	if err != nil {
		return err
	}
	for r, err := range rule.Select(v, rule.Where{Subscription: s.IDString()}) {
		if err != nil {
			return err
		}
		if err := visit(r); err != nil {
			return err
		}
	}
	return nil
}
