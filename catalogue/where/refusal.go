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
			err = checkBounds(argument)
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
	if slices.Contains(timeKeys, c.Plain().Key) {
		if err := CheckZone(strings.Trim(written.Value, `"'`), clock); err != nil {
			return c, err
		}
	}

	if doubt := c.Doubt(); doubt != "" && !oneQuotedText.MatchString(c.Value) {
		return c, c.refusal(doubt)
	}
	return c, nil
}

// checkBounds refuses the bounds in a JSON object of conditions that only look like times.
func checkBounds(object string) error {
	var conditions map[string]any
	_ = json.Unmarshal([]byte(object), &conditions) // JoinForFiles refuses invalid JSON

	for _, key := range slices.Sorted(maps.Keys(conditions)) {
		text, _ := conditions[key].(string)
		c := Condition{Key: key, Operator: "=", Value: text}.Plain()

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
