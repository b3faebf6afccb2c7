package where

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/internal/units"
)

// timeKeys are the built-in keys whose values are times.
var timeKeys = []string{"accessed_at", "closed_at", "created_after", "created_at", "created_before", "deleted_at", "eol_at", "expired_at", "updated_at"}

// nameKeys are the keys for which the API takes quotation marks as part of the value.
var nameKeys = []string{"account", "name", "scope"}

var (
	// plainTime matches the times that the API accepts without conversion.
	plainTime    = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}-[0-9]{2}([ T][0-9]{2}:[0-9]{2}:[0-9]{2})?$`)
	decimalComma = regexp.MustCompile(`^[-+]?[0-9]+,[0-9]+$`)
	inQuotes     = regexp.MustCompile(`^(".*"|'.*')$`)
	// secondCondition matches the value of a search condition if it seems to contain another condition, as the
	// value "1,b=2" in a=1,b=2 does.
	secondCondition = regexp.MustCompile(`[ ,;]\pL[\pL0-9_.]* ?(!?=|[<>])`)
)

// Value converts a size, duration or time of a built-in key to the API's form, such as 1000 for 1kB. It returns
// other values unchanged, including those that it cannot parse: the API decides about them.
func Value(key, text string) string {
	if value, err := convertValue(key, text); err == nil {
		return value
	}
	return text
}

func convertValue(key, text string) (string, error) {
	switch {
	case text == "None" || text == "*":
	case key == "bytes":
		size, err := units.ParseSize(text)
		if number.MatchString(text) {
			return text, err
		}
		return strconv.FormatUint(size, 10), err
	case slices.Contains(timeKeys, key) && !plainTime.MatchString(text):
		at, err := units.ParseTime(text)
		return at.Format(time.RFC3339Nano), err
	}
	return text, nil
}

// withAPIValue returns the condition with a size, duration or time converted to the form that the API accepts,
// such as 1000 for 1kB.
func (c Condition) withAPIValue() Condition {
	c.Value = Value(c.Plain().Key, c.Value)
	return c
}

// doubtOfValue returns a warning if the value of a search condition is likely to be mistyped, and otherwise "". The
// condition must have its comparison as an operator (a>1), not as a key suffix (a.gt=1).
func (c Condition) doubtOfValue() string {
	switch _, err := convertValue(c.Key, c.Value); {
	case secondCondition.MatchString(c.Value):
		return fmt.Sprintf("%s is compared with the text %q; if that has another condition, give each condition separately", c.Key, c.Value)
	case err != nil:
		return err.Error()
	case decimalComma.MatchString(c.Value):
		return fmt.Sprintf("%s is compared with the text %q; write decimals with a point", c.Key, c.Value)
	case !c.isOrdering() && slices.Contains(timeKeys, c.Key) && strings.HasSuffix(c.Key, "_at") && len(c.Value) == len(time.DateOnly):
		return fmt.Sprintf("%s is compared with midnight UTC of %s; to search a whole day, use >= and <, "+
			"and for that moment, add T00:00:00Z", c.Key, c.Value)
	}
	return ""
}

// doubtOfQuotes returns a warning if the search for DIDs would take the quotation marks around a value otherwise than
// the user probably means, and otherwise "". The condition must have its comparison as an operator.
func (c Condition) doubtOfQuotes() string {
	switch {
	case !inQuotes.MatchString(c.Value):
	case slices.Contains(nameKeys, c.Key):
		return fmt.Sprintf("%s is compared with the text %s, including its quotation marks", c.Key, c.Value)
	case c.isOrdering() && isTime(strings.Trim(c.Value, `"'`)):
		return fmt.Sprintf("%s is compared with the text %s, letter by letter; to compare times, omit the quotation marks", c.Key, c.Value)
	}
	return ""
}
