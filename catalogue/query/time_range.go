package query

import (
	"cmp"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
)

// timeRange returns the test of stored texts for an ordering operator, or nil if the bound is not a time.
func timeRange(op operator, bound string) func(stored string) bool {
	limit, isTime := rangetime.Parse(bound)
	if !isTime {
		return nil
	}
	order := condition{operator: op}
	// Release 0.8.0 compared a bound such as "2026-03-01 12:00" as text. That is right for values that begin in the
	// same form, but are no times, such as "2026-03-01 18:00 CET". So these still match.
	_, wasTime := did.ParseSearchTime(bound)
	alsoText := !wasTime && rangetime.BeginsLike(bound, "2006")
	return func(stored string) bool {
		if micros, ok := rangetime.Parse(stored); ok {
			return order.acceptsOrder(cmp.Compare(micros, limit))
		}
		if !alsoText {
			return false
		}
		sign, ok := compareStamp(stored, bound, limit)
		return ok && order.acceptsOrder(sign)
	}
}

// compareStamp compares a text that is no time with a bound, whose time is limit. It returns false unless the text
// begins with a date in the bound's form.
func compareStamp(stored, bound string, limit int64) (sign int, ok bool) {
	if rangetime.BeginsLike(stored, bound) {
		return strings.Compare(stored, bound), true
	}
	date, at := rangetime.CutStamp(stored)
	if date == "" || !rangetime.BeginsLike(bound, date) {
		return 0, false
	}
	// As texts, 2026-03-05T08-30 would be above 2026-03-05 12:00, because T is above a space.
	if micros, ok := rangetime.Parse(at); ok {
		return cmp.Compare(micros, limit), true
	}
	return strings.Compare(stored, bound), true
}
