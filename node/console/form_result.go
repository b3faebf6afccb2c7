package console

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node/console/form"
)

// resultReaders check the response body for the actions that can fail even though the API responds with success, or
// that report details. Each returns a notice, or an error if the change was not made.
var resultReaders = map[string]func(*page, *apiResponse) (notice, error){
	"declare-bad": readDeclareBadResult, "declare-several-bad": readDeclareSeveralResult, "add-rule": readAddRuleResult,
}

// actionGuards maps the name of a console form to a check that refuses a submission which the API would accept, but
// which would do more or less than the form says, such as deleting other protocols too.
var actionGuards = map[string]func(*page, url.Values) error{
	"grant-scope":     checkGrant,
	"delete-protocol": keepOtherAddresses, "delete-identity": keepWayToRoot, "add-rse": checkKeepingLevel,
}

// readFeatureLevel returns the cluster's feature level.
func (p *page) readFeatureLevel() (int, error) {
	cluster, err := getJSON[struct {
		Level int `json:"feature_level"`
	}](p, "/cluster/feature-level")
	return cluster.Level, err
}

// checkKeepingLevel refuses an RSE that is to keep last copies during an upgrade, when it would be added without that.
func checkKeepingLevel(p *page, values url.Values) error {
	if !form.KeepsLastCopies(values) {
		return nil
	}
	level, err := p.readFeatureLevel()
	if err == nil && level < rseattr.KeepingLevel {
		return form.Wrong("keep", "This needs feature level %d, and the cluster has %d. Finish its upgrade, or turn this off.", rseattr.KeepingLevel, level)
	}
	return err
}

// keepOtherAddresses refuses to delete an RSE's protocol that has no host name while other protocols have the same
// scheme. The API would delete all protocols with that scheme.
func keepOtherAddresses(p *page, values url.Values) error {
	at, err := url.Parse(values.Get("address"))
	if err != nil || at.Hostname() != "" {
		return err
	}
	settings, err := getJSON[rseSettings](p, apiPath("rses", values.Get("rse")))
	if slices.ContainsFunc(settings.Protocols, func(a rseAddress) bool { return a.Scheme == at.Scheme && a.Origin() != at.Scheme+"://"+at.Host }) {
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
func readDeclareBadResult(p *page, got *apiResponse) (notice, error) {
	refused, err := decodeLines[string](got)
	if err == nil && len(refused) > 0 {
		err = &apiError{Status: http.StatusConflict, Message: "nothing was declared: " + strings.Join(refused, ", ")}
	}
	return notice{Text: "Declared bad.", More: p.r.Form.Get("did") + " at " + p.r.Form.Get("rse")}, err
}

// readAddRuleResult reads the API's response to the form that adds a rule. It returns the message for the user,
// which says how many of the rule's files are already in place.
func readAddRuleResult(p *page, got *apiResponse) (notice, error) {
	said := notice{Text: "Rule created."}
	ids, err := decodeLines[string](got)
	if err != nil || len(ids) == 0 {
		return said, err
	}
	said.Path, said.Link = rulePath(ids[0]), "Show rule"
	if got, err := p.callAPI(call{Method: http.MethodGet, Path: apiPath("rules", ids[0])}, nil); err == nil {
		var made rule
		if decodeResponse(got, &made) == nil {
			said.More = fmt.Sprintf("%s: %s of %s in place.", made.Wants(), formatCount(made.OK), formatPlural(made.Locks(), "file", "files"))
		}
	}
	return said, nil
}

// shownRefusals is the maximum number of replicas that the console names when the API has refused to declare some
// replicas bad.
const shownRefusals = 5

// readDeclareSeveralResult returns an error that lists the replicas that were not declared bad, if any.
func readDeclareSeveralResult(p *page, got *apiResponse) (notice, error) {
	var refused map[string][]string
	if err := decodeResponse(got, &refused); err != nil {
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
	return notice{}, &apiError{Status: http.StatusConflict, Message: fmt.Sprintf("%d replicas were not declared bad, the others were: %s", len(problems), named)}
}
