package rules

import (
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// ruleFilter reports whether a replication rule matches one query parameter of a request that lists rules.
type ruleFilter func(r *rule.Listed) bool

// readFilters turns query parameters into filters on rules. The result where holds the conditions that rule.Select
// can look up in an index. A parameter names a field of a rule, or a time bound such as created_before.
func readFilters(query url.Values) (where rule.Where, filters []ruleFilter, err error) {
	for key := range query {
		value := query.Get(key)
		fits, err := newFilter(key, value)
		if err != nil {
			return where, nil, err
		}
		filters = append(filters, fits)
	}
	where.ID, where.RSE, where.MayUse = query.Get("id"), query.Get(keyRSE), query.Get(keyMayUse)
	if digits, _, stars := strings.Cut(where.ID, "*"); stars {
		where.ID = digits + "*"
	}
	if scope := query.Get("scope"); !strings.Contains(scope, "*") {
		where.Scope, where.Name = scope, query.Get("name")
	}
	if owner := query.Get("account"); !strings.Contains(owner, "*") {
		where.Account = owner
	}
	if state, given := command.ParseRuleState(query.Get("state")); given {
		where.State = state
	}
	where.Subscription = query.Get("subscription_id")
	return where, filters, nil
}

// newFilter returns the filter for a query parameter, or CodeInvalidValue with the allowed keys or values.
func newFilter(key, value string) (ruleFilter, error) {
	refused := func(why string) error {
		return command.Errorf(command.CodeInvalidValue, "rules cannot be filtered by %.40s=%.64s: %s", key, value, why)
	}
	if fits := patternFilter(key, value); fits != nil {
		return fits, nil
	}
	if fits, known := timeFilter(key, value); known {
		if fits == nil {
			return nil, refused(timeForm)
		}
		return fits, nil
	}
	if key == keyRSE || key == keyMayUse {
		if value == "" {
			return nil, refused("rse takes the name of an RSE, and may_use an RSE expression")
		}
		// Accept every rule here: the query that lists the rules (rule.Select) already filters them by RSE.
		return func(*rule.Listed) bool { return true }, nil
	}
	i := slices.IndexFunc(columns[:], func(c column) bool { return c.name == key })
	if i < 0 {
		return nil, refused("the keys are " + strings.Join(FilterKeys(), ", "))
	}
	want, ok := columns[i].parse(value)
	if !ok {
		return nil, refused(columns[i].form)
	}
	return func(r *rule.Listed) bool { return string(columns[i].append(nil, r)) == want }, nil
}

// keyRSE is the query parameter that selects the rules that have copies at an RSE, or wait for copies there.
const keyRSE = "rse"

// keyMayUse is the query parameter that selects the rules whose RSE expression shares an RSE with the given one.
const keyMayUse = "may_use"

// timeForm is the hint in the error for an invalid time.
const timeForm = "expected a time such as 2026-12-31T23:59:59"

// FilterKeys returns all keys that rules can be filtered by.
func FilterKeys() []string {
	keys := []string{"created_after", "created_before", "updated_after", "updated_before", keyRSE, keyMayUse}
	for i := range columns {
		keys = append(keys, columns[i].name)
	}
	return keys
}

// patternFilter returns the filter for a key whose value may have the wildcard *, and nil for other keys.
func patternFilter(key, value string) ruleFilter {
	switch key {
	case "id":
		if !strings.Contains(value, "*") {
			return nil
		}
		return func(r *rule.Listed) bool { return rucio.MatchesStars(value, r.IDString()) }
	case "scope":
		return func(r *rule.Listed) bool { return rucio.MatchesStars(value, r.Scope) }
	case "account":
		return func(r *rule.Listed) bool { return rucio.MatchesStars(value, r.Account) }
	default:
		return nil
	}
}

// timeFilter returns the filter for a key such as created_before. known is false for other keys, and fits is
// nil if the value is not a time.
func timeFilter(key, value string) (fits ruleFilter, known bool) {
	field, side, _ := strings.Cut(key, "_")
	var get func(r *rule.Listed) int64
	switch field {
	case "created":
		get = func(r *rule.Listed) int64 { return r.Created }
	case "updated":
		get = func(r *rule.Listed) int64 { return r.Updated }
	}
	if get == nil || side != "before" && side != "after" {
		return nil, false
	}
	at, ok := parseMicros(value)
	if !ok {
		return nil, true
	}
	if side == "before" {
		return func(r *rule.Listed) bool { return get(r) <= at }, true
	}
	return func(r *rule.Listed) bool { return get(r) >= at }, true
}

// parseMicros reads a time in any form that clients write, in microseconds since 1970.
func parseMicros(text string) (int64, bool) {
	at, err := rucio.ParseTime("", text)
	return at, err == nil
}

// fitsAll reports whether a rule fits all filters.
func fitsAll(r *rule.Listed, filters []ruleFilter) bool {
	return !slices.ContainsFunc(filters, func(fits ruleFilter) bool { return !fits(r) })
}
