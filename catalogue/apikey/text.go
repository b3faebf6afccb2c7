package apikey

import (
	"crypto/sha256"
	"regexp"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

const (
	prefix = "dapple_"
	// shortestSecret is the length of the result of crypto/rand.Text, which has 130 random bits.
	shortestSecret = 26
)

// Text returns the key of an account for a random secret, which must have no underscore.
func Text(account, secret string) string { return prefix + account + "_" + secret }

// Account returns the account of a text that has the form of a key, and otherwise "".
func Account(text string) string {
	rest, found := strings.CutPrefix(text, prefix)
	if !found {
		return ""
	}
	end := strings.LastIndexByte(rest, '_')
	if end < 0 || len(rest[end+1:]) < shortestSecret {
		return ""
	}
	return rest[:end]
}

// inText matches a key within a longer text, also with escaped underscores. Its group is the part before the secret.
var inText = regexp.MustCompile(`(dapple(?:_|%5[fF])(?:[\w.-]|%5[fF]){1,25}(?:_|%5[fF]))[A-Za-z0-9-]{26,}`)

// IsIn reports whether a text has the form of a key, or contains such a part.
func IsIn(text string) bool { return Account(text) != "" || inText.MatchString(text) }

// Hide returns a text for a log, with *** in place of the secret of each key.
func Hide(text string) string {
	if !inText.MatchString(text) {
		return text
	}
	return inText.ReplaceAllString(text, "${1}***")
}

// Digest returns the SHA-256 of a key. Keys are random, so they need neither a salt nor a slow hash.
func Digest(text string) []byte {
	sum := sha256.Sum256([]byte(text))
	return sum[:]
}

// validName matches the names of keys, which the access log writes without quotes.
var validName = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,63}$`)

// CheckName returns CodeInvalidValue if no key can have the name. The error omits the name, which may be a key.
func CheckName(name string) error {
	if Account(name) != "" {
		return command.Errorf(command.CodeInvalidValue, "give the name of the API key, and not the key itself")
	}
	if !validName.MatchString(name) {
		return command.Errorf(command.CodeInvalidValue, "the name of an API key has up to 64 letters, digits, '_', '-' and '.', and begins with a letter or digit")
	}
	return nil
}
