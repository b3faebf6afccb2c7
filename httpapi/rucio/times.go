package rucio

import (
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// TimeLayout is the format of times in the API, always in UTC.
const TimeLayout = "Mon, 02 Jan 2006 15:04:05 UTC"

// appendTime appends a time, given in microseconds since 1970, in TimeLayout and without quotes.
func appendTime(b []byte, micros int64) []byte {
	return time.UnixMicro(micros).UTC().AppendFormat(b, TimeLayout)
}

// FormatTime formats a time, given in microseconds since 1970, in TimeLayout.
func FormatTime(micros int64) string { return string(appendTime(nil, micros)) }

// AppendJSONTime appends a time, given in microseconds since 1970, as a JSON string, or null if it is 0.
func AppendJSONTime(b []byte, micros int64) []byte {
	if micros == 0 {
		return append(b, "null"...)
	}
	return append(appendTime(append(b, '"'), micros), '"')
}

// timeLayouts are the forms in which clients write times, all in UTC where they do not say
// otherwise.
var timeLayouts = [...]string{
	"2006-01-02T15:04:05.999999999", "2006-01-02 15:04:05.999999999", time.RFC3339Nano, TimeLayout, "2006-01-02",
}

// ParseTime parses a time in one of the formats that clients use, and returns microseconds since
// 1970. If the text is no time, it returns CodeInvalidDate and names the key.
func ParseTime(key, text string) (int64, error) {
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UnixMicro(), nil
		}
	}
	return 0, command.Errorf(command.CodeInvalidDate, "'%s': '%.64s' is not a time of the form 2006-01-02T15:04:05", key, text)
}
