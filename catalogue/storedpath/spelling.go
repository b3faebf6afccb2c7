package storedpath

import (
	"cmp"
	"net/url"
	"path"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
)

// location is the server and path of a file or folder, normalized so that equivalent PFNs compare equal.
type location struct {
	// server is a host with its port, or "" for file://: a mover opens those paths on its own host.
	server string
	path   string
}

var defaultPorts = map[string]string{
	"http": "80", "dav": "80", "s3": "80", "https": "443", "davs": "443", "s3s": "443", "root": "1094", "roots": "1094",
}

// locationOf returns the location of a PFN. The scheme only selects the default port, because a port belongs to
// one server whatever the scheme. Everything after the host and port is the path, as it is for movers.
func locationOf(pfn string) location {
	scheme, rest, _ := strings.Cut(pfn, "://")
	address, name, _ := strings.Cut(rest, "/")
	p := location{path: cleanPath(name)}
	if scheme = strings.ToLower(scheme); scheme == "file" {
		return p
	}
	u := url.URL{Host: address}
	host, port := strings.TrimSuffix(unicode15.ToLower(u.Hostname()), "."), strings.TrimLeft(u.Port(), "0")
	if host == "127.0.0.1" || host == "::1" {
		host = "localhost"
	}
	p.server = host + " " + cmp.Or(port, defaultPorts[scheme])
	return p
}

// cleanPath removes repeated slashes from a path, and resolves "." and "..". It does not decode sequences such as
// %20, because movers treat them as literal characters of the file name.
func cleanPath(name string) string { return path.Clean("/" + name) }

// cutFolder returns the rest of a path that is inside a folder, with its leading slash.
func cutFolder(name, folder string) (string, bool) {
	rest, found := strings.CutPrefix(name, strings.TrimSuffix(folder, "/"))
	return rest, found && len(rest) > 1 && rest[0] == '/'
}
