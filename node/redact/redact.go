// Package redact removes passwords, keys and tokens from the texts of a bug report.
//
// It hides the secrets that it has learned from a node's configuration wherever they occur, and any other text that
// has the form of a secret.
package redact

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
)

// Mask replaces a secret.
const Mask = "***"

// shortestSecret is the length below which a secret is hidden only within a URL. A shorter one may be an ordinary word,
// and the gaps in known messages would give it away.
const shortestSecret = 8

var (
	// secretName matches the names of JSON keys and variables whose values are secret.
	secretName = regexp.MustCompile(`(?i)secret|password|passwd|token|key|credential`)

	// Passwords in URLs are often not escaped, so the user's part reaches to the last @.
	urlUser     = regexp.MustCompile(`(://)\S*@`)
	urlQuery    = regexp.MustCompile(`(://[^\s?#]*[?#])[^\s"]+`)
	signedToken = regexp.MustCompile(`eyJ[\w-]+\.[\w-]+\.[\w-]*`)
	credentials = regexp.MustCompile(`\b(Bearer|Basic) [\w.~+/=-]{16,}`)
)

// Secrets holds the secrets to hide. Its zero value knows none. After the last call that adds secrets, it is safe for
// concurrent use.
type Secrets struct {
	known []string // longest first, so that a secret that contains another is hidden as a whole
}

// Add learns a secret, also in the forms that it has within URLs and quotes.
func (s *Secrets) Add(secret string) {
	unescaped, _ := url.PathUnescape(secret)
	for _, plain := range []string{secret, unescaped} {
		quoted := strconv.Quote(plain)
		for _, form := range []string{plain, url.QueryEscape(plain), url.PathEscape(plain), quoted[1 : len(quoted)-1]} {
			if len(plain) >= shortestSecret && !slices.Contains(s.known, form) {
				s.known = append(s.known, form)
			}
		}
	}
	slices.SortFunc(s.known, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
}

// AddFile learns the secrets in the content of a file: JSON, lines of NAME = VALUE, or one secret per line.
func (s *Secrets) AddFile(content []byte) {
	var document map[string]any
	if json.Unmarshal(content, &document) == nil {
		s.addJSON(document)
		return
	}

	for line := range strings.Lines(string(content)) {
		s.Add(strings.TrimSpace(line))
		if name, value, _ := strings.Cut(line, "="); secretName.MatchString(name) {
			s.Add(strings.TrimSpace(value))
		}
	}
}

func (s *Secrets) addJSON(object map[string]any) {
	for name, value := range object {
		switch value := value.(type) {
		case map[string]any:
			s.addJSON(value)
		case string:
			if secretName.MatchString(name) {
				s.Add(value)
			} else {
				s.AddAddress(value, false)
			}
		}
	}
}

// AddHeaders learns the values of a list of HTTP headers in the form NAME=VALUE,NAME=VALUE.
func (s *Secrets) AddHeaders(list string) {
	for header := range strings.SplitSeq(list, ",") {
		_, value, _ := strings.Cut(header, "=")
		s.Add(value)

		value, _ = url.PathUnescape(value)
		for word := range strings.FieldsSeq(value) {
			s.Add(word)
		}
	}
}

// AddAddress learns the secrets of a setting that may be a URL or USER:PASSWORD@HOST, and returns the setting without
// them. The user, the password, the query and the fragment are secret, and with secretPath also the path.
func (s *Secrets) AddAddress(setting string, secretPath bool) string {
	scheme, rest, isURL := strings.Cut(setting, "://")
	if isURL {
		scheme += "://"
	} else {
		scheme, rest = "", setting
	}

	shownUser := ""
	if at := strings.LastIndexByte(rest, '@'); at >= 0 && (isURL || strings.Contains(rest[:at], ":")) {
		user := rest[:at]
		s.addWithParts(user)
		s.Add(base64.StdEncoding.EncodeToString([]byte(user))) // as in the header Authorization
		shownUser, rest = Mask+"@", rest[at+1:]
		if strings.Contains(user, "?") { // the @ may be within the query, whose rest then follows
			s.addWithParts(rest)
			rest = Mask
		}
	}

	separators := "?#"
	if secretPath {
		separators += "/"
	}
	if start := strings.IndexAny(rest, separators) + 1; isURL && start > 0 && start < len(rest) {
		s.addWithParts(rest[start:])
		rest = rest[:start] + Mask
	}
	return scheme + shownUser + rest
}

// addWithParts learns a part of a URL, and the pieces into which a parser may split it.
func (s *Secrets) addWithParts(text string) {
	s.Add(text)
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(":/@?#&=", r) }) {
		s.Add(part)
	}
}

// Hide returns a text without secrets.
func (s *Secrets) Hide(text string) string {
	for _, secret := range s.known {
		text = strings.ReplaceAll(text, secret, Mask)
	}

	text = urlQuery.ReplaceAllStringFunc(text, hideQuery)
	text = urlUser.ReplaceAllString(text, "${1}"+Mask+"@")
	text = signedToken.ReplaceAllString(text, Mask)
	text = credentials.ReplaceAllString(text, "$1 "+Mask)
	return apikey.Hide(text)
}

// hideQuery masks the query of a URL from its "://" on. If an @ follows, the question mark may be part of a password,
// so nothing of the URL remains.
func hideQuery(rest string) string {
	start := strings.IndexAny(rest, "?#") + 1
	if strings.Contains(rest[start:], "@") {
		return "://" + Mask
	}
	return rest[:start] + Mask
}

// JSON returns a value as indented JSON, without secrets in its strings.
func (s *Secrets) JSON(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}

	var decoded any
	decoder := json.NewDecoder(strings.NewReader(string(text)))
	decoder.UseNumber()
	if err := decoder.Decode(&decoded); err != nil {
		return nil, err
	}

	text, err = json.MarshalIndent(s.hideValue(decoded), "", "  ")
	return append(text, '\n'), err
}

func (s *Secrets) hideValue(value any) any {
	switch value := value.(type) {
	case string:
		return s.Hide(value)
	case []any:
		for i, item := range value {
			value[i] = s.hideValue(item)
		}
	case map[string]any:
		for name, item := range value {
			value[name] = s.hideValue(item)
		}
	}
	return value
}
