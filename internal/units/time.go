package units

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	// dateTimePattern matches a date, optionally followed by a time of day and a zone.
	dateTimePattern = regexp.MustCompile(`^(?i)(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?(.+?)` +
		`(?:(?:T|,? | at )([0-9]{1,2}):([0-9]{2})(?::([0-9]{2})([.,][0-9]+)?)? ?([AP]\.?M\.?)? ?(.*))?$`)
	yearFirst = regexp.MustCompile(`^([0-9]{4})[-/.]([0-9]{1,2})[-/.]([0-9]{1,2})$`)
	yearLast  = regexp.MustCompile(`^([0-9]{1,2})[-/.] ?([0-9]{1,2})[-/.] ?([0-9]{4}|[0-9]{2})$`)
	isoDate   = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}-[0-9]{2}`)
	// versionPattern matches text such as 1.2.10, which is more likely a version than a date.
	versionPattern = regexp.MustCompile(`^[0-9]\.[0-9]{1,2}\.[0-9]{2}$`)
	// offsetPattern matches a UTC offset, optionally followed by the zone's name, as Go and JavaScript print it.
	offsetPattern = regexp.MustCompile(`^(?:UTC|GMT)?([+-])([01]?[0-9]|2[0-3])(?::?([0-5][0-9])(?::([0-5][0-9]))?)?(?: [A-Z]+| \(.+\)|\[.+\])?$`)
	// unixTime matches seconds since 1970. With ten digits, they cannot be a spreadsheet's day number or a date.
	unixTime = regexp.MustCompile(`^(1[0-9]{9})(\.[0-9]+)?$`)
)

// namedMonths lists accepted date layouts in which day and month cannot be confused: those that spell out the
// month, and YYYYMMDD. Numeric dates with separators, such as 2024-03-04, are parsed separately.
var namedMonths = []string{"2 Jan 2006", "2 January 2006", "2-Jan-2006", "Jan 2, 2006", "January 2, 2006", "Jan 2 2006", "20060102"}

// respellings convert further forms to those of dateTimePattern.
var respellings = []struct {
	form  *regexp.Regexp
	usual string
}{
	{regexp.MustCompile(`^(\d{4}-?\d\d-?\d\dT\d\d)(\d\d)(\d\d)`), "$1:$2:$3"},                   // 20240304T060000Z
	{regexp.MustCompile(`^(\d{4}-?\d\d-?\d\dT\d\d)(\d\d)`), "$1:$2"},                            // 20240304T0600
	{regexp.MustCompile(`^(\d{4}-\d\d-\d\d[T ]\d\d)(Z|[+-]\d\d:\d\d)?$`), "$1:00$2"},            // only the hour
	{regexp.MustCompile(`^(\w{3} \w+ \w+) (\d\d:[\d:.]+)( UTC| GMT)? (\d{4})\b`), "$1 $4 $2$3"}, // C's ctime
}

// ParseTime reads a date, or a date with a time of the day, such as 2024-03-04, 2024-03-04 06:00 or
// 2024-03-04T06:00:00+02:00. Without a zone, the time is in UTC. The result is in UTC.
func ParseTime(text string) (time.Time, error) { return ParseTimeAt(text, time.UTC) }

// ParseTimeAt parses a date with an optional time of day, for a user whose local time zone is clock. If that zone
// differs from UTC, it refuses a time without a zone, because the user could mean either.
func ParseTimeAt(text string, clock *time.Location) (time.Time, error) {
	plain := strings.Join(strings.Fields(text), " ")
	if part := unixTime.FindStringSubmatch(plain); part != nil {
		return time.Unix(int64(parseDigits(part[1])), int64(parseNanoseconds(part[2]))).UTC(), nil
	}
	if len(text) > maxLength {
		return time.Time{}, notTime(text, "")
	}
	for _, r := range respellings {
		plain = r.form.ReplaceAllString(plain, r.usual)
	}
	part := dateTimePattern.FindStringSubmatch(plain)
	if part == nil {
		return time.Time{}, notTime(text, "")
	}
	date, err := parseDate(text, part[1])
	if err != nil {
		return time.Time{}, err
	}
	hour, minute, second := parseDigits(part[2]), parseDigits(part[3]), parseDigits(part[4])
	half := strings.ToUpper(part[6])
	if hour > 23 || minute > 59 || second > 59 || half != "" && hour > 12 {
		return time.Time{}, notTime(text, ": a day has no such time")
	}
	if half != "" {
		hour = hour%12 + 12*strings.Count(half, "P")
	}
	at := time.Date(date.Year(), date.Month(), date.Day(), hour, minute, second, parseNanoseconds(part[5]), time.UTC)
	east, err := parseZone(text, strings.ToUpper(part[7]))
	if _, local := at.In(clock).Zone(); part[7] == "" && local != 0 {
		return time.Time{}, fmt.Errorf("%q is ambiguous: it could be UTC or the time of this host. Write %s or %s",
			text, at.Format(time.RFC3339), at.Format("2006-01-02T15:04:05")+at.In(clock).Format("-07:00"))
	}
	return at.Add(-east), err
}

// IsLocalDate reports whether a text is a date in another form than YYYY-MM-DD, such as 04.03.2024 or 13 May 2024. It may
// be ambiguous.
func IsLocalDate(text string) bool {
	if len(text) < len("1/2/24") || len(text) > maxLength || !strings.ContainsAny(text, "0123456789") || isoDate.MatchString(text) {
		return false
	}
	part := dateTimePattern.FindStringSubmatch(text)
	if part == nil || bareNumber.MatchString(part[1]) || versionPattern.MatchString(part[1]) {
		return false
	}
	_, err := parseDate(text, part[1])
	return err == nil || yearLast.MatchString(part[1])
}

func parseDate(text, date string) (time.Time, error) {
	if part := yearFirst.FindStringSubmatch(date); part != nil {
		return calendarDay(text, parseDigits(part[1]), parseDigits(part[2]), parseDigits(part[3]))
	}
	if part := yearLast.FindStringSubmatch(date); part != nil {
		first, second, year := parseDigits(part[1]), parseDigits(part[2]), parseDigits(part[3])
		switch {
		case len(part[3]) < 4:
			return time.Time{}, fmt.Errorf("%q is ambiguous: its year has two digits. Write the date as YYYY-MM-DD", text)
		case first <= 12 && second <= 12 && first != second:
			return time.Time{}, fmt.Errorf("%q is ambiguous: day and month could be swapped. Write %d-%02d-%02d or %[2]d-%02[4]d-%02[3]d", text, year, second, first)
		}
		return calendarDay(text, year, min(first, second), max(first, second))
	}
	for _, layout := range namedMonths {
		if t, err := time.Parse(layout, date); err == nil {
			return t, nil
		}
	}
	if bareNumber.MatchString(date) {
		return time.Time{}, notTime(text, ": it is only a number. In a spreadsheet, format the column as a date")
	}
	return time.Time{}, notTime(text, "")
}

func calendarDay(text string, year, month, day int) (time.Time, error) {
	t := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	if int(t.Month()) != month || t.Day() != day {
		return time.Time{}, notTime(text, ": the calendar has no such day")
	}
	return t, nil
}

// parseZone returns how far a zone is ahead of UTC.
func parseZone(text, zone string) (time.Duration, error) {
	if zone == "" || zone == "Z" || zone == "UTC" || zone == "GMT" {
		return 0, nil
	}
	part := offsetPattern.FindStringSubmatch(zone)
	if part == nil {
		return 0, notTime(text, ": write its zone as Z or as an offset such as +02:00, because the names of zones are ambiguous")
	}
	return time.ParseDuration(part[1] + part[2] + "h" + cmp.Or(part[3], "0") + "m" + cmp.Or(part[4], "0") + "s")
}

// parseDigits converts digits that a pattern has matched. An empty string is 0.
func parseDigits(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

// parseNanoseconds converts the decimals of a second, including their separator, to nanoseconds.
func parseNanoseconds(decimals string) int {
	if decimals == "" {
		return 0
	}
	return parseDigits((decimals[1:] + "00000000")[:9])
}

func notTime(text, cause string) error {
	return fmt.Errorf("%.100q is not a time such as 2026-01-31T06:00:00Z%s", text, cause)
}
