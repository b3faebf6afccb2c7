package httpapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// headerWarning has a sentence for people. With it, a client needs no parser of times of its own.
const headerWarning = "X-Dapple-Warning"

// warnOfBounds sets headerWarning for the first bound of a range that looks like a time, but is none.
func warnOfBounds(req *edge.Request, conditions []query.Condition) {
	for _, c := range conditions {
		key, operator, _ := strings.Cut(c.Key, ".")
		if key == "name" || !slices.Contains([]string{"lt", "lte", "gt", "gte"}, operator) {
			continue
		}
		if rangetime.IsUnreadable(c.Value) {
			req.Tell(headerWarning, fmt.Sprintf("%+.64q is compared with the text %+.64q, letter by letter: write a time such as %s",
				key, c.Value, rangetime.Example))
			return
		}
		if date := rangetime.MeantDate(key, c.Value); date != "" {
			req.Tell(headerWarning, fmt.Sprintf("%+.64q is compared with %s, which is not read as a date: to compare times, write %s", key, c.Value, date))
			return
		}
	}
}

// textConditions returns the conditions of a valid parameter where whose operands are texts.
func textConditions(where string) (conditions []query.Condition) {
	var texts map[string]string
	_ = json.Unmarshal([]byte(where), &texts) // it leaves other operands empty
	for _, key := range slices.Sorted(maps.Keys(texts)) {
		conditions = append(conditions, query.Condition{Key: key, Value: texts[key]})
	}
	return conditions
}

// typedDigits matches a value of eight digits that the parameter filters gives as a number, without quotation marks.
var typedDigits = regexp.MustCompile(`:\s*(\d{8})\s*[,}]`)

// withoutTypedDigits removes the conditions whose eight digits are clearly a number. Parsed conditions have no types.
func withoutTypedDigits(conditions []query.Condition, filters string) []query.Condition {
	numbers := map[string]bool{}
	for _, match := range typedDigits.FindAllStringSubmatch(filters, -1) {
		numbers[match[1]] = true
	}
	return slices.DeleteFunc(conditions, func(c query.Condition) bool { return numbers[c.Value] })
}
