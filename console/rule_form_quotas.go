package console

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/console/form"
)

// ruleOffer helps to choose the RSEs of a new rule. It has the DID's size, the RSEs where rules already
// keep it, and the account's remaining quotas.
type ruleOffer struct {
	didLine
	// Account is the account that the new rule is charged to. Rooms are its quotas by RSE, those with the most free space first.
	Account string
	Rooms   []accountSpace
}

// shownRooms is the maximum number of RSE quotas that the form for a new rule lists.
const shownRooms = 8

// readRuleOffer reads the size, locations and quotas that the form for a new rule shows. It returns nil if the DID
// does not exist.
func (p *page) readRuleOffer(did, account string) *ruleOffer {
	// p.Calls lists the API requests that the page shows to the user. Restore it afterwards, so that the page shows
	// only the request that the form sends, and not the reads below.
	defer func(noted []call) { p.Calls = noted }(p.Calls)
	name, whole := form.DID(did)
	if !whole {
		return nil
	}
	line, err := getJSON[didLine](p.quiet(), apiPath("dids", name["scope"], name["name"]), nil)
	if err != nil {
		return nil
	}
	offer := &ruleOffer{didLine: line, Account: cmp.Or(account, p.Account)}
	lines := []didLine{line}
	if p.addTotals(lines); p.addPlaces(lines) == nil {
		offer.didLine = lines[0]
	}
	offer.Rooms, _ = p.accountSpaces(offer.Account) // the form also works without the quotas
	offer.Rooms = slices.DeleteFunc(offer.Rooms, func(s accountSpace) bool { return s.Limit == nil })
	slices.SortStableFunc(offer.Rooms, func(a, b accountSpace) int { return cmp.Compare(b.freeBytes(), a.freeBytes()) })
	offer.Rooms = offer.Rooms[:min(len(offer.Rooms), shownRooms)]
	return offer
}
