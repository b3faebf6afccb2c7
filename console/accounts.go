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
type account client.Account

// IsConfined reports whether the account reads only its own and granted scopes.
func (a account) IsConfined() bool { return a.Type == client.AccountConfined }

// accountPage holds the data of the page about one account.
type accountPage struct {
	account
	IsAdmin bool
	Usage   []accountSpace
	// Hidden is set if the usage is not known: the user may not see it, or the account is not active.
	Hidden bool
	// Files, Bytes and Unlocked are the sums of Usage.
	Files, Bytes, Unlocked int64
	Scopes, Grants         []string
	Rules                  list[rule]
	// Identities are the credentials that can log in to the account.
	Identities []client.Identity
	// Keys are the API keys of the account. ShowsKeys is set if the user may see them.
	Keys      []apiKey
	ShowsKeys bool
}

// accountSpace holds the usage and the quota of an account at an RSE.
type accountSpace struct {
	RSE string
	// Files counts the replicas that the account's rules lock. Bytes is the size that the quota check counts. It
	// includes Unlocked, the size of the replicas that the account has registered and that no rule locks.
	Files, Bytes, Unlocked int64
	Limit, Free            *client.ByteLimit
}

// formatLimit formats an account's quota. A nil limit is "none".
func formatLimit(limit *client.ByteLimit) string {
	switch {
	case limit == nil:
		return "none"
	case *limit < 0:
		return "unlimited"
	}
	return formatBytes(int64(*limit))
}

// Share returns the used part of the quota, or nil if there is no finite quota.
func (s accountSpace) Share() *share { return shareOf(s.Bytes, s.Limit) }

// usedPercent returns the used percentage of the quota, or 0 if there is no finite quota.
func (s accountSpace) usedPercent() float64 {
	if share := s.Share(); share != nil {
		return share.usedPercent()
	}
	return 0
}

// freeBytes returns the remaining quota, or math.MaxFloat64 if there is no finite quota.
func (s accountSpace) freeBytes() float64 {
	if free, bounded := toFloat(s.Free); bounded {
		return free
	}
	return math.MaxFloat64
}

// accountSpaces returns the usage and the quota of an account at each RSE.
func (p *page) accountSpaces(name string) (spaces []accountSpace, err error) {
	used, err := getAll[struct {
		RSE          string
		Files, Bytes int64
		Unlocked     int64             `json:"bytes_unlocked"`
		Limit        *client.ByteLimit `json:"bytes_limit"`
		Remaining    *client.ByteLimit `json:"bytes_remaining"`
	}](p, apiPath("accounts", name, "usage", "local"), nil)
	for _, u := range used {
		if u.Limit != nil && *u.Limit >= 0 { // a negative number would mean unlimited
			u.Remaining = new(max(*u.Limit-client.ByteLimit(u.Bytes+u.Unlocked), 0))
		}
		spaces = append(spaces, accountSpace{u.RSE, u.Files, u.Bytes + u.Unlocked, u.Unlocked, u.Limit, u.Remaining})
	}
	return spaces, err
}

func showAccount(p *page) error {
	name := p.r.PathValue("account")
	p.Title, p.Section, p.Command = name, "accounts", dappleCommand("account", "show", name)
	p.offerRuleList("--owner", name)
	found, err := p.api().GetAccount(p.ctx(), name)
	if err != nil {
		return err
	}

	page := accountPage{account: account(found)}
	if page.Status != "DELETED" {
		if page.IsAdmin, err = p.quietAPI().IsAdmin(p.ctx(), name); err != nil {
			return err
		}
	}

	page.Usage, err = p.accountSpaces(name)
	// After a 403 or 404, still show the account's page, but without its storage usage. The user may lack
	// permission to see the usage, or the account may be suspended.
	if err != nil && statusOf(err) != http.StatusForbidden && statusOf(err) != http.StatusNotFound {
		return err
	}
	page.Hidden = err != nil
	slices.SortStableFunc(page.Usage, func(a, b accountSpace) int {
		return cmp.Or(cmp.Compare(b.usedPercent(), a.usedPercent()), cmp.Compare(b.Bytes, a.Bytes))
	})
	for _, u := range page.Usage {
		page.Bytes, page.Files, page.Unlocked = page.Bytes+u.Bytes, page.Files+u.Files, page.Unlocked+u.Unlocked
	}
	if page.Scopes, err = getJSON[[]string](p.shown(), apiPath("accounts", name, "scopes"), nil); err != nil && statusOf(err) != http.StatusNotFound {
		return err
	}
	if page.IsConfined() && page.Status == "ACTIVE" {
		if page.Grants, err = p.api().GrantedScopes(p.ctx(), name); err != nil {
			return err
		}
	}
	if p.Admin || name == p.Account && !p.Confined {
		if page.Identities, err = getAll[client.Identity](p, apiPath("accounts", name, "identities"), nil); err != nil && statusOf(err) != http.StatusNotFound {
			return err
		}
	}
	if page.Keys, page.ShowsKeys, err = p.readAPIKeys(name); err != nil {
		return err
	}
	page.Rules, err = getList[rule](p, "/rules", url.Values{"account": {name}})
	p.explainStuck(page.Rules.Items)
	return p.renderUnless(err, "account", page)
}
