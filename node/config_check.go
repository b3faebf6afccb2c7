package node

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/internal/openfiles"
	"github.com/dapple-catalogue/dapple/internal/settings"
)

// withDefaults checks the configuration, and returns it with its defaults and derived addresses.
func (c Config) withDefaults() (Config, error) {
	if c.NodeID == "" || c.DataDir == "" || c.HTTPAddr == "" || c.ClusterAddr == "" {
		return c, errors.New("a node needs an id, a data folder, an HTTP address and a cluster address")
	}
	if (c.HTTPTLSCert == "") != (c.HTTPTLSKey == "") || c.HTTPClientCA != "" && c.HTTPTLSCert == "" {
		return c, errors.New("HTTPS needs a certificate and a key, and client certificates need HTTPS")
	}
	if err := c.checkNumbers(); err != nil {
		return c, err
	}
	if err := checkPreferredLeaders(c.PreferredLeaders); err != nil {
		return c, err
	}
	if err := catalogue.ValidateSetting(names.SettingSchema, c.NameSchema); err != nil {
		return c, fmt.Errorf("name-schema: %w", err)
	}
	if c.FeatureLevel == nil {
		c.FeatureLevel = new(uint64(kv.NewestFeatureLevel))
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	c.DrainTime = cmp.Or(c.DrainTime, 5*time.Second)
	c.fitMemory()
	settings.SetDefaults(&c.Limits, &c.Logins, &c.LeaderWork, &c.Backups)
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	address, err := c.clusterAddress()
	if err != nil {
		return c, err
	}
	c.ClusterAddr = address
	if c.ClusterAdvertise == "" {
		address, err := advertisedAddress(c.ClusterAddr)
		if err != nil {
			return c, fmt.Errorf("cluster-advertise: %w", err)
		}
		c.ClusterAdvertise = address
	}
	c.HTTPAddr, c.AdminAddr = c.apiAddress(c.HTTPAddr), c.apiAddress(c.AdminAddr)
	if c.HTTPAdvertise == "" {
		address, err := advertisedAddress(c.HTTPAddr)
		if err != nil {
			return c, fmt.Errorf("http-advertise: %w", err)
		}
		c.HTTPAdvertise = "http://" + address
		if c.HTTPTLSCert != "" {
			c.HTTPAdvertise = "https://" + address
		}
	}
	return c, nil
}

// checkNumbers refuses numbers and times that make no sense.
func (c *Config) checkNumbers() error {
	switch {
	case c.BootstrapExpect < 0:
		return fmt.Errorf("bootstrap-expect is %d, it must not be negative", c.BootstrapExpect)
	case c.ChangesMaxBytes < 0 || c.ChangesMaxAge < 0:
		return errors.New("changes-max-bytes and changes-max-age must not be negative")
	case !(c.OTLPRatio >= 0 && c.OTLPRatio <= 1): // negated so that NaN is refused too
		return fmt.Errorf("otlp-ratio is %g, it must be from 0 to 1", c.OTLPRatio)
	case c.Limits.SlowRequest < 0:
		return fmt.Errorf("slow-request is %s, it must not be negative; a long time, such as 24h, turns the warnings off", c.Limits.SlowRequest)
	case c.Limits.ConnectionsPerSource < 0 && len(c.TrustedProxies) == 0 && c.AdminAddr == "": // proxies and that port are exempt
		return fmt.Errorf("max-connections-per-source is %d, it must not be negative, or the node would reset every connection", c.Limits.ConnectionsPerSource)
	case c.SigningKeyAge < 0:
		return fmt.Errorf("signing-key-age is %s, it must not be negative; 0 leaves the rotation of keys to you", c.SigningKeyAge)
	}
	return c.Backups.validate()
}

// limitConnections keeps client connections below the limit on open files, and logs the result.
func (c *Config) limitConnections(limit int) {
	configured := c.Limits.Connections
	budget := openfiles.ForNode(limit, configured)
	// Derive the limit per client address from the configured total of connections, not from the total as reduced
	// to fit the open-file limit. A client at its own limit has new connections refused, even health checks,
	// whereas at the total limit the server closes idle connections to admit new ones.
	c.Limits.ConnectionsPerSource = cmp.Or(c.Limits.ConnectionsPerSource, max(1, configured/4))
	c.Limits.Connections = budget.Connections
	log := c.Logger.With("max_connections", budget.Connections, "open_files_limit", limit, "reserve", budget.Reserve)
	switch {
	case budget.Short:
		log.Warn("the limit on open files is too low, and the node may run out of them: raise it to at least 8192 (ulimit -n, LimitNOFILE)")
	case budget.Connections < configured:
		log.Warn("--max-connections is lowered to fit the limit on open files: raise that limit (ulimit -n, LimitNOFILE)", "configured", configured)
	default:
		log.Info("client connections fit the limit on open files")
	}
}

// advertisedAddress returns the address at which others reach a listening address. If listen names no host,
// it uses this host's name.
func advertisedAddress(listen string) (string, error) {
	host, port, err := net.SplitHostPort(listen)
	if err != nil {
		return "", err
	}
	if ip := net.ParseIP(host); host != "" && (ip == nil || !ip.IsUnspecified()) {
		return listen, nil
	}
	if host, err = os.Hostname(); err != nil {
		return "", err
	}
	return net.JoinHostPort(host, port), nil
}

// parsePrefixes parses the IP addresses and networks of a setting.
func parsePrefixes(setting string, texts []string) ([]netip.Prefix, error) {
	all := make([]netip.Prefix, len(texts))
	for i, text := range texts {
		if address, err := netip.ParseAddr(text); err == nil {
			all[i] = netip.PrefixFrom(address.Unmap(), address.Unmap().BitLen())
			continue
		}
		prefix, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %q is not an address or a network: %w", setting, text, err)
		}
		all[i] = prefix
	}
	return all, nil
}
