// Package rangetime decides which texts a range condition compares as times. Both searches and all warnings about
// times use it. Equality uses only did.ParseSearchTime, because the stored metadata index depends on that.
package rangetime

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/internal/units"
)

// Example is a spelling to suggest for a text that Parse does not read.
const Example = "2026-01-31 or 2026-01-31T06:00:00+01:00"

const month = `(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(?:r?uary|ch|il|e|y|ust|t|t?ember|ober)?`

// namedMonth matches a date up to the first digit after the name of its month.
const namedMonth = `(?:[a-z]{3,9},? )?(?:\d\d?[- ])?` + month + `[- ]+\d`

var (
	// clearOrder matches the beginning of a date whose form shows which part is the month. It excludes 25/03/2026,
	// whose column also has 04/03/2026, and texts that may be numbers or versions, such as 20260301 and 2026.3.1.
	clearOrder = regexp.MustCompile(`^(?i)(?:\d{4}[-/]\d|\d{8}T|` + namedMonth + `)`)
	// timeLike matches texts that are meant as times, but not labels such as 2026-03-01_run2.
	timeLike = regexp.MustCompile(`^(?i)(?:` + strings.Join([]string{
		`(?:19|20)\d\d[-/:]\d\d?[-/:]\d\d?(?:[TZ]?$|[T, ]+\d|[-+_]\d\d[-:.]\d\d)`,
		// 20260301 18:00
		`(?:19|20)\d{6}(?:T\d| \d\d?:|[-_ ]\d{6}$)`,
		// March 1st, 2026
		namedMonth + `(?:.*\d:\d\d|\w*,? \d{4}$)`,
		// 2026-Mar-01, 01MAR2026 and Mar-26
		`(?:\d{1,4}(?:st|nd|rd|th)?[-/. ]*)?` + month + `[-/., ]*(?:\d\d){1,2}(?:$|[T:, ]+\d)`,
		// other languages
		`\d\d?-\pL{3}-\d\d$|\d\d?\.? \pL{3,}\.? (?:19|20)\d\d\b|\d{4}[年년] ?\d`,
	}, "|") + `)`)
	// stamp matches the date at the start of a text, and the time of day if one follows.
	stamp = regexp.MustCompile(`^(\d{4}(?:[-/]\d\d[-/]\d\d|\d{4}))(?:[-T_ ]?([01]\d|2[0-3])[-:._]?([0-5]\d)(?:[-:._]?([0-5]\d))?|$|\D)`)
)

// Parse returns the microseconds since 1970 of a bound or a stored value. A time without a zone is in UTC.
func Parse(text string) (micros int64, ok bool) {
	if len(text) < len("2026-3-1") {
		return 0, false
	}
	if text[4] == '-' || text[3] == ',' { // the usual forms need no pattern
		if micros, ok = did.ParseSearchTime(text); ok {
			return micros, true
		}
	}
	if !clearOrder.MatchString(strings.TrimSpace(text)) {
		return 0, false
	}
	at, err := units.ParseTime(text)
	return at.UnixMicro(), err == nil
}

// IsUnreadable reports whether a text looks like a time, although Parse does not read it.
func IsUnreadable(text string) bool {
	_, ok := Parse(text)
	return !ok && (timeLike.MatchString(strings.TrimSpace(text)) || units.IsLocalDate(text))
}

// MeantDate returns the date that a bound of eight digits may mean, such as 2026-01-03 for 20260103. Parse does not read
// such a bound, because it may be a number. MeantDate returns "" for other bounds, and for keys that hold no times.
func MeantDate(key, bound string) string {
	field, builtIn := did.FindMetadataField(key)
	if builtIn && field.Kind == did.MetaInteger || key == "name" || key == "bytes" || key == "length" {
		return ""
	}
	return dateOfDigits(strings.Trim(bound, `"'`))
}

func dateOfDigits(text string) string {
	day, err := time.Parse("20060102", text)
	if err == nil && day.Year() >= 1900 && day.Year() < 2100 {
		return day.Format(time.DateOnly)
	}
	return ""
}

// CutStamp splits a text that begins with a date, such as 2026-03-05T18-00-00. It returns the date as it is written,
// or "" if there is none, and the time in a form that Parse reads. The time is "" for a label such as 2026-03-05_run2.
func CutStamp(text string) (date, at string) {
	part := stamp.FindStringSubmatch(text)
	if part == nil {
		return "", ""
	}
	day := strings.ReplaceAll(cmp.Or(dateOfDigits(part[1]), part[1]), "/", "-")
	if _, err := time.Parse(time.DateOnly, day); err != nil {
		return "", ""
	}
	switch {
	case part[2] != "":
		return part[1], day + " " + part[2] + ":" + part[3] + ":" + cmp.Or(part[4], "00")
	case part[1] == text:
		return part[1], day
	}
	return part[1], ""
}

// BeginsLike reports whether a text begins with a model, apart from the values of its digits.
func BeginsLike(text, model string) bool {
	for i := range len(model) {
		if i == len(text) || text[i] != model[i] && (!isDigit(text[i]) || !isDigit(model[i])) {
			return false
		}
	}
	return true
}

func isDigit(b byte) bool { return b >= '0' && b <= '9' }
