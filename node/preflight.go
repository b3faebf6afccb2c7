package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/httpapi"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/signing"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node/tracing"
)

// CheckConfig returns an error for each setting with which a node would not start, and for each file that a setting
// names and that the node could not use. It logs warnings to cfg.Logger. It changes nothing, contacts neither nodes nor
// stores, and works while a node runs with the same ports and data folder.
func CheckConfig(ctx context.Context, cfg Config) error {
	givenErr := errors.Join(cfg.checkExposure(), checkHTTPAdvertise(cfg.HTTPAdvertise)) // before defaults replace the given values
	cfg, err := cfg.withDefaults()
	if err != nil {
		return errors.Join(givenErr, err)
	}

	cfg.warnOfLogFolders()
	return halt.ExplainReadOnly(errors.Join(
		givenErr, cfg.checkDataFolder(), cfg.checkListeners(ctx), cfg.checkCluster(), cfg.checkAPI(), cfg.checkLogs(ctx), cfg.checkBackupPlace(),
	))
}

// checkExposure returns an error for each setting that would show passwords or keys to others.
func (c Config) checkExposure() error {
	return errors.Join(c.checkPlainHTTP(), c.checkSecretFiles())
}

// inSetting adds the name of a setting to an error. It returns nil for nil.
func inSetting(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", name, err)
}

// checkListeners checks that the addresses to listen on belong to this host, and differ.
func (c Config) checkListeners(ctx context.Context) error {
	var problems []error
	taken := map[string]*net.TCPAddr{}
	for _, setting := range [...]struct{ name, address string }{
		{"http-addr", c.HTTPAddr}, {"cluster-addr", c.ClusterAddr}, {"admin-addr", c.AdminAddr}, {"debug-addr", c.DebugAddr},
	} {
		if setting.address == "" {
			continue
		}
		address, err := localAddress(ctx, setting.address)
		if err != nil {
			problems = append(problems, inSetting(setting.name, err))
			continue
		}

		for other, otherAddress := range taken {
			if isSamePort(address, otherAddress) {
				problems = append(problems, fmt.Errorf("%s and %s have the same port, %d", other, setting.name, address.Port))
			}
		}
		taken[setting.name] = address
	}

	if debug := taken["debug-addr"]; debug != nil && !debug.IP.IsLoopback() {
		problems = append(problems, inSetting("debug-addr", errDebugOpen))
	}
	return errors.Join(problems...)
}

// localAddress resolves an address to listen on. It tries the host with a free port, because a running node has the
// address's own port.
func localAddress(ctx context.Context, text string) (*net.TCPAddr, error) {
	address, err := net.ResolveTCPAddr("tcp", text)
	if err != nil {
		return nil, err
	}
	anyPort := net.TCPAddr{IP: address.IP, Zone: address.Zone}
	if anyPort.IP == nil || anyPort.IP.IsUnspecified() {
		return address, nil
	}

	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", anyPort.String())
	if err != nil {
		return nil, fmt.Errorf("this host cannot listen on %s: %w", text, err)
	}
	return address, listener.Close()
}

func isSamePort(a, b *net.TCPAddr) bool {
	isAnyHost := func(ip net.IP) bool { return ip == nil || ip.IsUnspecified() }
	shareHost := isAnyHost(a.IP) || isAnyHost(b.IP) || a.IP.Equal(b.IP)
	return shareHost && a.Port == b.Port && a.Port != 0
}

// checkCluster checks the settings and files for the traffic between nodes.
func (c Config) checkCluster() error {
	settings := cluster.Config{
		NodeID: c.NodeID, Learner: c.Learner, Logger: c.Logger, Timing: c.Timing, Limits: c.ClusterLimits,
		Port:    cluster.Port{ClusterAddr: c.ClusterAddr, ClusterAdvertise: c.ClusterAdvertise},
		Joining: cluster.Joining{Join: c.Join, BootstrapExpect: c.BootstrapExpect},
	}
	if err := configureSecurity(&settings, c); err != nil {
		return err
	}

	var certificateErr error
	if settings.TLS != nil {
		_, certificateErr = settings.TLS.Loader.UsableUntil(certfiles.Nodes)
	}
	return errors.Join(cluster.CheckConfig(settings), inSetting("cluster-tls-cert", certificateErr))
}

// checkAPI checks the settings and files for serving clients.
func (c Config) checkAPI() error {
	_, trustedErr := parsePrefixes("trusted-proxy", c.TrustedProxies)
	_, certifyingErr := parsePrefixes("certificate-proxy", c.CertificateProxies)

	apiErr := httpapi.CheckConfig(httpapi.Config{
		Config: edge.Config{DefaultConsistency: c.DefaultConsistency, CORSOrigins: c.CORSOrigins},
		Auth:   c.Auth, GeoIPDatabase: c.GeoIPDatabase, Signer: signing.Signer{Keys: c.StoreKeys},
	})

	return errors.Join(trustedErr, certifyingErr, apiErr, c.checkHTTPS())
}

// checkHTTPS checks the files for HTTPS. A node also starts with a certificate that clients refuse.
func (c Config) checkHTTPS() error {
	if c.HTTPTLSCert == "" {
		return nil
	}
	loader, err := c.openHTTPSCertificates()
	if err != nil {
		return err
	}

	_, err = loader.UsableUntil(certfiles.Clients)
	return inSetting("http-tls-cert", err)
}

// checkLogs checks the log files and the address of the collector of traces.
func (c Config) checkLogs(ctx context.Context) error {
	var collectorErr error
	if c.OTLPEndpoint != "" {
		collectorErr = inSetting("otlp-endpoint", tracing.Check(ctx, tracing.Config{Endpoint: c.OTLPEndpoint, Node: c.NodeID, Logger: c.Logger}))
	}

	return errors.Join(
		inSetting("audit-log", c.checkLogFile(c.AuditLog)), inSetting("access-log", c.checkLogFile(c.AccessLog)),
		inSetting("trace-file", c.checkLogFile(c.TraceFile)), collectorErr,
	)
}

// checkBackupPlace checks the folder for scheduled backups, or the form of a bucket's address.
func (c Config) checkBackupPlace() error {
	place := c.Backups.To
	if place == "" {
		return nil
	}
	if _, err := storage.Open(place, c.Backups.S3); err != nil {
		return inSetting("backup-to", err)
	}
	if err := storage.CheckFolder(place); err != nil {
		return inSetting("backup-to", err)
	}
	if _, err := os.Stat(place); errors.Is(err, os.ErrNotExist) {
		return nil // a bucket
	}
	return inSetting("backup-to", checkFolderAccess(place))
}

// checkFirstStart checks what a node needs while it belongs to no cluster: a join token, or root's first identity.
func (c Config) checkFirstStart() error {
	token, err := c.joinToken()
	if err != nil {
		return inSetting("join-token-file", err)
	}
	if token != "" || c.Learner {
		return nil
	}

	c.RootPasswordHash = "not needed" // saves the time of hashing
	_, err = genesisBuilder(c)([16]byte{})
	hasPeers := c.BootstrapExpect > 1 || slices.ContainsFunc(c.Join, func(address string) bool { return address != c.ClusterAdvertise })
	if err != nil && hasPeers {
		c.Logger.Warn("this node can only join a cluster that another node forms", "reason", err)
		return nil
	}
	return err
}
