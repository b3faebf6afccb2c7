package form

import (
	"net/http"
	"net/url"
	"time"

	"github.com/dapple-catalogue/dapple/internal/units"
)

// membershipField is a hidden form field that identifies the list of cluster members that the page showed. With it,
// the API refuses the change if another operator has changed the members meanwhile.
var membershipField = Field{Name: "membership", Label: "Membership", Kind: "hidden"}

var forceField = Field{
	Name: "force", Label: "Force", Choices: []string{"no", "yes"}, Help: "Do it even if the next loss of a voter would then stop all writes.",
}

// settingNames are the cluster settings that the form suggests. A name that ends in a slash is a prefix.
var settingNames = []string{
	"activity-share/", "allow-path-traversal", "allow-unknown-parameters", "default-path-algorithm", "history", "indexed-metadata",
	"lost-grace", "min-quorum", "name-schema", "path-algorithm/", "pause-deletions", "permission/policy", "promote-after",
	"remove-dead-after", "resurrect-window",
}

// clusterActions are the actions on the members and the settings of the cluster.
var clusterActions = map[string]Action{
	"promote": memberAction("promote", Action{
		Title: "Give a node a vote", Button: "Promote", Said: "{member} is a voter.",
		Explain: "{member} counts towards the majority that writes need, and can become the leader.",
	}, "voter"),
	"demote": memberAction("demote", Action{
		Title: "Take a node's vote away", Button: "Demote", Said: "{member} is a learner until you promote it.",
		Explain: "{member} keeps its copy and answers requests, but no longer counts towards the majority that writes need.",
	}, "learner"),
	"remove-member": memberAction("remove", Action{
		Title: "Remove a node", Button: "Remove node", Danger: true, Said: "{member} is removed.",
		Explain: "{member} leaves the cluster and stops. It can come back only as a new member, with an empty data folder.",
	}, ""),
	"add-node": {
		Title: "Add a node", Button: "Show the command",
		Explain: "You get the command that starts a new node, with a token that lets one node join within an hour.",
		Command: func(url.Values) []string { return []string{"cluster", "join"} },
		Request: joinRequest,
	},
	"set-setting": {
		Title: "Change a setting", Button: "Change setting", Said: "{setting} is {value}.",
		Explain: "All nodes follow the new value at once.",
		Fields: []Field{
			{Name: "setting", Label: "Setting", Required: true, Offered: settingNames, Refusals: []string{"unknown setting"}},
			{Name: "value", Label: "Value", Help: "Write durations like 90m or 30d.", Required: true},
		},
		Command: func(v url.Values) []string {
			return []string{"cluster", "setting", v.Get("setting") + "=" + v.Get("value")}
		},
		Request: func(v url.Values) (Request, error) {
			value, err := units.ClusterSetting(v.Get("setting"), v.Get("value"))
			if err != nil {
				return Request{}, Wrong("value", "%v.", err)
			}
			return settingRequest(v.Get("setting"), url.Values{"value": {value}}), nil
		},
	},
	"set-permission": {
		Title: "Change a permission", Button: "Change permission", Said: "Who may {action}: {value}.",
		Explain: "A permission says which accounts may apply an action. root may always do everything.",
		Fields: []Field{
			{Name: "action", Label: "Action", Help: "Such as add_scope or delete_replicas", Required: true, Refusals: []string{"no permission"}},
			{Name: "value", Label: "Who may", Help: "Such as “admin or self”, “owner” or “anyone”", Required: true, Example: "admin"},
		},
		Command: func(v url.Values) []string {
			return []string{"cluster", "setting", "permission/" + v.Get("action") + "=" + v.Get("value")}
		},
		Request: func(v url.Values) (Request, error) { return settingRequest("permission/"+v.Get("action"), v), nil },
	},
	"resume-deletions": {
		Title: "Resume deletions", Button: "Resume", Danger: true, Said: "Deletions and repairs are no longer paused.",
		Explain: "If this cluster was restored from another, both share the storage, and this cluster could delete the original's files. " +
			"So a test copy must stay paused.",
		Fields: []Field{{
			Name: "ended", Label: "The original cluster has ended for good", Kind: "checkbox", Choices: []string{"yes", "no"}, Default: "no",
			Help: "Only a restored cluster needs this.", Refusals: []string{"share the storage"},
		}},
		Command: func(v url.Values) []string {
			words := []string{"cluster", "setting", "--reset", "pause-deletions"}
			if v.Get("ended") == "yes" {
				return append(words, "--yes")
			}
			return words
		},
		Request: func(v url.Values) (Request, error) {
			body := map[string]bool{"original_ended": v.Get("ended") == "yes"}
			return Request{http.MethodDelete, Path("cluster", "settings", "pause-deletions"), body}, nil
		},
	},
	"reset-setting": {
		Title: "Reset a setting", Button: "Reset", Said: "{setting} has its default value.",
		Explain: "{setting} gets its default value, on all nodes at once.",
		Fields:  []Field{{Name: "setting", Label: "Setting", Required: true}},
		Command: func(v url.Values) []string { return []string{"cluster", "setting", "--reset", v.Get("setting")} },
		Request: func(v url.Values) (Request, error) {
			return Request{Method: http.MethodDelete, Path: Path("cluster", "settings", v.Get("setting"))}, nil
		},
	},
}

// JoinLifetime is the time within which a new node must use its join token.
const JoinLifetime = time.Hour

// joinRequest returns the request that the form add-node shows. The console makes the token when the form is sent.
func joinRequest(url.Values) (Request, error) {
	body := map[string]any{"digest": "SHA256_OF_A_RANDOM_TOKEN", "lifetime": int(JoinLifetime.Seconds())}
	return Request{http.MethodPost, "/cluster/join-tokens", body}, nil
}

func settingRequest(name string, v url.Values) Request {
	return Request{http.MethodPut, Path("cluster", "settings", name), map[string]string{"value": v.Get("value")}}
}

// memberAction adds the fields, request and shell command to an action on a cluster member. The action gives the
// member a role, or removes the member if role is "".
func memberAction(command string, a Action, role string) Action {
	a.Fields = []Field{memberField, membershipField}
	if role != "voter" {
		a.Fields = append(a.Fields, forceField)
	}
	a.Command = func(v url.Values) []string {
		if v.Get("force") == "yes" {
			return []string{"cluster", command, v.Get("member"), "--force"}
		}
		return []string{"cluster", command, v.Get("member")}
	}
	a.Request = func(v url.Values) (Request, error) {
		method, body := http.MethodDelete, map[string]any{"force": v.Get("force") == "yes"}
		if role != "" {
			method, body["role"] = http.MethodPut, role
		}
		if seen := v.Get("membership"); seen != "" {
			body["membership"] = seen
		}
		return Request{method, Path("cluster", "members", v.Get("member")), body}, nil
	}
	return a
}
