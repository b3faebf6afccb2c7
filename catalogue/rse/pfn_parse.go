package rse

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// PFN is the parsed name of a file at a storage element.
type PFN struct {
	Scheme, Host string
	// Port is the port number in the PFN's URL, or 0 if the URL has none.
	Port int
	// Service is the path of the SRM web service with its query up to the path of the file, or "".
	Service string
	// Path is the path of the file, including the prefix of the protocol, without a query.
	Path string
}

var srmServices = [...]string{"/srm/managerv1", "/srm/managerv2", "/srm/v2/server"}

// ParsePFN parses a PFN. The error is CodeInvalidPath. hashInPath is false below feature level 8,
// where names could not contain a # and a path ended at the first one.
func ParsePFN(pfn string, hashInPath bool) (PFN, error) {
	return parsePFN(pfn, pathTerminators(hashInPath))
}

// RefusesHost reports whether a PFN must count as invalid although it parses: below feature level 12, the host
// cannot be an IPv6 address.
func RefusesHost(v kv.View, pfn string) (bool, error) {
	if !strings.Contains(pfn, "://[") {
		return false, nil
	}
	parsed, _ := parsePFN(pfn, "") // an invalid PFN has no host
	reached, err := kv.Reached(v, kv.Level12)
	return !reached && strings.Contains(parsed.Host, ":"), err
}

func pathTerminators(hashInPath bool) string {
	if hashInPath {
		return "?"
	}
	return "?#"
}

// parsePFN parses a PFN. Its path stops at the first character that is in ends.
func parsePFN(pfn, ends string) (PFN, error) {
	invalid := func(why string) (PFN, error) {
		return PFN{}, command.Errorf(command.CodeInvalidPath, "PFN '%.256s' %s", pfn, why)
	}
	if len(pfn) > names.MaxPFN {
		return invalid("is longer than " + strconv.Itoa(names.MaxPFN) + " characters")
	}
	if !names.IsPlainText(pfn) {
		return invalid("contains hidden characters")
	}
	scheme, rest, found := strings.Cut(pfn, "://")
	if !found || !isScheme(scheme) {
		return invalid("has no scheme")
	}
	parsed := PFN{Scheme: strings.ToLower(scheme)}
	address, path := rest, ""
	if i := strings.IndexAny(rest, "/?#"); i >= 0 {
		address, path = rest[:i], rest[i:]
	}
	host, port, hasPort := strings.Cut(address, ":")
	if end := strings.IndexByte(address, ']') + 1; end > len(host) && address[0] == '[' { // an IPv6 address
		host, port = address[:end], strings.TrimPrefix(address[end:], ":")
	}
	parsed.Host = host
	if hasPort && port != "" {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil {
			return invalid("has no valid port")
		}
		parsed.Port = int(n)
	}
	for _, service := range srmServices {
		if !strings.HasPrefix(path, service) {
			continue
		}
		if i := strings.Index(path, "="); i >= 0 {
			parsed.Service, path = path[:i+1], path[i+1:]
		}
	}
	if i := strings.IndexAny(path, ends); i >= 0 {
		path = path[:i]
	}
	parsed.Path = path
	return parsed, nil
}

// isScheme reports whether a text is a letter, followed by letters, digits and the characters + . - _. A declaration
// parses each PFN several times, and a regular expression would take most of that time.
func isScheme(text string) bool {
	for i, c := range []byte(text) {
		isLetter := ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
		mayFollow := ('0' <= c && c <= '9') || c == '+' || c == '.' || c == '-' || c == '_'
		if !isLetter && (i == 0 || !mayFollow) {
			return false
		}
	}
	return text != ""
}

// pathOf returns the path after the protocol's prefix, or false if the PFN does not belong to this
// protocol. A PFN without a port matches any port.
func (p *Protocol) pathOf(pfn *PFN, exactHost bool) (string, bool) {
	sameHost := pfn.Host == p.Host() || (pfn.Host == "" && p.Hostname == defaultHostname)
	if !sameHost && !exactHost {
		sameHost = lowerASCII(cmp.Or(pfn.Host, defaultHostname)) == lowerASCII(p.Host())
	}
	if !strings.EqualFold(pfn.Scheme, p.Scheme) || !sameHost || pfn.Port != 0 && pfn.Port != p.Port {
		return "", false
	}
	rest, found := cutDirectory(pfn.Path, p.prefixDirectory())
	if !found || rest == "" {
		return "", false
	}
	return "/" + rest, true
}

// cutDirectory removes a directory from the beginning of a path. Several slashes count as one.
func cutDirectory(path, directory string) (string, bool) {
	for name := range strings.SplitSeq(strings.Trim(directory, "/"), "/") {
		if name == "" {
			continue
		}
		slashless := strings.TrimLeft(path, "/")
		if len(slashless) == len(path) {
			return "", false
		}
		var found bool
		if path, found = strings.CutPrefix(slashless, name); !found {
			return "", false
		}
	}
	slashless := strings.TrimLeft(path, "/")
	return slashless, len(slashless) < len(path)
}

// PathOfPFN returns the path of a PFN at the RSE: what follows the prefix of its protocol, with a leading slash.
// It returns false if the PFN belongs to no protocol; if to several, the longest prefix wins. If hashInPath is
// false, the path ends at the first #.
func (r PFNReader) PathOfPFN(pfn string, hashInPath bool) (path string, ok bool) {
	return r.pathOfPFN(pfn, pathTerminators(hashInPath))
}

// WholePathOfPFN returns the part of a PFN that follows the prefix of its protocol, for a file whose name is a
// path. Such a PFN has no query, so a ? belongs to the path.
func (r PFNReader) WholePathOfPFN(pfn string) (path string, ok bool) { return r.pathOfPFN(pfn, "") }

func (r PFNReader) pathOfPFN(pfn, ends string) (path string, ok bool) {
	parsed, err := parsePFN(pfn, ends)
	if err != nil {
		return "", false
	}
	for i := range r.rse.Protocols {
		if p, found := r.rse.Protocols[i].pathOf(&parsed, r.exactHosts); found && (!ok || len(p) < len(path)) {
			path, ok = p, true
		}
	}
	return path, ok
}
