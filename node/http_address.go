package node

import (
	"errors"
	"fmt"
	"net"
	"net/url"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/internal/loopback"
)

// errPlainHTTP is in the chain of an error if other hosts would send their passwords to the node unencrypted. It
// advises the variable, because the previous release refuses the flag after a rollback.
var errPlainHTTP = errors.New("without a certificate, a node serves clients on loopback only: " +
	"set --http-tls-cert and --http-tls-key, or --trusted-proxy behind a proxy that serves HTTPS, " +
	"or DAPPLE_HTTP_INSECURE=true (--http-insecure) to let passwords cross the network unencrypted")

// mayServeOtherHosts reports whether the API may listen on other addresses than loopback. Whoever passes a listener
// has chosen its address.
func (c Config) mayServeOtherHosts() bool {
	return c.HTTPTLSCert != "" || len(c.TrustedProxies) > 0 || c.HTTPInsecure || c.HTTPListener != nil
}

// apiAddress returns the address on which the API listens for the value of --http-addr or --admin-addr.
func (c Config) apiAddress(setting string) string {
	if c.mayServeOtherHosts() {
		return setting
	}
	return WithDefaultHost(setting, "127.0.0.1")
}

// WithDefaultHost adds a host to an address that has only a port, such as ":8080". It returns other texts unchanged.
func WithDefaultHost(address, host string) string {
	named, port, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	if named != "" {
		return address
	}
	return net.JoinHostPort(host, port)
}

// checkPlainHTTP returns an error if the API must stay on loopback, but other hosts are meant to reach it. It needs
// the settings without their defaults. Malformed addresses pass, because other checks report them.
func (c Config) checkPlainHTTP() error {
	if c.mayServeOtherHosts() {
		return nil
	}

	reasons := errors.Join(
		c.checkStaysLocal("http-addr", c.HTTPAddr), c.checkStaysLocal("admin-addr", c.AdminAddr), checkAdvertisesLoopback(c.HTTPAdvertise),
	)
	if reasons == nil {
		return nil
	}
	return markWrongSetting(errors.Join(reasons, errPlainHTTP))
}

// checkStaysLocal returns an error if an address to listen on is not loopback, or was not in an earlier release.
func (c Config) checkStaysLocal(setting, address string) error {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil
	}

	if host == "" && isFromEarlierRelease(c.DataDir) {
		return fmt.Errorf("%s is %s, which the earlier release that made the data in %s opened to other hosts; if the node has only local clients, set it to 127.0.0.1:%s",
			setting, address, c.DataDir, port)
	}
	if host != "" && !loopback.IsHost(host) {
		return fmt.Errorf("%s is %s, which other hosts can reach", setting, address)
	}
	return nil
}

// checkAdvertisesLoopback returns an error if a URL names another host. It does not repeat the URL, which may contain
// a password.
func checkAdvertisesLoopback(text string) error {
	u, err := url.Parse(text)
	if err != nil {
		return nil
	}

	if host := u.Hostname(); host != "" && !loopback.IsHost(host) {
		return fmt.Errorf("http-advertise names %s, so clients come from other hosts", host)
	}
	return nil
}

// isFromEarlierRelease reports whether a release that listened on all interfaces by default has made a data folder,
// or the backup in it. An unreadable folder stops the node later, with its own exit code.
func isFromEarlierRelease(dataDir string) bool {
	own, err := nodefile.LoadIdentity(dataDir)
	return err == nil && !own.LoopbackByDefault
}
