package edge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
)

// headerWarning has a sentence for people. With it, a client needs no parser of times of its own.
const headerWarning = "X-Dapple-Warning"

// WarnOfBounds sets headerWarning for the first bound of a range that looks like a time, but is none.
func (req *Request) WarnOfBounds(conditions []query.Condition) {
	for _, c := range conditions {
		key, operator, _ := strings.Cut(c.Key, ".")
		if key == "name" || !slices.Contains([]string{"lt", "lte", "gt", "gte"}, operator) {
			continue
		}
		if rangetime.IsUnreadable(c.Value) {
			req.SetResponseHeader(headerWarning, fmt.Sprintf("%+.64q is compared with the text %+.64q, letter by letter: write a time such as %s",
				key, c.Value, rangetime.Example))
			return
		}
		if date := rangetime.MeantDate(key, c.Value); date != "" {
			req.SetResponseHeader(headerWarning, fmt.Sprintf("%+.64q is compared with %s, which is not read as a date: to compare times, write %s", key, c.Value, date))
			return
		}
	}
}
