package httpapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/catalogue/rangetime"
)

// headerWarning has a sentence for people. With it, a client needs no parser of times of its own.
const headerWarning = "X-Dapple-Warning"

// warnOfBounds sets headerWarning for the first bound of a range that looks like a time, but is none.
func warnOfBounds(req *edge.Request, conditions []query.Condition) {
	for _, c := range conditions {
		key, operator, _ := strings.Cut(c.Key, ".")
		if key != "name" && slices.Contains([]string{"lt", "lte", "gt", "gte"}, operator) && rangetime.IsUnreadable(c.Value) {
			req.Tell(headerWarning, fmt.Sprintf("%+.64q is compared with the text %+.64q, letter by letter: write a time such as %s",
				key, c.Value, rangetime.Example))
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
