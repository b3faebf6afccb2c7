package console

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/console/form"
)

// confinedPages lists the only pages and forms that a confined account may open. They get all their data from the
// API. Some other pages read the node's metrics, which the API does not guard.
var confinedPages = []string{
	"{$}", "search", "unread", "dids", "dids/{scope}/{name...}", "timelines/{scope}/{name...}", "locations/{scope}/{name...}",
	"rules", "rules/{rule}", "accounts/{account}", "trash", "suggest/dids", "changes", "changes/next",
	"actions/add-did", "actions/add-rule", "actions/restore-trash", "actions/add-api-key", "actions/revoke-api-key",
}

// admitConfined refuses a confined account the pages that are not listed, and reads the scopes that it owns.
func (p *page) admitConfined() error {
	_, pattern, _ := strings.Cut(p.r.Pattern, Root)
	if !slices.Contains(confinedPages, strings.Replace(pattern, "{action}", p.r.PathValue("action"), 1)) {
		return refuse(http.StatusForbidden, "%s is confined to some scopes, and cannot open this page", p.Account)
	}
	scopes, err := getJSON[[]string](p.quiet(), apiPath("accounts", p.Account, "scopes"), nil)
	if err != nil && statusOf(err) != http.StatusNotFound { // the API's response for an account without scopes
		return err
	}
	p.ownScopes, p.Reader = scopes, len(scopes) == 0
	return nil
}

// hiddenPart replaces the page of a collection, or of its rule, if a confined account may not read all its content.
const hiddenPart = "The content is not shown, because a part is in a scope that you may not read. " +
	"An administrator can grant you that scope, or detach that part."

// isHidden reports whether the API has refused a read to a confined account.
func (p *page) isHidden(err error) bool { return p.Confined && statusOf(err) == http.StatusForbidden }

// Writes reports whether pages offer the account the forms that change a scope.
func (p *page) Writes(scope string) bool {
	return !p.Reader && (!p.Confined || slices.Contains(p.ownScopes, scope))
}

// checkGrant refuses a grant that would have no effect now.
func checkGrant(p *page, values url.Values) error {
	found, err := p.api().GetAccount(p.ctx(), values.Get("account"))
	if err != nil {
		return err
	}
	if !account(found).IsConfined() {
		return &form.Problem{Field: "account", Text: fmt.Sprintf("%s reads every scope, and only a new account can be confined.", found.Account)}
	}
	scopes, err := p.api().Scopes(p.ctx())
	if err != nil {
		return err
	}
	if !slices.Contains(scopes, values.Get("scope")) {
		return &form.Problem{Field: "scope", Text: "There is no such scope."}
	}
	return nil
}
