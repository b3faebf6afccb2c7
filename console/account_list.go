package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
)

// accountList holds the data of the page that lists accounts, sorted by usage or by name.
type accountList struct {
	ByName bool
	// Close counts the accounts that are close to a quota.
	Close int
	// Admins has the names of all admins, also of those on other pages.
	Admins []string
	list[accountUse]
}

// IsAdmin reports whether an account is an admin.
func (l accountList) IsAdmin(name string) bool { return slices.Contains(l.Admins, name) }

// listedAccount is embedded under this name, so that templates reach its field Account.
type listedAccount = client.ListedAccount

// accountUse is an account with the files that its rules lock, and the bytes that count against its quotas.
type accountUse struct {
	listedAccount
	Files, Bytes int64
	// Tightest is the account's fullest quota, or nil if it has none. At is the RSE of that quota.
	Tightest *share
	At       string
}

// addUsage adds the account's usage at one RSE.
func (u *accountUse) addUsage(at client.ReportedUsage) {
	bytes := int64(at.Bytes + at.Unlocked)
	u.Files, u.Bytes = u.Files+int64(at.Files), u.Bytes+bytes

	quota := shareOf(bytes, (*client.ByteLimit)(at.Limit))
	if quota != nil && (u.Tightest == nil || quota.usedPercent() > u.Tightest.usedPercent()) {
		u.Tightest, u.At = quota, at.RSE
	}
}

// rankedAccounts is the maximum number of accounts that the page reads to find those with the highest usage.
const rankedAccounts = 10_000

func showAccounts(p *page) error {
	p.Title, p.Section, p.Command = "Accounts", "accounts", dappleCommand("account", "list")
	used := map[string]accountUse{}
	partial, err := p.withTimeout(searchTime, func() error { return readAccountUse(p, used) })
	if partial {
		clear(used) // the search timed out, and incomplete sums would mislead
	}
	if err != nil {
		return err
	}
	page := accountList{ByName: partial || p.Query("sort") == "name" || p.Query("after") != ""}
	if page.Admins, err = p.api().Admins(p.ctx()); err != nil {
		return err
	}

	var all list[listedAccount]
	if page.ByName {
		all, err = getList[listedAccount](p, "/accounts", nil)
	} else {
		all.Items, all.Next, err = readList[listedAccount](p.shown(), "/accounts", url.Values{"page_size": {strconv.Itoa(rankedAccounts)}})
	}
	page.Next = all.Next
	for _, a := range all.Items {
		use := used[a.Account]
		use.listedAccount = a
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

// readAccountUse reads the usage of all accounts into used.
func readAccountUse(p *page, used map[string]accountUse) error {
	return eachLine(p, "/reports/usage", url.Values{}, func(u client.ReportedUsage) {
		use := used[u.Account]
		use.Account = u.Account
		use.addUsage(u)
		used[u.Account] = use
	})
}
