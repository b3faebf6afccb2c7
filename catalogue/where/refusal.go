package where

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/units"
)

// ForSearch reads an argument of did list --where, for a user in the time zone clock. It refuses a doubtful condition.
func ForSearch(argument string, clock *time.Location) (Condition, error) {
	c, err := parseWithoutDoubt(argument, clock)
	if err != nil {
		return c, err
	}

	if doubt := c.Plain().doubtOfQuotes(); doubt != "" {
		return c, errors.New(doubt)
	}
	return c, nil
}

// ForFiles joins arguments of ls --where into one JSON object for GET /files, for a user in the time zone clock. It
// refuses a doubtful condition.
func ForFiles(arguments []string, clock *time.Location) (json.RawMessage, error) {
	for _, argument := range arguments {
		var err error
		if IsObject(argument) {
			err = checkObject(argument, clock)
		} else {
			_, err = parseWithoutDoubt(argument, clock)
		}
		if err != nil {
			return nil, err
		}
	}

	return JoinForFiles(arguments)
}

// timeOfDay matches a text that has more than a date.
var timeOfDay = regexp.MustCompile(`[0-9][:T ][0-9]{2}(?:[^0-9]|$)|[0-9]T[0-9]`)

// CheckZone refuses a time of day without a zone, unless the user's time zone, clock, is UTC at that time. It accepts
// any other text, including a date alone, which is in UTC.
func CheckZone(text string, clock *time.Location) error {
	_, err := units.ParseTime(text)
	isTimeOfDay := err == nil && timeOfDay.MatchString(text)
	if !isTimeOfDay {
		return nil
	}

	_, err = units.ParseTimeAt(text, clock)
	return err
}

// CheckZoneOf is CheckZone for the value of a metadata key. Only the built-in keys for times are checked, because the
// others store any text as it is.
func CheckZoneOf(key, text string, clock *time.Location) error {
	if !slices.Contains(timeKeys, key) {
		return nil
	}
	return CheckZone(text, clock)
}

// oneQuotedText matches a value that the user has marked as text, but not "x" b="y".
var oneQuotedText = regexp.MustCompile(`^("[^"]*"|'[^']*')$`)

// parseWithoutDoubt is like Parse, but refuses a condition that probably selects other DIDs than the user means.
// Quotation marks around the value say that the user means that very text.
func parseWithoutDoubt(argument string, clock *time.Location) (Condition, error) {
	written, err := parseAsWritten(argument)
	if err != nil {
		return written, err
	}

	c := written.withAPIValue()
	if err := CheckZoneOf(c.Plain().Key, strings.Trim(written.Value, `"'`), clock); err != nil {
		return c, err
	}

	if doubt := c.Doubt(); doubt != "" && !oneQuotedText.MatchString(c.Value) {
		return c, c.refusal(doubt)
	}
	return c, nil
}

// keyWithOperator splits a key such as bytes>=, which the API would take for the name of a custom key.
var keyWithOperator = regexp.MustCompile(`^(.+?) *([<>]|[<>!=]?=) *$`)

// checkObject refuses the doubtful members of a JSON object of conditions: keys that end in an operator, times without
// a zone, and bounds that only look like times.
func checkObject(object string, clock *time.Location) error {
	var conditions map[string]any
	_ = json.Unmarshal([]byte(object), &conditions) // JoinForFiles refuses invalid JSON

	for _, key := range slices.Sorted(maps.Keys(conditions)) {
		if parts := keyWithOperator.FindStringSubmatch(key); parts != nil {
			return fmt.Errorf("the key %q ends in an operator: write %q, or %q with a list if you mean that very key",
				key, parts[1]+suffixes[parts[2]], key+".in")
		}

		text, _ := conditions[key].(string)
		c := Condition{Key: key, Operator: "=", Value: text}.Plain()
		if err := CheckZoneOf(c.Key, text, clock); err != nil {
			return err
		}

		doubt := c.DoubtOfDigits()
		if c.isOrdering() && rangetime.IsUnreadable(text) {
			doubt = cmp.Or(doubt, c.Doubt())
		}
		if doubt != "" {
			return c.refusal(doubt)
		}
	}
	return nil
}

// refusal returns the error for a doubt. If the key can hold any text, the error says how to search for that text.
func (c Condition) refusal(doubt string) error {
	key := c.Plain().Key
	holdsNoText := key == "bytes" || slices.Contains(timeKeys, key)
	if holdsNoText || strings.ContainsAny(c.Value, `"*`) {
		return errors.New(doubt)
	}

	c.Value = `"` + c.Value + `"`
	return fmt.Errorf("%s; if you mean that text, write %s", doubt, shell.Quote(c.String()))
}
