package console

import (
	"cmp"
	"math"
	"net/http"
	"net/url"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// account is an owner of rules and scopes.
type account struct {
	Account   string
	Type      string `json:"account_type"`
	Kind      string `json:"type"` // the type in lists
	Email     string
	Status    string
	CreatedAt string `json:"created_at"`
}

// accountPage is one account.
type accountPage struct {
	account
	Usage []accountSpace
	// Hidden is set if the usage is not known: the user may not see it, or the account is not active.
	Hidden       bool
	Files, Bytes int64
	Scopes       []string
	Rules        list[rule]
	// Identities are those who can log in to it.
	Identities []client.Identity
}

// accountSpace holds the usage and the quota of an account at an RSE.
type accountSpace struct {
	RSE         string
	Files       int64
	Bytes       int64
	Limit, Free *client.ByteLimit
}

// formatLimit writes a limit of an account, nil for none.
func formatLimit(limit *client.ByteLimit) string {
	switch {
	case limit == nil:
		return "none"
	case *limit < 0:
		return "unlimited"
	}
	return formatBytes(int64(*limit))
}

// Share returns how much of the limit is used, nil without one.
func (s accountSpace) Share() *share { return shareOf(s.Bytes, s.Limit) }

// used returns how much of the limit is used in percent, 0 without one.
func (s accountSpace) used() float64 {
	if share := s.Share(); share != nil {
		return share.percent()
	}
	return 0
}

// room returns how many bytes are left, without a bound a number that no quota has.
func (s accountSpace) room() float64 {
	if free, bounded := number(s.Free); bounded {
		return free
	}
	return math.MaxFloat64
}

// accountSpaces returns what an account holds and may hold at each RSE.
func (p *page) accountSpaces(name string) (spaces []accountSpace, err error) {
	used, err := getAll[struct {
		RSE          string
		Files, Bytes int64
		Limit        *client.ByteLimit `json:"bytes_limit"`
		Remaining    *client.ByteLimit `json:"bytes_remaining"`
	}](p, apiPath("accounts", name, "usage", "local"), nil)
	for _, u := range used {
		spaces = append(spaces, accountSpace{u.RSE, u.Files, u.Bytes, u.Limit, u.Remaining})
	}
	return spaces, err
}

func showAccount(p *page) (err error) {
	name := p.r.PathValue("account")
	p.Title, p.Section, p.Command = name, "accounts", command("account", "show", name)
	p.Also = []string{command("rule", "list", "--owner", name)}
	var page accountPage
	if page.account, err = get[account](p, apiPath("accounts", name)); err != nil {
		return err
	}
	page.Usage, err = p.accountSpaces(name)
	if err != nil && statusOf(err) != http.StatusForbidden && statusOf(err) != http.StatusNotFound { // it may be suspended
		return err
	}
	page.Hidden = err != nil
	slices.SortStableFunc(page.Usage, func(a, b accountSpace) int {
		return cmp.Or(cmp.Compare(b.used(), a.used()), cmp.Compare(b.Bytes, a.Bytes))
	})
	for _, u := range page.Usage {
		page.Bytes, page.Files = page.Bytes+u.Bytes, page.Files+u.Files
	}
	if page.Scopes, err = get[[]string](p, apiPath("accounts", name, "scopes")); err != nil && statusOf(err) != http.StatusNotFound {
		return err
	}
	if p.Admin || name == p.Account {
		if page.Identities, err = getAll[client.Identity](p, apiPath("accounts", name, "identities"), nil); err != nil && statusOf(err) != http.StatusNotFound {
			return err
		}
	}
	page.Rules, err = getList[rule](p, "/rules", url.Values{"account": {name}})
	p.explainStuck(page.Rules.Items)
	return p.renderUnless(err, "account", page)
}
