package names

import (
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// ValidateText returns CodeInvalidObject for a text that is longer than MaxText or not plain. what is the
// field's name in the error message.
func ValidateText(what, text string) error {
	if len(text) > MaxText || !IsPlainText(text) {
		return command.Errorf(command.CodeInvalidObject, "Problem validating %s: '%.64s' is no text of at most %d characters", what, text, MaxText)
	}
	return nil
}

// AttributeSyntax is the syntax of the keys and values of account attributes in all schemas.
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
