package form

import (
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Form fields that several actions share.
var (
	didField    = Field{Name: "did", Label: "DID", Help: "SCOPE:NAME", Required: true, Example: "SCOPE:NAME"}
	rseField    = Field{Name: "rse", Label: "RSE", Required: true, Suggest: "rses"}
	ruleField   = Field{Name: "rule", Label: "Rule", Required: true}
	memberField = Field{Name: "member", Label: "Node", Required: true}
)

const retryExplained = "Dapple requests the stuck copies again now, instead of at the next regular attempt."

const lastCopiesExplained = "At an RSE that keeps last copies, a file's last copy stays in the trash until you empty it. " +
	"Elsewhere, it expires with the trash, or is deleted immediately if it is evicted or trash_days is 0. " +
	"This page does not look for last copies, but the command dapple rule delete warns of them."

// dailyActions are the routine actions on replicas and rules, and the transfer of the cluster's leadership.
var dailyActions = map[string]Action{
	"lead": {
		Title: "Hand over leadership", Button: "Hand over",
		Explain: "{member} becomes the leader of the cluster. Writes wait for a moment while the leadership moves; reads continue.",
		Said:    "{member} is now the leader.", Fields: []Field{memberField}, Done: ".",
		Command: func(v url.Values) []string { return []string{"cluster", "transfer-leader", v.Get("member")} },
		Request: func(v url.Values) (Request, error) {
			return Request{http.MethodPut, "/cluster/leader", map[string]string{"member": v.Get("member")}}, nil
		},
	},
	"declare-bad": {
		Title: "Declare a replica bad", Button: "Declare bad", Danger: true,
		Explain:        "The replica of {did} at {rse} is no longer offered to readers. If there is no other replica, the file is lost.",
		ExplainStorage: "If a rule wants this one, a new copy is made from another.",
		Fields:         []Field{didField, rseField, {Name: "reason", Label: "Reason", Help: "Others see it with the replica.", Required: true}},
		Command: func(v url.Values) []string {
			return []string{"replica", "bad", v.Get("rse"), v.Get("did"), "--reason=" + v.Get("reason")}
		},
		Request: func(v url.Values) (Request, error) {
			did, err := didIn(v)
			body := map[string]any{"dids": []any{did}, "rse": v.Get("rse"), "reason": v.Get("reason")}
			return Request{http.MethodPost, "/replicas/bad/dids", body}, err
		},
	},
	"declare-several-bad": {
		Title: "Declare replicas bad", Button: "Declare bad", Danger: true, Done: "bad",
		Explain:        "These replicas are no longer offered to readers. A file without any other replica is lost.",
		ExplainStorage: "If a rule wants one of them, a new copy is made from another replica.",
		Fields: []Field{
			{Name: "replicas", Label: "Replicas", Kind: "lines", Help: "A PFN on each line, or SCOPE:NAME if they are all at one RSE.", Required: true, Example: "davs://HOST/PATH"},
			{Name: "rse", Label: "RSE", Help: "Only needed for names.", Suggest: "rses"},
			{Name: "reason", Label: "Reason", Help: "Others see it with the replicas.", Required: true},
		},
		Request: badRequest, Command: badCommand,
	},
	"set-available": {
		Title: "Set a replica available", Button: "Set available",
		Explain: "Readers are sent to the replica of {did} at {rse} again. Check first that the file is there and intact: nothing changes at the storage. A declaration that it is bad is withdrawn.",
		Said:    "{did} is available at {rse}.",
		Fields:  []Field{didField, rseField},
		Command: func(v url.Values) []string {
			return []string{"replica", "state", v.Get("rse"), v.Get("did"), "AVAILABLE"}
		},
		Request: func(v url.Values) (Request, error) { return stateRequest(v, "A") },
	},
	"set-state": {
		Title: "Change the state of a replica", Button: "Change state",
		Explain: "The catalogue records the state that you choose for the replica of {did} at {rse}. The state takes effect at once; nothing changes at the storage.",
		Said:    "{did} at {rse} is {state}.",
		Fields: []Field{
			didField, rseField,
			{Name: "state", Label: "State", Choices: []string{"AVAILABLE", "UNAVAILABLE", "COPYING", "TEMPORARY_UNAVAILABLE"}, Required: true},
		},
		Command: func(v url.Values) []string {
			return []string{"replica", "state", v.Get("rse"), v.Get("did"), v.Get("state")}
		},
		Request: func(v url.Values) (Request, error) {
			return stateRequest(v, v.Get("state")[:min(1, len(v.Get("state")))]) // the API takes the state's first letter
		},
	},
	"add-rule": {
		Title: "New rule", Button: "Create rule",
		Explain: "Dapple keeps the copies that you ask for until the rule expires or is deleted. Copies that are missing are made, and your account is charged for them.",
		Fields: []Field{
			{Name: "did", Label: "DID", Help: "SCOPE:NAME. Names appear while you type.", Required: true, Example: "SCOPE:NAME", Suggest: "dids"},
			{Name: "copies", Label: "Copies", Kind: "number", Default: "1", Required: true},
			{Name: "expression", Label: "Where", Help: "An RSE, or an expression such as tier=2&country=de", Required: true, Suggest: "rses"},
			{Name: "account", Label: "Account", Help: "Its quota pays for the copies.", Required: true, Suggest: "accounts"},
			{Name: "days", Label: "Days", Kind: "number", Help: "How long the rule lasts. Leave empty to keep it until it is deleted."},
			{Name: "comment", Label: "Comment"},
		},
		Command: func(v url.Values) []string {
			words := []string{"rule", "add", v.Get("did"), v.Get("copies"), v.Get("expression"), "--owner", v.Get("account")}
			if days := v.Get("days"); days != "" {
				words = append(words, "--lifetime", days+"d")
			}
			return withOption(words, "--comment", v.Get("comment"))
		},
		Request: ruleRequest,
	},
	"delete-rule": {
		Title: "End a rule", Button: "End rule", Danger: true, Done: "rules",
		Explain: "The rule ends within the hour. Copies that no other rule keeps may then be deleted from their storage. " + lastCopiesExplained,
		Said:    "The rule ends within the hour.",
		Several: &Several{
			Title: "End %d rules", Said: "%d rules end within the hour.",
			Explain: "These rules end within the hour. Copies that no other rule keeps may then be deleted from their storage. " + lastCopiesExplained,
		},
		Fields:  []Field{ruleField},
		Command: func(v url.Values) []string { return []string{"rule", "delete", v.Get("rule")} },
		Request: func(v url.Values) (Request, error) {
			return Request{http.MethodDelete, Path("rules", v.Get("rule")), map[string]any{}}, nil
		},
	},
	"boost-rule": {
		Title: "Retry a stuck rule", Button: "Retry",
		Explain: retryExplained,
		Said:    "The rule retries its stuck copies.",
		Several: &Several{Title: "Retry %d rules", Explain: retryExplained, Said: "%d rules retry their stuck copies."},
		Fields:  []Field{ruleField},
		Command: func(v url.Values) []string { return []string{"rule", "update", v.Get("rule"), "--retry"} },
		Request: func(v url.Values) (Request, error) { return changeRule(v, map[string]any{"boost_rule": true}) },
	},
	"approve-rule": {
		Title: "Approve a rule", Button: "Approve",
		Explain: "The rule takes effect: its copies are made and charged to its account.",
		Said:    "The rule is approved.",
		Fields:  []Field{ruleField},
		Command: func(v url.Values) []string { return []string{"rule", "approve", v.Get("rule")} },
		Request: func(v url.Values) (Request, error) { return changeRule(v, map[string]any{"approve": true}) },
	},
	"deny-rule": {
		Title: "Deny a rule", Button: "Deny", Danger: true, Done: "rules",
		Explain: "The rule is removed and never takes effect. The reason stays in the history of its data.",
		Said:    "The rule is denied.",
		Fields:  []Field{ruleField, {Name: "comment", Label: "Reason", Required: true}},
		Command: func(v url.Values) []string {
			return []string{"rule", "deny", v.Get("rule"), "--reason=" + v.Get("comment")}
		},
		Request: func(v url.Values) (Request, error) {
			return changeRule(v, map[string]any{"approve": false, "comment": v.Get("comment")})
		},
	},
}

// withOption appends a flag and its value to words, the arguments of a command line, unless the value is empty.
func withOption(words []string, option, value string) []string {
	if value == "" {
		return words
	}
	return append(words, option+"="+value)
}

// stateRequest builds the request that changes the state of a replica.
func stateRequest(v url.Values, state string) (Request, error) {
	did, err := didIn(v)
	if err != nil {
		return Request{}, err
	}
	did["state"] = state
	return Request{http.MethodPut, "/replicas", map[string]any{"rse": v.Get("rse"), "files": []any{did}}}, nil
}

// changeRule builds the request that changes options of a rule.
func changeRule(v url.Values, options map[string]any) (Request, error) {
	return Request{http.MethodPut, Path("rules", v.Get("rule")), map[string]any{"options": options}}, nil
}

// ruleRequest builds the request that creates a rule.
func ruleRequest(v url.Values) (Request, error) {
	did, err := didIn(v)
	copies, number := strconv.Atoi(v.Get("copies"))
	if number != nil {
		err = errors.Join(err, Wrong("copies", "Enter a whole number."))
	}
	body := map[string]any{"dids": []any{did}, "copies": copies, "rse_expression": v.Get("expression"), "account": v.Get("account")}
	if v.Get("comment") != "" {
		body["comment"] = v.Get("comment")
	}
	if text := v.Get("days"); text != "" {
		days, number := strconv.ParseFloat(text, 64)
		if number != nil || !(days > 0) { // also rejects NaN
			err = errors.Join(err, Wrong("days", "Enter a number above 0, or leave it empty."))
		}
		body["lifetime"] = int64(days * (24 * time.Hour).Seconds())
	}
	return Request{http.MethodPost, "/rules", body}, err
}
