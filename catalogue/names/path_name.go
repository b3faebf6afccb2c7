package names

import (
	"fmt"
	"path"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// TrashFolder is the name of the folders in which movers keep deleted files.
const TrashFolder = ".dapple-trash"

// CheckPathName returns CodeInvalidObject unless a name is valid in a scope whose names are paths. Such a name is a
// relative path in UTF-8 that has only one spelling, stays inside its folder, and fits into every list and dump.
func CheckPathName(name string) error {
	if cause := whyNotAPath(name); cause != "" {
		return command.Errorf(command.CodeInvalidObject, "Problem validating name: %s is no relative path of a file: %s", unicode15.Quote(name, 256), cause)
	}
	return nil
}

func whyNotAPath(name string) string {
	switch {
	case name == "":
		return "it is empty"
	case len(name) > MaxNameBytes:
		return fmt.Sprintf("it has %d bytes, and %d are allowed", len(name), MaxNameBytes)
	case name[0] == '/':
		return `it begins with "/"`
	case name[len(name)-1] == '/':
		return `it ends with "/"`
	case strings.Contains(name, "//"):
		return `it contains "//"`
	case leavesDirectory(name):
		return `it has the segment "." or "..", maybe percent-encoded`
	case strings.Contains(name, TrashFolder) && strings.Contains("/"+name+"/", "/"+TrashFolder+"/"):
		return "the name " + TrashFolder + " is reserved for the trash"
	}
	if i := strings.IndexFunc(name, func(r rune) bool { return r == 0xfffe || r == 0xffff }); i >= 0 { // these two code points are not allowed in XML
		r, _ := utf8.DecodeRuneInString(name[i:])
		return "it contains " + describeRune(r)
	}
	return whyNotPlain(name)
}

// whyNotPlain returns why a text is not valid UTF-8 without control characters, or "" if it is.
func whyNotPlain(text string) string {
	if IsPlainText(text) {
		return ""
	}
	for i, r := range text {
		if unicode.IsControl(r) {
			return fmt.Sprintf("it contains the control character %U", r)
		}
		if r == utf8.RuneError && !strings.HasPrefix(text[i:], string(utf8.RuneError)) {
			return fmt.Sprintf("it contains the byte 0x%02X, which is not UTF-8", text[i])
		}
	}
	return ""
}

// LiteralPath normalizes the path of a file in a scope whose names are paths. Unlike PlainPath, it does not decode
// percent signs.
func LiteralPath(name string) string { return path.Clean("/" + name) }

// ValidateDID returns CodeInvalidObject if a text in a request cannot be the name of a DID under any naming schema.
// The error also names the offending character.
func ValidateDID(name string) error {
	if ValidName(name, MaxNameBytes) {
		return nil
	}
	if cause := whyNotPlain(name); cause != "" {
		return command.Errorf(command.CodeInvalidObject, notTextFormat+": %s", "name", name, MaxNameBytes, cause)
	}
	return Validate("name", name)
}
