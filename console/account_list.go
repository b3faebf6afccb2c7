package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
)

// accountList is the accounts, those first that hold most, or by name.
type accountList struct {
	ByName bool
	// Close counts the accounts that are close to a quota.
	Close int
	list[accountUse]
}

// accountUse is an account with what its rules hold.
type accountUse struct {
	account
	Files, Bytes int64
	// Tightest is the quota of which most is used, nil without one, and At its RSE.
	Tightest *share
	At       string
}

// add adds what the account holds at an RSE.
func (u *accountUse) add(rse string, files, bytes int64, limit *client.ByteLimit) {
	u.Files, u.Bytes = u.Files+files, u.Bytes+bytes
	if quota := shareOf(bytes, limit); quota != nil && (u.Tightest == nil || quota.percent() > u.Tightest.percent()) {
		u.Tightest, u.At = quota, rse
	}
}

// rankedAccounts is the number of accounts that the page reads to find those with the highest usage.
const rankedAccounts = 10_000

func showAccounts(p *page) error {
	p.Title, p.Section, p.Command = "Accounts", "accounts", command("account", "list")
	used := map[string]accountUse{}
	partial, err := p.within(searchTime, func() error { return readAccountUse(p, used) })
	if partial {
		clear(used) // parts of sums would mislead
	}
	if err != nil {
		return err
	}
	page := accountList{ByName: partial || p.Query("sort") == "name" || p.Query("after") != ""}
	var all list[account]
	if page.ByName {
		all, err = getList[account](p, "/accounts", nil)
	} else {
		all.Items, all.Next, err = readList[account](p, "/accounts", url.Values{"page_size": {strconv.Itoa(rankedAccounts)}})
	}
	page.Next = all.Next
	for _, a := range all.Items {
		use := used[a.Account]
		use.account = a
		page.Items = append(page.Items, use)
		delete(used, a.Account)
	}
	if !page.ByName {
		page.Items = slices.AppendSeq(page.Items, maps.Values(used))
		slices.SortFunc(page.Items, func(a, b accountUse) int {
			return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Account, b.Account))
		})
		if len(page.Items) > listSize {
			page.Items, page.Next = page.Items[:listSize], "?sort=name"
		}
	}
	for _, a := range page.Items {
		if a.Tightest != nil && a.Tightest.Tone() != toneNormal {
			page.Close++
		}
	}
	return p.renderUnless(err, "accounts", page)
}

// readAccountUse reads what the rules of all accounts hold.
func readAccountUse(p *page, used map[string]accountUse) error {
	type line struct {
		Account, RSE string
		Files, Bytes int64
		Limit        *client.ByteLimit `json:"bytes_limit"`
	}
	return eachLine(p, "/reports/usage", url.Values{}, func(u line) {
		use := used[u.Account]
		use.Account = u.Account
		use.add(u.RSE, u.Files, u.Bytes, u.Limit)
		used[u.Account] = use
	})
}
