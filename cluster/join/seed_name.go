package join

import (
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
)

// Prefixes of names that stand for several nodes, as Thanos and other systems spell them.
const (
	hostPrefix    = "dns+"
	servicePrefix = "dnssrv+"
)

// name is a name in DNS that stands for several nodes.
type name struct {
	service string // name of the SRV record to look up; "" if the name is a host name
	host    string
	port    string
}

// parseName parses a value of --join. isName is true if the value is a DNS name that resolves to several nodes
// (dns+HOST:PORT or dnssrv+NAME), and false if it is the address of one node.
func parseName(entry string) (n name, isName bool, err error) {
	if service, ok := strings.CutPrefix(entry, servicePrefix); ok {
		if service == "" || strings.Contains(service, ":") {
			return n, true, errors.New("dnssrv+ needs the name of an SRV record, which has the ports")
		}
		return name{service: service}, true, nil
	}
	address, isName := strings.CutPrefix(entry, hostPrefix)
	n.host, n.port, err = net.SplitHostPort(address)
	switch {
	case err != nil:
		return n, isName, err
	case strings.Contains(n.host, "+"):
		return n, isName, errors.New("only dns+HOST:PORT and dnssrv+NAME are looked up")
	case isName && n.host == "":
		return n, isName, errors.New("dns+ needs a host")
	}
	return n, isName, nil
}

func (n name) String() string {
	if n.service != "" {
		return servicePrefix + n.service
	}
	return hostPrefix + net.JoinHostPort(n.host, n.port)
}

// lookUp returns the addresses that DNS has now, one per node.
func (n name) lookUp(ctx context.Context, resolver *net.Resolver) ([]string, error) {
	if n.service == "" {
		return n.lookUpHost(ctx, resolver)
	}
	_, records, err := resolver.LookupSRV(ctx, "", "", n.service)
	addresses := make([]string, len(records))
	for i, r := range records {
		addresses[i] = net.JoinHostPort(strings.TrimSuffix(r.Target, "."), strconv.Itoa(int(r.Port)))
	}
	return addresses, shortenDNSError(err)
}

// lookUpHost returns the IPv4 addresses, or the IPv6 ones if there are no others: a node with both
// must not count as two.
func (n name) lookUpHost(ctx context.Context, resolver *net.Resolver) ([]string, error) {
	ips, err := resolver.LookupNetIP(ctx, "ip", n.host)
	if err != nil {
		return nil, shortenDNSError(err)
	}
	var four, six []string
	for _, ip := range ips {
		if ip = ip.Unmap(); ip.Is4() {
			four = append(four, net.JoinHostPort(ip.String(), n.port))
		} else {
			six = append(six, net.JoinHostPort(ip.String(), n.port))
		}
	}
	if len(four) > 0 {
		return four, nil
	}
	return six, nil
}

// shortenDNSError reduces a lookup error to its cause. The full text contains a random local port, so the log
// would not recognise repeats.
func shortenDNSError(err error) error {
	failed, ok := errors.AsType[*net.DNSError](err)
	if !ok {
		return err
	}
	return errors.New(strings.TrimSpace(failed.Err[strings.LastIndex(failed.Err, ": ")+1:]))
}
