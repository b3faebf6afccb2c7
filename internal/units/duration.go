package units

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

var (
	durationPart = regexp.MustCompile(`^([0-9]+\.?[0-9]*|\.[0-9]+)\pZ*(\pL+)\pZ*`)
	bareNumber   = regexp.MustCompile(`^[0-9]+(\.[0-9]+)?$`)
	decimalComma = regexp.MustCompile(`[0-9],[0-9]`)
)

// durationUnit returns the length of a unit, or 0 if there is no such unit.
func durationUnit(name string) time.Duration {
	switch strings.ToLower(name) {
	case "ns":
		return time.Nanosecond
	case "us", "µs", "μs":
		return time.Microsecond
	case "ms":
		return time.Millisecond
	case "s", "sec", "secs", "second", "seconds":
		return time.Second
	case "m", "min", "mins", "minute", "minutes":
		return time.Minute
	case "h", "hr", "hrs", "hour", "hours":
		return time.Hour
	case "d", "day", "days":
		return day
	case "w", "week", "weeks":
		return 7 * day
	case "y", "yr", "year", "years":
		return 365 * day
	}
	return 0
}

// ParseDuration reads a duration that is not negative, such as 90s, 1h30m, 7d, 2 weeks or 1y. A day has
// 24 hours, and a year 365 days. Only 0 needs no unit.
func ParseDuration(text string) (time.Duration, error) {
	rest := strings.TrimPrefix(strings.TrimSpace(text), "+")
	switch {
	case rest == "0":
		return 0, nil
	case rest == "" || len(rest) > maxLength:
		return 0, notDuration(text, "")
	case bareNumber.MatchString(rest):
		return 0, notDuration(text, fmt.Sprintf(": it has no unit. Write %[1]ss, %[1]sm, %[1]sh or %[1]sd", rest))
	case rest[0] == '-':
		return 0, notDuration(text, ": it is negative")
	case decimalComma.MatchString(rest):
		return 0, notDuration(text, ": a comma can stand before decimals or before thousands. Write decimals with a point")
	}
	sum := new(big.Rat)
	for rest != "" {
		part := durationPart.FindStringSubmatch(rest)
		switch {
		case part == nil:
			return 0, notDuration(text, "")
		case part[2] == "M":
			return 0, notDuration(text, ": M could be minutes or months. Write m for minutes, or 30d for a month")
		case slices.Contains([]string{"mo", "month", "months"}, strings.ToLower(part[2])):
			return 0, notDuration(text, ": months differ in length. Write days, such as 30d")
		case durationUnit(part[2]) == 0:
			return 0, notDuration(text, ": the units are ms, s, m, h, d, w and y")
		}
		number, _ := new(big.Rat).SetString(part[1])
		sum.Add(sum, number.Mul(number, big.NewRat(int64(durationUnit(part[2])), 1)))
		rest = rest[len(part[0]):]
	}
	nanoseconds := new(big.Int).Quo(sum.Num(), sum.Denom())
	if !nanoseconds.IsInt64() {
		return 0, fmt.Errorf("%s is too long: at most %dd", text, math.MaxInt64/day)
	}
	return time.Duration(nanoseconds.Int64()), nil
}

// ParseLifetime parses the value of the metadata key lifetime, a number of seconds or a duration, and returns
// seconds. It refuses fractions of a second: such a value is probably measured data, such as a particle's
// lifetime, and not a time after which to delete the DID.
func ParseLifetime(text string) (int64, error) {
	seconds, err := strconv.ParseFloat(text, 64)
	fraction := seconds != math.Trunc(seconds)
	if err != nil {
		d, err := ParseDuration(text)
		if err != nil {
			return 0, err
		}
		seconds, fraction = d.Seconds(), d%time.Second != 0 || d == 0 && strings.ContainsAny(text, "123456789")
	}
	switch {
	case fraction:
		return 0, fmt.Errorf("%.100q has a fraction of a second", text)
	case math.Abs(seconds) > longestLifetime:
		return 0, fmt.Errorf("%.100q is longer than 1000 years", text)
	}
	return int64(seconds), nil
}

// longestLifetime is the longest lifetime that the API accepts, in seconds: about 1,000 years.
const longestLifetime = 1000 * 366 * 24 * 3600

// FormatExpiry describes when a lifetime that starts now ends, such as "in 30d (2026-03-04 06:00:00 UTC)".
func FormatExpiry(seconds int64) string {
	end := time.Unix(time.Now().Unix()+seconds, 0).UTC().Format(time.DateTime + " MST")
	switch {
	case seconds <= 0:
		return "now"
	case seconds > math.MaxInt64/int64(time.Second):
		return "at " + end
	}
	return fmt.Sprintf("in %s (%s)", FormatDuration(time.Duration(seconds)*time.Second), end)
}

func notDuration(text, cause string) error {
	return fmt.Errorf("%.100q is not a duration such as 12h, 3d or 2w%s", text, cause)
}

// FormatDuration writes a duration without rounding it, such as 7d or 1h30m.
func FormatDuration(d time.Duration) string {
	if d < day {
		return goDuration(d)
	}
	if d%day == 0 {
		return fmt.Sprintf("%dd", d/day)
	}
	return fmt.Sprintf("%dd%s", d/day, goDuration(d%day))
}

// goDuration formats a duration for time.ParseDuration, without trailing "0m" and "0s".
func goDuration(d time.Duration) string {
	return strings.Replace(strings.Replace(d.String(), "m0s", "m", 1), "h0m", "h", 1)
}

// durationSettings are the settings of a cluster whose values are durations.
var durationSettings = []string{"history", "lost-grace", "promote-after", "remove-dead-after", "resurrect-window"}

// ClusterSetting returns the value of a cluster setting in the form that nodes of every release accept. Nodes may
// have no unit for days, so 7d becomes 168h. The value of a setting that is not a duration is returned unchanged.
func ClusterSetting(name, value string) (string, error) {
	if _, err := time.ParseDuration(value); err == nil || !slices.Contains(durationSettings, name) {
		return value, nil
	}
	d, err := ParseDuration(value)
	return goDuration(d), err
}
