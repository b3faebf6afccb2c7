package where

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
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

// likeList matches a list, even if a shell has removed its quotation marks.
var likeList = regexp.MustCompile(`^\[[^\[\]]*\]$`)

// MetadataValue returns the metadata value to store for an argument KEY=VALUE, and a warning if the user may have
// meant another type. If that type is text, the warning recommends textFlag.
func MetadataValue(key, text, textFlag string) (value any, warning string) {
	value = Scalar(text)
	if _, isText := value.(string); isText {
		text = Value(key, text)
		if likeList.MatchString(strings.TrimSpace(text)) || json.Valid([]byte(text)) && strings.ContainsAny(strings.TrimSpace(text)[:1], "[{") {
			return text, fmt.Sprintf(`%s=%s is stored as one text: to store a list or an object, `+
				`give a JSON object such as {%[1]q: ["a", "b"]} to dapple put --meta-file, or send it to the API`, key, text)
		}
		return text, DoubtOfDate(key, text)
	}
	if likeVersion.MatchString(text) && key != "version" { // that built-in key stores text
		warning = fmt.Sprintf("%s=%s is read as a number, which equals %s: if it is a version, set it with %s", key, text, strings.TrimRight(text, "0"), textFlag)
	}
	return value, warning
}

// DoubtOfDate returns a warning if a metadata value looks like a time, but ranges of times skip it, and otherwise "".
func DoubtOfDate(key, text string) string {
	if !rangetime.IsUnreadable(text) {
		return ""
	}
	return fmt.Sprintf("%s=%s is stored as text, which ranges of times skip: write a date as YYYY-MM-DD, such as %s", key, text, rangetime.Example)
}

// IsCustomKey reports whether a metadata key is the user's own, and not built in.
func IsCustomKey(key string) bool {
	_, builtIn := did.FindMetadataField(key)
	return !builtIn && !did.IsReserved(key)
}
