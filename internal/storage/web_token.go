package storage

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/loopback"
)

// addCredentials sets a request's Authorization header: the password for its server if there is one, or else the
// bearer token if that may be sent to the host. asked is the URL before any redirect.
func (w *web) addCredentials(request *http.Request, asked *url.URL) {
	request.Header.Del("Authorization")
	login, withheld := w.findPassword(request.URL)
	if user, password, _ := strings.Cut(login, ":"); login != "" {
		request.SetBasicAuth(user, password)
	}
	if login != "" || withheld != "" {
		return
	}
	if token, why := w.findToken(request.URL, asked); token != "" && why == "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
}

// findToken returns the bearer token for a URL, or "". If the token must not be sent there, withheld is the
// reason. asked is the URL before any redirect.
func (w *web) findToken(to, asked *url.URL) (token, withheld string) {
	if w.access.Token == nil {
		return "", ""
	}
	for _, one := range []struct {
		host  string
		asked *url.URL
	}{{to.Hostname(), to}, {asked.Hostname(), asked}, {"", asked}} {
		var err error
		if token, err = w.access.Token(strings.ToLower(one.host)); err != nil {
			return "", "no token is sent: " + err.Error()
		}
		if token != "" {
			return token, w.whyTokenIsWithheld(to, one.asked)
		}
	}
	return "", ""
}

// whyTokenIsWithheld returns the reason why a token must not be sent to a URL, or "" if it may.
func (w *web) whyTokenIsWithheld(to, asked *url.URL) string {
	host := strings.ToLower(to.Hostname())
	within := func(domain string) bool { return isWithin(host, domain) }
	if !within(asked.Hostname()) && !slices.ContainsFunc(w.access.TokenHosts, within) {
		return fmt.Sprintf("the token is not sent to %s, to which %s redirects: allow it with --storage-token-hosts", host, asked.Hostname())
	}
	if to.Scheme != "https" && !w.access.PlainToken && !loopback.IsHost(host) {
		return fmt.Sprintf("the token is not sent to %s over http, where others can read it: use https, or allow it with --storage-token-over-http", host)
	}
	return ""
}
