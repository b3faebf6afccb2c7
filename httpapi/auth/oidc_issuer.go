package auth

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
)

const (
	// issuerTimeout is the timeout of every request to an issuer.
	issuerTimeout = 5 * time.Second
	// issuerRetry is the delay before an issuer that did not respond is asked again, so that its failure
	// does not hold up requests.
	issuerRetry = 10 * time.Second
	// keysFresh is the time for which keys are cached before the issuer is asked again. A withdrawn key
	// stays trusted for up to this time. The WLCG profile allows 1 to 6 hours.
	keysFresh = time.Hour
	// keysStale is the maximum time for which cached keys are used while their issuer does not respond.
	keysStale = 48 * time.Hour
)

// oidcIssuer is an issuer of OpenID Connect tokens that the operator trusts. Its keys are found
// when they are first needed.
type oidcIssuer struct {
	url string
	// audiences are the accepted audiences. A token must name at least one.
	audiences []string
	client    *http.Client
	now       func() time.Time

	mu       sync.Mutex
	provider *oidc.Provider
	found    time.Time // time of the last successful OIDC discovery
	failure  error     // error of the last failed OIDC discovery
	retry    time.Time
}

func newOIDCIssuer(url string, audiences []string, refused func()) *oidcIssuer {
	return &oidcIssuer{
		url: url, audiences: audiences, now: time.Now,
		client: &http.Client{Timeout: issuerTimeout, Transport: newIssuerTransport(refused)},
	}
}

// newOIDCIssuers creates issuers from a map of issuer URLs to comma-separated accepted audiences. refused
// is called for each request to an issuer that the rate limit suppresses.
func newOIDCIssuers(audiences map[string]string, refused func()) (map[string]*oidcIssuer, error) {
	all := make(map[string]*oidcIssuer, len(audiences))
	for url, texts := range audiences {
		// texts is a comma-separated list of audiences. Also accept all of it as one audience, because an audience
		// may contain a comma.
		accepted := []string{texts}
		for text := range strings.SplitSeq(texts, ",") {
			accepted = append(accepted, strings.TrimSpace(text))
		}
		if url == "" || slices.Contains(accepted, "") {
			return nil, fmt.Errorf("OIDC issuer %q needs a URL and an audience, not %q", url, texts)
		}
		all[url] = newOIDCIssuer(url, accepted, refused)
	}
	return all, nil
}

// errRecentlyUnreachable is returned without contacting an issuer if a request to it failed so recently that the
// retry delay (issuerRetry) has not passed.
var errRecentlyUnreachable = errors.New("it did not answer a moment ago")

// discoverProvider returns the issuer's endpoints and keys. It runs OIDC discovery on first use, and again when the
// cached result is older than keysFresh.
func (i *oidcIssuer) discoverProvider() (*oidc.Provider, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	now := i.now()
	if i.provider != nil && now.Sub(i.found) < keysFresh {
		return i.provider, nil
	}
	if now.Before(i.retry) {
		return nil, errors.Join(errRecentlyUnreachable, i.failure)
	}
	// Use a context that never ends, because the provider keeps it to fetch signing keys later. The HTTP client's
	// timeout bounds each fetch.
	provider, err := oidc.NewProvider(oidc.ClientContext(context.Background(), i.client), i.url)
	if err != nil {
		i.failure, i.retry = err, now.Add(issuerRetry)
		return nil, err
	}
	i.provider, i.found = provider, now
	return provider, nil
}

// verifyToken checks the signature, issuer, expiry and subject of a token. The caller checks the audience,
// unless it passes a client id.
func (i *oidcIssuer) verifyToken(ctx context.Context, provider *oidc.Provider, text, clientID string, now func() time.Time) (*oidc.IDToken, error) {
	token, err := provider.Verifier(&oidc.Config{
		ClientID: clientID, SkipClientIDCheck: clientID == "", Now: now,
		// Accept all asymmetric algorithms. The issuer's discovery document is no guide, because it lists at most
		// the algorithms of ID tokens, not those of access tokens.
		SupportedSigningAlgs: []string{
			oidc.RS256, oidc.RS384, oidc.RS512, oidc.PS256, oidc.PS384, oidc.PS512, oidc.ES256, oidc.ES384, oidc.ES512, oidc.EdDSA,
		},
	}).Verify(ctx, text)
	if err != nil {
		return nil, err
	}
	if token.Subject == "" { // without a subject, all users of the issuer would share one identity
		return nil, errors.New("the token has no 'sub', so it names no user; in Keycloak, give the client the scope 'basic'")
	}
	token.Issuer = i.url // use the configured URL, because Google spells its issuer in two ways
	return token, nil
}

// acceptsAudience reports whether a token is meant for this catalogue.
func (i *oidcIssuer) acceptsAudience(token *oidc.IDToken) bool {
	return slices.ContainsFunc(token.Audience, func(audience string) bool { return slices.Contains(i.audiences, audience) })
}
