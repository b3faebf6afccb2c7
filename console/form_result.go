package console

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/console/form"
)

// results read the API's answers to those actions where a success says too little. They return what became of the
// action, or why nothing was done.
var results = map[string]func(*page, *answer) (notice, error){
	"declare-bad": declaredBad, "declare-several-bad": severalDeclaredBad, "add-rule": ruleMade,
}

// guards refuse requests that the API would accept, but that do more than their page says.
var guards = map[string]func(*page, url.Values) error{"delete-protocol": keepOtherAddresses, "delete-identity": keepWayToRoot}

// keepOtherAddresses refuses to remove an address without a host if others have its scheme. The API would remove them all.
func keepOtherAddresses(p *page, values url.Values) error {
	at, err := url.Parse(values.Get("address"))
	if err != nil || at.Hostname() != "" {
		return err
	}
	settings, err := get[rseSettings](p, apiPath("rses", values.Get("rse")))
	if slices.ContainsFunc(settings.Protocols, func(a rseAddress) bool { return a.Scheme == at.Scheme && a.Origin() != at.Scheme+"://"+at.Host }) {
		return form.Wrong("address", "An address without a host can be removed only after the other %s addresses.", at.Scheme)
	}
	return err
}

// keepWayToRoot refuses to remove the last identity of root.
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

// declaredBad reads which replicas were not declared.
func declaredBad(p *page, got *answer) (notice, error) {
	refused, err := decodeLines[string](got)
	if err == nil && len(refused) > 0 {
		err = &apiError{Status: http.StatusConflict, Message: "nothing was declared: " + strings.Join(refused, ", ")}
	}
	return notice{Text: "Declared bad.", More: p.r.Form.Get("did") + " at " + p.r.Form.Get("rse")}, err
}

// ruleMade says what the new rule does.
func ruleMade(p *page, got *answer) (notice, error) {
	said := notice{Text: "Rule created."}
	ids, err := decodeLines[string](got)
	if err != nil || len(ids) == 0 {
		return said, err
	}
	said.Path, said.Link = rulePath(ids[0]), "Show rule"
	if got, err := p.send(call{Method: http.MethodGet, Path: apiPath("rules", ids[0])}, nil); err == nil {
		var made rule
		if decode(got, &made) == nil {
			said.More = fmt.Sprintf("%s: %s of %s in place.", made.Wants(), formatCount(made.OK), plural(made.Locks(), "file", "files"))
		}
	}
	return said, nil
}

// shownRefusals is the maximum number of replicas that a notice lists as not declared bad.
const shownRefusals = 5

// severalDeclaredBad says which of the replicas were not declared bad.
func severalDeclaredBad(p *page, got *answer) (notice, error) {
	var refused map[string][]string
	if err := decode(got, &refused); err != nil {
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
