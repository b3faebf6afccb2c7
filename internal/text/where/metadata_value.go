package where

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// Scalar reads the value of an argument KEY=VALUE as a JSON number, true, false or null, or else as text.
func Scalar(text string) any {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var parsed any
	if !json.Valid([]byte(text)) || decoder.Decode(&parsed) != nil {
		return text
	}
	switch parsed.(type) {
	case json.Number, bool, nil:
		return parsed
	}
	return text
}

// likeVersion matches a number that equals another one which is a different version: 1.10 equals 1.1.
var likeVersion = regexp.MustCompile(`^[0-9]+\.[1-9][0-9]*0$`)

// MetadataValue returns the metadata value to store for an argument KEY=VALUE. If the user may have meant text, it
// also returns a warning that recommends textFlag.
func MetadataValue(key, text, textFlag string) (value any, warning string) {
	value = Scalar(text)
	if _, isText := value.(string); isText {
		return Value(key, text), ""
	}
	if likeVersion.MatchString(text) && key != "version" { // that built-in key stores text
		warning = fmt.Sprintf("%s=%s is read as a number, which equals %s: if it is a version, set it with %s", key, text, strings.TrimRight(text, "0"), textFlag)
	}
	return value, warning
}
