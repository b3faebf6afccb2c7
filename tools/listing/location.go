package listing

import (
	"cmp"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/pfnquery"
)

// Location is a path or a URL in a list of any form.
type Location struct {
	// Path has no scheme, host, query or escapes.
	Path string
	// Written is the path as the list spells it, if that differs. It counts if the catalogue has it so.
	Written string
	// Guess is the path if its backslashes separate folders, or if a PFN is really a URL. It is "" if that is Path too.
	Guess string
	// Scheme and Host are in lower case. Scheme is "" unless the text is a URL, and Port is 0 if the URL has none.
	Scheme, Host string
	Port         int
	// Doubt says why Path may not lead to the file, or is nil.
	Doubt error
}

// ErrUnusableURL is wrapped by a Location.Doubt that no user can overrule.
var ErrUnusableURL = errors.New("the URL cannot be used")

// unusableURL is an ErrUnusableURL with its own text.
type unusableURL string

func (u unusableURL) Error() string { return string(u) }
func (u unusableURL) Unwrap() error { return ErrUnusableURL }

// ErrQuery is the doubt about a URL with a query that is neither a signature nor a version.
var ErrQuery = errors.New("the URL has a query, which a replica cannot store: " +
	"remove it if the server sends the same file without it, or write a ? of the file's name as %3F")

var (
	// urlStart matches a URL up to its path, including the web service of SRM.
	urlStart  = regexp.MustCompile(`^(?:([A-Za-z][A-Za-z0-9+]*://[^/?]*)(?:/[^?]*\?SFN=)?|(?i:file):\B)`)
	secondURL = regexp.MustCompile(`[\s,;|'"][A-Za-z][A-Za-z0-9+]*://`)
	urlEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)
	// objectVersion matches the parameters that select one version of an object.
	objectVersion = regexp.MustCompile(`[?&](?i:versionId|generation)=`)
)

// The URLs of other schemes, such as s3 and gsiftp, have their paths as they are.
var (
	webSchemes    = []string{"http", "https", "dav", "davs"}
	xrootdSchemes = []string{"root", "roots", "xroot", "xroots"}
)

// IsURL reports whether a text is a URL, and not a path.
func IsURL(text string) bool { return strings.Contains(text, ":/") && urlStart.MatchString(text) }

// ReadLocation reads a path or a URL. A path is literal text.
func ReadLocation(text string) Location {
	var start []string
	if strings.Contains(text, ":/") {
		start = urlStart.FindStringSubmatch(text)
	}
	if start == nil {
		if strings.Contains(text, `\`) {
			return Location{Path: text, Guess: FromWindows(text)}
		}
		return Location{Path: text}
	}

	written := text[len(start[0]):]
	server, err := url.Parse(cmp.Or(start[1], "file:"))
	if err != nil {
		return Location{Path: written, Scheme: "invalid", Doubt: unusableURL("the URL has no valid host")}
	}
	if server.Scheme == "s3" { // a key is relative to its bucket
		written = strings.TrimPrefix(written, "/")
	}

	l := Location{Path: written, Scheme: server.Scheme, Host: strings.ToLower(strings.TrimSuffix(server.Hostname(), "."))}
	l.Port, _ = strconv.Atoi(server.Port()) // 0 if there is none
	l.cutQuery()
	if l.Scheme == "file" || slices.Contains(webSchemes, l.Scheme) {
		l.decode()
	}

	if strings.Contains(written, "://") && secondURL.MatchString(written) {
		l.Doubt = unusableURL("the cell has several URLs: give each copy a line of its own, with its RSE")
	}
	if l.Path != written {
		l.Written = written
	}
	return l
}

// ReadPFN is like ReadLocation for a PFN, whose path is literal text.
func ReadPFN(text string) Location {
	l := ReadLocation(text)
	if l.Written != "" {
		l.Path, l.Written, l.Guess = l.Written, "", l.Path
	}
	l.Doubt = nil
	return l
}

// cutQuery removes a signature from the path, and any other query if the scheme has such.
func (l *Location) cutQuery() {
	path, query, found := strings.Cut(l.Path, "?")
	if !found {
		return
	}

	isSignature := query != "" && !pfnquery.SelectsContent("?"+query)
	switch {
	case isSignature && l.Scheme != "file":
	case objectVersion.MatchString(l.Path) && l.Scheme != "file":
		l.Doubt = unusableURL("the URL has a query that selects a version, which a replica cannot store: remove it if that is the latest one")
	case slices.Contains(webSchemes, l.Scheme), slices.Contains(xrootdSchemes, l.Scheme):
		l.Doubt = ErrQuery
	default:
		return
	}
	l.Path = path
}

// decode replaces the escapes in the path. A path with an invalid escape counts as literal text.
func (l *Location) decode() {
	if l.Scheme != "file" { // scripts put file:// before paths as they are
		l.Path = strings.TrimRight(l.Path, " \t")
		if page, _, found := strings.Cut(l.Path, "#"); found {
			l.Guess, _ = url.PathUnescape(page)
			l.Doubt = cmp.Or(l.Doubt, errors.New("the URL has a #: remove a fragment, or write a # of the file's name as %23"))
		}
	}

	decoded, err := url.PathUnescape(l.Path)
	switch {
	case err != nil && urlEscape.MatchString(l.Path):
		l.Doubt = cmp.Or(l.Doubt, errors.New("the URL has a % that begins no escape, so its escapes are not decoded: write that % as %25"))
	case err != nil, decoded == l.Path:
	case names.IsPlainText(decoded):
		l.Path = decoded
	default:
		l.Doubt = unusableURL("the URL's escapes stand for control characters, or are not in UTF-8: rename the file, or write a % of its name as %25")
	}
}

// defaultPorts has the port that a URL of each scheme means if it names none.
var defaultPorts = map[string]int{
	"http": 80, "dav": 80, "https": 443, "davs": 443, "s3": 443, "srm": 8443, "gsiftp": 2811, "ftp": 21, "sftp": 22,
	"root": 1094, "roots": 1094, "xroot": 1094, "xroots": 1094,
}

// Server returns the host of a URL, with its port unless that is the default. It is "" for a local file.
func (l *Location) Server() string {
	switch {
	case l.Scheme == "file":
		return ""
	case l.Port == 0, l.Port == defaultPorts[l.Scheme]:
		return l.Host
	}
	return l.Host + ":" + strconv.Itoa(l.Port)
}

var driveLetter = regexp.MustCompile(`^[A-Za-z]:/`)

// FromWindows returns a path of Windows with slashes, and without its drive.
func FromWindows(path string) string {
	return driveLetter.ReplaceAllLiteralString(strings.ReplaceAll(path, `\`, "/"), "/")
}
