package notify

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/internal/loopback"
)

// Address holds the URL of a server that receives notifications, such as a mail server or a message broker, and the
// credentials for it.
type Address struct {
	URL *url.URL
	// User and Password are the credentials, or "" for no login.
	User, Password string
	// Plain allows sending the password without TLS to hosts other than localhost.
	Plain bool
	// TLS is the configuration of encrypted connections, or nil to trust the system's certificate authorities.
	TLS *tls.Config
	// Timeout limits one attempt to send. The default is 30 s.
	Timeout time.Duration
}

// encryptedSchemes are the schemes with TLS.
var encryptedSchemes = []string{"https", "stomps", "smtps", "smtp+starttls"}

// checkURL returns an error if the URL has none of the schemes, contains credentials, or would send the password unencrypted.
func (a *Address) checkURL(schemes ...string) error {
	u := a.URL
	if u == nil || u.Host == "" || u.Hostname() == "" || !slices.Contains(schemes, u.Scheme) {
		return fmt.Errorf("%w: the address must be like %s://HOST", ErrConfig, strings.Join(schemes, "://HOST or "))
	}
	if u.User != nil {
		return fmt.Errorf("%w: the address of %s must have no user or password: give them by the flags for that", ErrConfig, u.Host)
	}
	if a.Password != "" && !a.Plain && !slices.Contains(encryptedSchemes, u.Scheme) && !loopback.IsHost(u.Hostname()) {
		return fmt.Errorf("%w: others could read the password on its way to %s://%s: use TLS", ErrConfig, u.Scheme, u.Host)
	}
	return nil
}

// hostPort returns the address to connect to. port is the default if the URL has none.
func (a *Address) hostPort(port string) string {
	if a.URL.Port() != "" {
		port = a.URL.Port()
	}
	return net.JoinHostPort(a.URL.Hostname(), port)
}

// tlsConfig returns the TLS configuration for connections to the URL's host.
func (a *Address) tlsConfig() *tls.Config {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if a.TLS != nil {
		config = a.TLS.Clone()
	}
	if config.ServerName == "" {
		config.ServerName = a.URL.Hostname()
	}
	return config
}
