package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/console/form"
)

// resultReaders check the response body for the actions that can fail even though the API responds with success, or
// that report details. Each returns a notice, or an error if the change was not made.
var resultReaders = map[string]func(*page, json.RawMessage) (notice, error){
	"declare-bad": readDeclareBadResult, "declare-several-bad": readDeclareSeveralResult, "add-rule": readAddRuleResult,
}

// actionGuards maps the name of a console form to a check that refuses a submission which the API would accept, but
// which would do more or less than the form says, such as deleting other protocols too.
var actionGuards = map[string]func(*page, url.Values) error{
	"grant-scope":     checkGrant,
	"delete-protocol": keepOtherAddresses, "delete-identity": keepWayToRoot,
}

// keepOtherAddresses refuses to delete an RSE's protocol that has no host name while other protocols have the same
// scheme. The API would delete all protocols with that scheme.
func keepOtherAddresses(p *page, values url.Values) error {
	at, err := url.Parse(values.Get("address"))
	if err != nil || at.Hostname() != "" {
		return err
	}
	settings, err := p.api().GetRSE(p.ctx(), values.Get("rse"))
	if slices.ContainsFunc(settings.Protocols, func(a client.Protocol) bool { return a.Scheme == at.Scheme && originOf(a) != at.Scheme+"://"+at.Host }) {
		return form.Wrong("address", "An address without a host can be removed only after the other %s addresses.", at.Scheme)
	}
	return err
}

// keepWayToRoot refuses to remove the last identity of the account root, after which no one could log in as root.
func keepWayToRoot(p *page, values url.Values) error {
	if values.Get("account") != "root" || !p.Admin {
		return nil
	}
	identities, err := getAll[client.Identity](p, apiPath("accounts", "root", "identities"), nil)
	if len(identities) == 1 && identities[0].Identity == values.Get("identity") {
		return form.Wrong("identity", "This is the only identity of root. Add another one first.")
	}
	return err
}

// readDeclareBadResult returns an error if the API did not declare the replica bad.
func readDeclareBadResult(p *page, result json.RawMessage) (notice, error) {
	var refused []string
	err := json.Unmarshal(result, &refused)
	if err == nil && len(refused) > 0 {
		err = refuse(http.StatusConflict, "nothing was declared: %s", strings.Join(refused, ", "))
	}
	return notice{Text: "Declared bad.", More: p.r.Form.Get("did") + " at " + p.r.Form.Get("rse")}, err
}

// readAddRuleResult reads the API's response to the form that adds a rule. It returns the message for the user,
// which says how many of the rule's files are already in place.
func readAddRuleResult(p *page, result json.RawMessage) (notice, error) {
	said := notice{Text: "Rule created."}
	var ids []string
	if err := json.Unmarshal(result, &ids); err != nil {
		return said, err
	}
	if len(ids) == 0 {
		return said, nil
	}

	said.Path, said.Link = rulePath(ids[0]), "Show rule"
	for _, made := range p.rulesWith(ids[:1]) {
		said.More = fmt.Sprintf("%s: %s of %s in place.", made.Wants(), formatCount(made.LocksOK), formatPlural(made.Locks(), "file", "files"))
	}
	return said, nil
}

// shownRefusals is the maximum number of replicas that the console names when the API has refused to declare some
// replicas bad.
const shownRefusals = 5

// readDeclareSeveralResult returns an error that lists the replicas that were not declared bad, if any.
func readDeclareSeveralResult(p *page, result json.RawMessage) (notice, error) {
	var refused map[string][]string
	if err := json.Unmarshal(result, &refused); err != nil {
		return notice{}, err
	}
	var problems []string
	for _, some := range refused {
		problems = append(problems, some...)
	}
	if len(problems) == 0 {
		return notice{Text: "Declared bad."}, nil
	}
	slices.Sort(problems)
	more := ""
	if n := len(problems) - shownRefusals; n > 0 {
		more = fmt.Sprintf(", and %d more", n)
	}
	named := strings.Join(problems[:min(len(problems), shownRefusals)], ", ") + more
	return notice{}, refuse(http.StatusConflict, "%d replicas were not declared bad, the others were: %s", len(problems), named)
}
