package auth

import (
	"crypto/x509"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/internal/settings"
)

// Service authenticates requests, and issues tokens to clients that log in. It is safe for concurrent use.
type Service struct {
	shared     *edge.Shared
	tokens     *tokens
	loginQueue *passwordQueue
	hashQueue  *passwordQueue
	loginLimit *loginLimit
	issuers    map[string]*oidcIssuer
	scopes     []string // scopes that OIDC tokens must have
	clients    []*oidcClient
	exchanges  limits.Pool // limits, per client network, the logins that wait for an OIDC issuer's response
	// clientAuthorities is a function, because the node reloads the authorities.
	clientAuthorities func() *x509.CertPool
	// passwordLength is the minimum number of characters in a new password.
	passwordLength int
	logins         *prometheus.CounterVec
	failedLogins   *edge.RefusalLog
	refusedTokens  *edge.RefusalLog
	expiredKeys    *edge.RefusalLog
	// ignoredCertificate ensures that the warning about an untrusted proxy's certificate headers is logged
	// only once.
	ignoredCertificate sync.Once
}

// New returns the authentication service of a node. It fails if an OIDC issuer lacks its URL or audience, or if the
// node already has such a service. clientAuthorities returns the authorities that may sign client certificates, or nil.
func New(shared *edge.Shared, clientAuthorities func() *x509.CertPool, cfg Config) (*Service, error) {
	settings.SetDefaults(&cfg.Limits)
	s := &Service{
		shared: shared, clientAuthorities: clientAuthorities, passwordLength: cfg.PasswordLength, scopes: cfg.OIDCScopes,
		exchanges:  limits.Pool{Share: maxExchangesPerSource},
		loginQueue: newPasswordQueue(limitLoginQueue, cfg.Logins, cfg.Hashes), hashQueue: newPasswordQueue(limitHashQueue, maxWaitingHashes, cfg.Hashes),
		failedLogins:  edge.NewRefusalLog(shared.Logger(), "a login has failed"),
		refusedTokens: edge.NewRefusalLog(shared.Logger(), "a revoked or invalid token or API key was refused"),
		expiredKeys:   edge.NewRefusalLog(shared.Logger(), "an expired API key was refused"),
		logins: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "dapple_http_logins_total",
			Help: "Attempts to log in, by method (userpass, x509 or oidc) and outcome: ok, undecided (the client must choose an account), refused, overloaded or failed.",
		}, []string{"method", "outcome"}),
	}
	s.startMetricsAtZero()

	var err error
	if s.tokens, err = newTokens(shared, cfg.TokenLifetime); err != nil {
		return nil, err
	}
	s.tokens.loginLifetime = cfg.LoginLifetime
	if cfg.OIDCLifetime > 0 {
		s.tokens.oidcLifetime = cfg.OIDCLifetime
	}
	if s.loginLimit, err = newLoginLimit(cfg.LoginFailures, cfg.LoginInterval, maxWaitingLogins); err != nil {
		return nil, err
	}
	tooOften := func() { shared.Refused(limitIssuerKeys) }
	if s.issuers, err = newOIDCIssuers(cfg.OIDC, tooOften); err != nil {
		return nil, err
	}
	if s.clients, err = newOIDCClients(cfg.OIDCClients, tooOften); err != nil {
		return nil, err
	}
	return s, shared.Registry().Register(s.logins)
}
