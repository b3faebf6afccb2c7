package query

import (
	"cmp"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/internal/catalogue/rangetime"
)

// timeRange returns the test of stored texts for an ordering operator, or nil if the bound is not a time.
func timeRange(op operator, bound string) func(stored string) bool {
	limit, isTime := rangetime.Parse(bound)
	if !isTime {
		return nil
	}
	order := condition{operator: op}
	// Release 0.8.0 compared a bound such as "2026-03-01 12:00" as text. That is right for values that begin in the
	// same form, but are no times, such as "2026-03-01 18:00 CET". So these still compare as text.
	_, wasTime := did.ParseSearchTime(bound)
	alsoText := !wasTime && rangetime.BeginsLike(bound, "2006")
	return func(stored string) bool {
		if micros, ok := rangetime.Parse(stored); ok {
			return order.acceptsOrder(cmp.Compare(micros, limit))
		}
		return alsoText && rangetime.BeginsLike(stored, bound) && order.acceptsOrder(strings.Compare(stored, bound))
	}
}
