package locations

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

const maxPort = 65535

// defaultImpl is the default for a storage protocol's "impl" field: the Python class with which Rucio's clients
// access the storage.
const defaultImpl = "rucio.rse.protocols.gfal.Default"

// ParseAddress parses SCHEME://HOST:PORT/PREFIX into a protocol that allows reads, writes and
// deletions from both LAN and WAN.
func ParseAddress(address string) (client.Protocol, error) {
	u, err := url.Parse(address)
	// The address contains credentials, so the error must not quote it.
	if err == nil && u.User != nil || err != nil && strings.Contains(address, "@") {
		return client.Protocol{}, client.ErrLoginInAddress
	}
	if err != nil || u.Scheme == "" || u.Opaque != "" {
		return client.Protocol{}, fmt.Errorf("%q is not SCHEME://HOST:PORT/PREFIX", address)
	}
	service, prefix := "", u.Path
	if u.RawQuery != "" {
		const file = "SFN=" // the query parameter that holds the path in an SRM URL
		after, found := strings.CutPrefix(u.RawQuery, file)
		if !found || u.Scheme != "srm" {
			return client.Protocol{}, fmt.Errorf("%q is not SCHEME://HOST:PORT/PREFIX", address)
		}
		service, prefix = u.Path+"?"+file, after
	}
	port := 0
	if u.Port() != "" {
		if port, err = strconv.Atoi(u.Port()); err != nil || port > maxPort {
			return client.Protocol{}, fmt.Errorf("%s: the port must be up to %d", address, maxPort)
		}
	}
	host := strings.TrimSuffix(u.Host, ":"+u.Port()) // an IPv6 address keeps its brackets
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	return client.Protocol{Scheme: u.Scheme, Hostname: host, Port: port, WebService: service, Prefix: prefix, Impl: defaultImpl, LAN: on, WAN: on}, nil
}

// Parse converts a local path or the URL of a server to a protocol.
func Parse(location string) (client.Protocol, error) {
	scheme, rest, isURL := strings.Cut(location, "://")
	if first, _, _ := strings.Cut(location, "/"); !isURL && (strings.Contains(first, ":") || strings.HasPrefix(first, "~")) {
		return client.Protocol{}, fmt.Errorf("%q is neither a URL nor a plain path: write SCHEME://HOST/PATH, /PATH or ./PATH", location)
	}
	if !isURL {
		return FolderProtocol(location)
	}
	p, err := ParseAddress(location)
	switch {
	case err != nil:
		return p, err
	case strings.Contains(rest, "#"):
		return p, fmt.Errorf("%q has a #: write it as %%23", location)
	case p.Scheme == "file" && (p.Hostname == "" || strings.EqualFold(p.Hostname, "localhost")):
		return FolderProtocol(p.Prefix)
	case p.Scheme == "file":
		return p, fmt.Errorf("%q names the host %s: give the path of a local folder", location, p.Hostname)
	case p.Hostname == "":
		return p, fmt.Errorf("%q names no host", location)
	case !slices.Contains([]string{"dav", "davs", "http", "https", "s3", "s3s"}, p.Scheme):
		return p, fmt.Errorf("dapple copies by dav, davs, http, https, s3 and s3s, not by %s; to add the address for other clients, use --protocol", scheme)
	}
	return ServerProtocol(p), nil
}
