// Package where parses conditions on metadata, such as temp>=10, for the command line and the console.
package where

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
)

// Condition compares a metadata key with a value.
type Condition struct{ Key, Operator, Value string }

// suffixes maps each operator to the key suffix that selects it in the API.
var suffixes = map[string]string{"=": "", "!=": ".ne", "<": ".lt", "<=": ".lte", ">": ".gt", ">=": ".gte"}

// Filter returns the condition's key with the suffix by which the API's search selects the operator: temp>=10
// gives temp.gte.
func (c Condition) Filter() string { return c.Key + suffixes[c.Operator] }

// String returns the condition as a user writes it, such as temp>=10.
func (c Condition) String() string { return c.Key + c.Operator + c.Value }

// Plain returns the condition with an operator instead of the API's key suffix: a.gt=1 becomes a>1.
func (c Condition) Plain() Condition {
	for operator, suffix := range suffixes {
		if key, found := strings.CutSuffix(c.Key, suffix); found && suffix != "" && c.Operator == "=" {
			return Condition{key, operator, c.Value}
		}
	}
	return c
}

func (c Condition) isOrdering() bool { return c.Operator != "=" && c.Operator != "!=" }

// Doubt returns a warning if the condition probably does not mean what the user intended, and otherwise "".
func (c Condition) Doubt() string {
	switch c = c.Plain(); {
	case c.Operator == "=" && strings.ContainsAny(c.Value[:min(1, len(c.Value))], "=<> "):
		return fmt.Sprintf("%s is compared with the text %q; the operators are = != < <= > and >=", c.Key, c.Value)
	case c.doubtOfValue() != "":
		return c.doubtOfValue()
	case c.doubtOfQuotes() != "":
		return c.doubtOfQuotes()
	case !c.isOrdering(), c.Key == "name":
	case rangetime.IsUnreadable(c.Value):
		return fmt.Sprintf("%s is compared with the text %q, letter by letter; write a date as YYYY-MM-DD, such as %s", c.Key, c.Value, rangetime.Example)
	case number.MatchString(c.Value) && holdsTexts(c.Key):
		return fmt.Sprintf(`%s is compared with the text %q, letter by letter, so that 9 is above 10; `+
			`with dapple ls, --where '{%[3]q: %[2]s}' compares numbers, and '{%[3]q: %[2]q}' texts`, c.Key, c.Value, c.Filter())
	case numberFirst.MatchString(c.Value) && kindOf(c.Value) == "" && !date.MatchString(c.Value) && !month.MatchString(c.Value):
		return fmt.Sprintf("%s is compared with the text %q, letter by letter, so that 9 is above 100; write a number without a unit", c.Key, c.Value)
	}
	return ""
}

// DoubtOfDigits returns a warning if the condition is a range whose bound may be meant as a date, and otherwise "".
// Doubt lacks that warning, because such a bound is right for stored numbers.
func (c Condition) DoubtOfDigits() string {
	c = c.Plain()
	date := rangetime.MeantDate(c.Key, c.Value)
	if date == "" || !c.isOrdering() {
		return ""
	}
	return fmt.Sprintf("%s is compared with %s, which is not read as a date; to compare times, write %s", c.Key, c.Value, date)
}

// holdsTexts reports whether a key is built in, and stores a number as a text.
func holdsTexts(key string) bool {
	field, builtIn := did.FindMetadataField(key)
	return builtIn && field.Kind == did.MetaText
}

// Mismatch returns a warning if the condition can never match the metadata value stored, because the two values
// have different types. Otherwise it returns "".
func (c Condition) Mismatch(stored string) string {
	kind := kindOf(c.Value)
	if kind == "" || c.Operator == "!=" || kind == kindOf(stored) {
		return ""
	}
	warning := fmt.Sprintf("%s skips values such as %q, which are not %s", c, stored, kind)
	if date := rangetime.MeantDate(c.Key, c.Value); date != "" && isTime(stored) {
		warning += ": write the date as " + date
	}
	return warning
}

func isTime(text string) bool {
	_, ok := rangetime.Parse(text)
	return ok
}

// kindOf names the type by which the API compares a value, or returns "" if it compares the value as text.
func kindOf(value string) string {
	switch {
	case number.MatchString(value):
		return "numbers"
	case isTime(value):
		return "dates in the form YYYY-MM-DD"
	}
	return ""
}

var (
	number      = regexp.MustCompile(`^[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?$`)
	numberFirst = regexp.MustCompile(`^[-+]?\.?[0-9]`)
	date        = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}-[0-9]{2}`)
	// month matches YYYY-MM, which sorts correctly among dates even as text.
	month = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}$`)
	// comparisons are the patterns that split a condition into key, spaces, operator and value. The first splits at
	// the first equals sign. The second, for a condition without one, splits at < or >.
	comparisons = []*regexp.Regexp{regexp.MustCompile(`(?s)^([^=]*?)( *)([!<>]?=)(.*)$`), regexp.MustCompile(`(?s)^(.*?)( *)([<>])(.*)$`)}
	// commaNumber matches a number with a comma. The API would compare it as text, so that 9 is above 10,5.
	commaNumber = regexp.MustCompile(`^[-+]?[0-9.]+,[0-9.,]+$`)
)

// Parse reads one condition. Spaces after = belong to the value, unless there are spaces before it too.
func Parse(text string) (Condition, error) {
	c, err := parseAsWritten(text)
	return c.withAPIValue(), err
}

// parseAsWritten is like Parse, but converts no size or time.
func parseAsWritten(text string) (Condition, error) {
	for _, comparison := range comparisons {
		parts := comparison.FindStringSubmatch(text)
		if parts == nil {
			continue
		}
		c := Condition{Key: parts[1], Operator: parts[3], Value: parts[4]}
		if c.Key == "" {
			break
		}
		if parts[2] != "" || c.Operator != "=" {
			c.Value = strings.TrimLeft(c.Value, " ")
		}
		return c, c.checkComparison()
	}
	return Condition{}, fmt.Errorf("%q is not KEY=VALUE, or a comparison such as temp>=10", text)
}

// checkComparison returns an error for a condition with <, <=, > or >= that would find the wrong DIDs: its value
// is empty, begins with another operator, or is a number with a comma.
func (c Condition) checkComparison() error {
	switch {
	case !c.isOrdering():
	case c.Value == "":
		return fmt.Errorf("%q has no value to compare with", c)
	case strings.ContainsAny(c.Value[:1], "=<>"):
		return fmt.Errorf("%q has an unknown operator: use = != < <= > or >=", c)
	case commaNumber.MatchString(c.Value):
		return fmt.Errorf("%q has a comma in its number: write decimals with a point, and no separators of thousands", c)
	}
	return nil
}

var (
	// term matches the key and operator of a condition in a line. It does not match a name pattern, a DID or a URL.
	term   = regexp.MustCompile(`^\s*([^\s=<>!:/*"]+)\s*([!<>]?=|[<>])\s*`)
	quoted = regexp.MustCompile(`^(?:"([^"]*)"|'([^']*)'|“([^”]*)”)(?:\s+|$)`)
	// nextTerm matches the start of another condition.
	nextTerm = regexp.MustCompile(`\s+(?:(?i:and)\s+)?([^\s=<>!:/*"]+\s*(?:[!<>]?=|[<>]))`)
)

// ParseLine reads conditions that are separated by spaces, as in: organism=house mouse temp>=10. A value ends
// where the next condition begins, unless it is in quotation marks. ParseLine returns no conditions and no
// error if the line does not begin with one.
func ParseLine(line string) (all []Condition, err error) {
	for rest := strings.TrimSpace(line); rest != ""; {
		parts := term.FindStringSubmatch(rest)
		if parts == nil && all == nil {
			return nil, nil
		}
		if parts == nil {
			return nil, fmt.Errorf("%q is not KEY=VALUE, or a comparison such as temp>=10", rest)
		}
		c := Condition{Key: parts[1], Operator: parts[2]}
		written := rest[len(parts[0]):]
		c.Value, rest = cutValue(written)
		if quoted.MatchString(written) && c.convertsNumber() {
			c.Value = `"` + c.Value + `"`
		}
		if err := c.checkComparison(); err != nil {
			return nil, err
		}
		all = append(all, c.withAPIValue())
	}
	return all, nil
}

// convertsNumber reports whether the API would also find other spellings of the value, such as 1.10 for 1.1, unless
// it is in quotation marks.
func (c Condition) convertsNumber() bool {
	c = c.Plain()
	return number.MatchString(c.Value) && !c.isOrdering() && c.Key != "bytes" && !slices.Contains(nameKeys, c.Key)
}

func cutValue(text string) (value, rest string) {
	if parts := quoted.FindStringSubmatch(text); parts != nil {
		return parts[1] + parts[2] + parts[3], text[len(parts[0]):]
	}
	if at := nextTerm.FindStringSubmatchIndex(text); at != nil {
		return text[:at[0]], text[at[2]:]
	}
	return text, ""
}
