package form

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
)

var (
	filterField = Field{
		Name: "filter", Label: "Filter", Required: true, Example: `{"scope": ["SCOPE"]}`, Refusals: []string{"filter"},
		Help: `JSON, such as {"scope": ["mc26"], "pattern": "raw.*"}`,
	}
	rulesField = Field{
		Name: "rules", Label: "Rules", Kind: "lines", Required: true, Example: exampleRules, Refusals: []string{""},
		Help: "A JSON list, such as " + exampleRules,
	}
)

// subscriptionActions add, change and end subscriptions.
var subscriptionActions = map[string]Action{
	"add-subscription": {
		Title: "New subscription", Button: "Add subscription", Said: "{name} is added.", Done: "subscriptions",
		Explain: "Each new dataset or container that matches the filter gets these rules.",
		Fields: []Field{
			{Name: "name", Label: "Name", Required: true, Refusals: []string{"cannot be called"}},
			{Name: "account", Label: "Account", Help: "Its quota pays for the copies.", Required: true, Suggest: "accounts"},
			filterField, rulesField,
			{Name: "comment", Label: "Comment"},
		},
		Command: func(v url.Values) []string { return subscriptionCommand("add", v) },
		Request: func(v url.Values) (Request, error) {
			return subscriptionRequest(http.MethodPost, v, map[string]any{"lifetime": nil, "retroactive": false})
		},
	},
	"change-subscription": {
		Title: "Change a subscription", Button: "Change subscription", Said: "{name} is changed.", Done: "subscriptions",
		Explain: "{name} of {account} follows the new values from now on, and becomes active if it has ended. " +
			"The rules that it has made stay. An empty filter, list or comment keeps the present one.",
		Fields: []Field{
			{Name: "name", Label: "Name", Required: true},
			{Name: "account", Label: "Account", Required: true, Suggest: "accounts"},
			filterField, rulesField,
			{Name: "comment", Label: "Comment"},
		},
		Command: func(v url.Values) []string { return subscriptionCommand("update", v) },
		Request: func(v url.Values) (Request, error) { return subscriptionRequest(http.MethodPut, v, map[string]any{}) },
	},
	"end-subscription": {
		Title: "End a subscription", Button: "End subscription", Danger: true, Said: "{name} has ended.", Done: "subscriptions",
		Explain: "{name} of {account} makes no more rules. The rules that it has made stay.",
		Fields:  []Field{{Name: "name", Label: "Name", Required: true}, {Name: "account", Label: "Account", Required: true, Suggest: "accounts"}},
		Command: func(v url.Values) []string {
			return []string{"subscription", "end", v.Get("name"), "--owner", v.Get("account")}
		},
		Request: func(v url.Values) (Request, error) {
			body := map[string]any{"options": map[string]string{"state": "I"}}
			return Request{http.MethodPut, Path("subscriptions", v.Get("account"), v.Get("name")), body}, nil
		},
	},
}

const exampleRules = `[{"copies": 1, "rse_expression": "tier=1", "activity": "Data Consolidation"}]`

func subscriptionCommand(verb string, v url.Values) []string {
	words := []string{"subscription", verb, v.Get("name"), "--owner", v.Get("account"), "--filter", v.Get("filter"), "--rules", v.Get("rules")}
	return withOption(words, "--comment", v.Get("comment"))
}

// subscriptionRequest adds the filter, the rules and the comment of a subscription to its other options.
func subscriptionRequest(method string, v url.Values, options map[string]any) (Request, error) {
	options["comments"] = v.Get("comment")
	var wrong error
	for _, one := range []struct{ field, key string }{{"filter", "filter"}, {"rules", "replication_rules"}} {
		var text json.RawMessage
		if err := json.Unmarshal([]byte(v.Get(one.field)), &text); err != nil {
			wrong = errors.Join(wrong, Wrong(one.field, "This is not JSON: %v.", err))
		}
		options[one.key] = text
	}
	return Request{method, Path("subscriptions", v.Get("account"), v.Get("name")), map[string]any{"options": options}}, wrong
}
