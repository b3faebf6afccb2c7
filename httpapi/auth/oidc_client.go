package auth

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// callbackPath is the path to which an issuer redirects browsers, as in Rucio.
const callbackPath = "/auth/oidc_code"

// oidcClient is this cluster's registration as an OAuth client at an OIDC issuer, through which users log in.
type oidcClient struct {
	// name is the name by which users choose the issuer.
	name       string
	id, secret string
	// base is the URL of the API that browsers reach, without a slash at its end.
	base   string
	issuer *oidcIssuer
	http   *http.Client
}

// registration is an entry of --oidc-client-file, which has the format of Rucio's idpsecrets.json.
type registration struct {
	Issuer       string   `json:"issuer"`
	ClientID     string   `json:"client_id"`
	ClientSecret string   `json:"client_secret"`
	RedirectURIs []string `json:"redirect_uris"`
}

// LoginIssuers returns the names of the OIDC issuers at which users can log in, the default one first.
func (c *Config) LoginIssuers() ([]string, error) {
	entries, err := readRegistrations(c.OIDCClients)
	return slices.Sorted(maps.Keys(entries)), err
}

func readRegistrations(file string) (map[string]registration, error) {
	if file == "" {
		return nil, nil
	}
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("oidc-client-file: %w", err)
	}
	var entries map[string]registration
	if err := json.Unmarshal(text, &entries); err != nil {
		return nil, fmt.Errorf("oidc-client-file: %s is not as Rucio's idpsecrets.json: %w", file, err)
	}
	return entries, nil
}

// newOIDCClients reads the OIDC client file, and returns its clients sorted by name. The first is the default for
// users who name no issuer.
func newOIDCClients(file string, refused func()) ([]*oidcClient, error) {
	entries, err := readRegistrations(file)
	if err != nil {
		return nil, err
	}
	clients := make([]*oidcClient, 0, len(entries))
	for name, entry := range entries {
		base, err := entry.baseURL()
		if err != nil {
			return nil, fmt.Errorf("oidc-client-file: the entry %q of %s %w", name, file, err)
		}
		clients = append(clients, &oidcClient{
			name: name, id: entry.ClientID, secret: entry.ClientSecret, base: base, issuer: newOIDCIssuer(entry.Issuer, nil, refused),
			// Do not follow redirects: the client secret must go only to the issuer.
			http: &http.Client{Timeout: issuerTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }},
		})
	}
	slices.SortFunc(clients, func(a, b *oidcClient) int { return cmp.Compare(a.name, b.name) })
	return clients, nil
}

// baseURL returns the API's base URL, derived from the redirect URI that is registered at the issuer.
func (r *registration) baseURL() (string, error) {
	if r.ClientID == "" || !isWebURL(r.Issuer) {
		return "", errors.New("needs 'issuer', a URL, and 'client_id'")
	}
	for _, uri := range r.RedirectURIs {
		if base, found := strings.CutSuffix(uri, callbackPath); found && isWebURL(base) {
			return base, nil
		}
	}
	return "", fmt.Errorf("needs a URL in 'redirect_uris' that ends in %s; if no user logs in with this entry, remove it", callbackPath)
}

func isWebURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "https" || u.Scheme == "http")
}

// oauthConfig returns the OAuth 2.0 configuration for the issuer.
func (c *oidcClient) oauthConfig(provider *oidc.Provider, scopes []string) *oauth2.Config {
	if !slices.Contains(scopes, oidc.ScopeOpenID) {
		scopes = append([]string{oidc.ScopeOpenID}, scopes...)
	}
	// Choose how to send the client secret. The library would try the header and then the form, which sends the
	// authorization code twice and reports the wrong error.
	var offered struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	onlyPost := provider.Claims(&offered) == nil &&
		slices.Contains(offered.Methods, "client_secret_post") && !slices.Contains(offered.Methods, "client_secret_basic")
	endpoint := provider.Endpoint()
	if endpoint.AuthStyle = oauth2.AuthStyleInHeader; c.secret == "" || onlyPost {
		endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return &oauth2.Config{ClientID: c.id, ClientSecret: c.secret, Endpoint: endpoint, RedirectURL: c.base + callbackPath, Scopes: scopes}
}

// nonceOf derives a login's OIDC nonce from the secret in the browser's cookie, which ties the ID token to that browser.
func nonceOf(secret string) string { return oauth2.S256ChallengeFromVerifier(secret) }

func errOtherBrowser() error {
	return errCannotAuthenticate("the login was begun in another browser, or this one keeps no cookies; begin again")
}

// exchangeCode redeems an authorization code at the issuer, verifies the ID token, and returns the user's
// identity.
func (s *Service) exchangeCode(ctx context.Context, c *oidcClient, code string, login *oidcLogin) (identity string, err error) {
	provider, err := c.issuer.discoverProvider()
	if err != nil {
		return "", s.reportIssuerUnreachable(c.issuer.url, err)
	}
	ctx = oidc.ClientContext(ctx, c.http)
	tokens, err := c.oauthConfig(provider, s.scopes).Exchange(ctx, code, oauth2.VerifierOption(login.Verifier))
	if err != nil {
		return "", s.exchangeFailure(c, err)
	}
	text, _ := tokens.Extra("id_token").(string)
	token, err := c.issuer.verifyToken(ctx, provider, text, c.id, s.tokens.now)
	if err != nil {
		s.shared.Logger().Warn("an OIDC issuer sent an ID token that is not valid", "issuer", c.issuer.url, "error", err)
		return "", errCannotAuthenticate("the response of the issuer %.256s is not valid: %.256s", c.issuer.url, err.Error())
	}
	if token.Nonce != login.Nonce {
		return "", errOtherBrowser()
	}
	var party struct {
		Client string `json:"azp"`
	}
	if token.Claims(&party) != nil || party.Client != "" && party.Client != c.id {
		return "", errCannotAuthenticate("the ID token is for the client %.64q, not for this cluster", party.Client)
	}
	return oidcIdentity(token), nil
}

// exchangeFailure converts a failed code exchange to an error for the client. An invalid code asks the
// user to start again; other causes are logged for the operator.
func (s *Service) exchangeFailure(c *oidcClient, err error) error {
	var answered *oauth2.RetrieveError
	switch {
	case !errors.As(err, &answered):
		return s.reportIssuerUnreachable(c.issuer.url, err)
	case answered.ErrorCode == "":
		// Report only the status, because err includes the response body, which may be a whole HTML page.
		return s.reportIssuerUnreachable(c.issuer.url, errors.New(answered.Response.Status))
	case answered.ErrorCode == "invalid_grant":
		return errCannotAuthenticate("the issuer no longer accepts this login; begin again")
	}
	s.shared.Logger().Warn("an OIDC issuer refuses this cluster as a client: compare the entry of --oidc-client-file with the issuer's registration",
		"issuer", c.issuer.url, "name", c.name, "error", answered.ErrorCode, "description", answered.ErrorDescription)
	return errCannotAuthenticate("the issuer refuses this cluster as a client (%.64s): tell its operator", answered.ErrorCode)
}
