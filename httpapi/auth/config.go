package auth

import (
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// The names of this package's limits, which label refusals in metrics.
const (
	limitLogin      limits.Limit = "login"        // failed logins of one user from one source address
	limitLoginQueue limits.Limit = "login_queue"  // logins that wait for their password check
	limitHashQueue  limits.Limit = "new_password" // new passwords that wait to be hashed
	limitIssuerKeys limits.Limit = "oidc_keys"    // rate of requests for an OIDC issuer's keys and configuration
	// limitIssuerLogins names the limit on concurrent logins from one client network that wait for a response from
	// an OIDC issuer.
	limitIssuerLogins limits.Limit = "oidc_logins"
)

// Config configures the logins and tokens of a Service.
type Config struct {
	// Limits bounds tokens and logins. It is a separate struct because `dapple dev` accepts these settings too.
	Limits `kong:"-"`

	PasswordLength int               `name:"password-min-length" shared:"" default:"8" help:"Minimum length of a new password. Existing passwords stay valid. A short first password of root only causes a warning."`
	OIDC           map[string]string `name:"oidc-issuer" shared:"" help:"Issuers whose OpenID Connect tokens are accepted, each with the audience that its tokens must have. Separate several audiences with commas." placeholder:"URL=AUDIENCE"`
	OIDCScopes     []string          `name:"oidc-scope" shared:"" env:"DAPPLE_OIDC_SCOPE" help:"Scopes that the tokens of OpenID Connect issuers must have."`

	OIDCClients  string        `name:"oidc-client-file" help:"File with the issuers at which users log in with a browser, and the client id and secret for each, in the format of Rucio's idpsecrets.json." placeholder:"FILE"`
	OIDCLifetime time.Duration `name:"oidc-login-lifetime" shared:"" default:"12h" help:"Lifetime of a browser login at an OpenID Connect issuer."`
}

// Check returns an error if the OIDC issuers or the OIDC client file are invalid. It contacts no issuer.
func (c *Config) Check() error {
	_, issuersErr := newOIDCIssuers(c.OIDC, nil)
	_, clientsErr := newOIDCClients(c.OIDCClients, nil)
	return errors.Join(issuersErr, clientsErr)
}

// LongestLogin returns the longest time for which any login stays valid, whether or not it uses OIDC. The parameter
// other is the lifetime of logins that do not use OIDC.
func (c *Config) LongestLogin(other time.Duration) time.Duration {
	if c.OIDCClients == "" {
		return other
	}
	return max(other, c.OIDCLifetime)
}

// Limits holds the lifetimes of tokens and logins, and the limits on login attempts. A zero field takes its
// default.
type Limits struct {
	TokenLifetime time.Duration `name:"token-lifetime" shared:"" default:"1h" help:"Lifetime of a token. Set the same value on all nodes."`
	LoginLifetime time.Duration `name:"login-lifetime" shared:"" default:"168h" help:"How long clients can renew a password login. A value of at most --token-lifetime disables renewal. Set the same value on all nodes."`
	LoginFailures int           `name:"login-failures" default:"10" help:"Wrong passwords in a row, for one user from one source, before the user is limited to one attempt per --login-interval. After four times as many failures from one source, the limit applies to every user from that source."`
	LoginInterval time.Duration `name:"login-interval" default:"6s" help:"Time between attempts after too many wrong passwords."`
	// Logins is the maximum number of logins that may wait for the password check; others get 503.
	Logins int `kong:"-" default:"32"`
	// Hashes, if positive, caps the number of passwords that are checked at once, which is one per two cores.
	Hashes int `kong:"-"`
}
