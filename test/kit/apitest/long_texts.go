package apitest

import (
	"net/url"
	"strings"
)

// LongTexts returns texts of several shapes, escaped for a URL. Each shape comes in the longest form that fits a URL
// of 16 KiB, and in the longest that fits a name.
func LongTexts() (texts []string) {
	for _, unit := range []string{"/", "a/", "a", "*", "(", "a|", `"<`, "a=1,", ":"} {
		escaped := strings.ReplaceAll(url.QueryEscape(unit), "%2F", "/")
		texts = append(texts, strings.Repeat(escaped, 16_000/len(escaped)), strings.Repeat(escaped, 1024/len(unit)))
	}
	return texts
}
