package migration

import "time"

// timeLayouts lists the time formats in the responses of Rucio and Dapple servers.
var timeLayouts = [...]string{"Mon, 02 Jan 2006 15:04:05 UTC", "2006-01-02T15:04:05", time.RFC3339}

// parseTime parses a time in a response. It returns the zero time for empty or invalid text.
func parseTime(text string) time.Time {
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t
		}
	}
	return time.Time{}
}

// timeTolerance is the difference below which two times count as equal. The API sets expiry times relative to
// the time of a request, so they are never exact.
const timeTolerance = time.Minute

func sameTime(a, b string) bool {
	if a == b {
		return true
	}
	return a != "" && b != "" && parseTime(a).Sub(parseTime(b)).Abs() < timeTolerance
}

// hasEnded reports whether an expiry time has passed. "" never expires.
func hasEnded(end string) bool { return end != "" && time.Now().After(parseTime(end)) }

// secondsUntil returns the seconds from now until the expiry time end, or nil if end is "", which means no expiry.
func secondsUntil(end string) any {
	if end == "" {
		return nil
	}
	return time.Until(parseTime(end)).Seconds()
}
