package storage

import (
	"slices"
	"strings"
)

// AtHosts reports whether the host in a PFN (a replica's URL) matches an entry of hosts. An entry is a host name
// or a domain, such as .example.org.
func AtHosts(pfn string, hosts []string) bool {
	u, err := parsePFN(pfn)
	return err == nil && slices.ContainsFunc(hosts, func(domain string) bool { return isWithin(u.Hostname(), domain) })
}

// isWithin reports whether a host is another one, or in its domain. An IPv6 address is in no domain, whatever its zone is called.
func isWithin(host, domain string) bool {
	host, domain = strings.ToLower(host), strings.Trim(strings.TrimPrefix(strings.ToLower(domain), "."), "[]")
	return host == domain || !strings.Contains(host, ":") && strings.HasSuffix(host, "."+domain)
}
