package names

import (
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// ValidateText returns CodeInvalidObject for a text that is longer than MaxText bytes, is not valid UTF-8, or has
// control characters. what is the field's name in the error message.
func ValidateText(what, text string) error {
	if len(text) > MaxText || !IsPlainText(text) {
		return command.Errorf(command.CodeInvalidObject, "Problem validating %s: '%.64s' is no text of at most %d characters", what, text, MaxText)
	}
	return nil
}

// AttributeSyntax is the syntax of the keys and values of account attributes. It is the same whichever name schema
// (set of naming rules) the cluster uses.
var AttributeSyntax = regexpSyntax(`\A[a-zA-Z0-9\-_\\/.]{1,30}\z`, MaxText)

// MaxText is the maximum length of short texts that people write, in bytes.
const MaxText = 255

// NormalizeAttribute returns the value of an attribute as it is stored: "true" and "false" in lower case.
func NormalizeAttribute(value string) string {
	if lower := strings.ToLower(value); lower == "true" || lower == "false" {
		return lower
	}
	return value
}
