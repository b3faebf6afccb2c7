package console

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/console/form"
)

// ruleOffer helps to choose where a new rule copies something: how much that is, where rules keep it, and where its account
// has room.
type ruleOffer struct {
	didLine
	// Account pays for the copies, and Rooms are its quotas, those first with most space left.
	Account string
	Rooms   []accountSpace
}

// shownRooms is the maximum number of RSEs that the offer lists.
const shownRooms = 8

// ruleOffer returns the offer for a DID, nil if there is none of that name.
func (p *page) ruleOffer(did, account string) *ruleOffer {
	defer func(noted []call) { p.Calls = noted }(p.Calls) // the page shows what its form sends
	name, whole := form.DID(did)
	if !whole {
		return nil
	}
	got, err := p.send(call{Method: http.MethodGet, Path: apiPath("dids", name["scope"], name["name"])}, nil)
	if err != nil {
		return nil
	}
	offer := &ruleOffer{Account: cmp.Or(account, p.Account)}
	if decode(got, &offer.didLine) != nil {
		return nil
	}
	lines := []didLine{offer.didLine}
	if p.addTotals(lines); p.addPlaces(lines) == nil {
		offer.didLine = lines[0]
	}
	offer.Rooms, _ = p.accountSpaces(offer.Account) // the form works without them
	offer.Rooms = slices.DeleteFunc(offer.Rooms, func(s accountSpace) bool { return s.Limit == nil })
	slices.SortStableFunc(offer.Rooms, func(a, b accountSpace) int { return cmp.Compare(b.room(), a.room()) })
	offer.Rooms = offer.Rooms[:min(len(offer.Rooms), shownRooms)]
	return offer
}
