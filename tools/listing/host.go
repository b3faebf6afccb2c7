package listing

import "strings"

// defaultPorts has the port that a URL of each scheme means if it names none.
var defaultPorts = map[string]string{
	"http": "80", "dav": "80", "https": "443", "davs": "443", "s3": "443", "srm": "8443", "gsiftp": "2811", "ftp": "21", "sftp": "22",
	"root": "1094", "roots": "1094", "xroot": "1094", "xroots": "1094",
}

// hostOf returns the host that trimHost removes from a URL, or "". It is in lower case, and has neither a user nor
// the default port.
func hostOf(path string) string {
	scheme, rest, isURL := strings.Cut(path, "://")
	if !isURL || !urlPrefix.MatchString(path[:len(scheme)+len("://")]) {
		return ""
	}

	host, _, _ := strings.Cut(rest, "/")
	host, _, _ = strings.Cut(host, "?")
	host = host[strings.LastIndexByte(host, '@')+1:]
	host = strings.TrimSuffix(host, ":"+defaultPorts[scheme])
	return strings.ToLower(strings.TrimSuffix(host, "."))
}
