package storage

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/loopback"
)

// serverName returns the name by which the password for a URL's server is looked up: the host in lower case, with
// the port unless that is the scheme's default.
func serverName(u *url.URL) string {
	if port := u.Port(); port == "" || port == map[string]string{"http": "80", "https": "443"}[u.Scheme] {
		return strings.ToLower(u.Hostname())
	}
	return strings.ToLower(u.Host)
}

// findPassword returns USER:PASSWORD for the server of a URL, or "". If a password must not or cannot be sent,
// withheld is the reason. A password is never passed on to another server after a redirect.
func (w *web) findPassword(to *url.URL) (login, withheld string) {
	if w.access.Password == nil {
		return "", ""
	}
	server := serverName(to)
	login, err := w.access.Password(server)
	switch {
	case err != nil:
		return "", "no password is sent: " + err.Error()
	case login != "" && to.Scheme != "https" && !w.access.PlainToken && !loopback.IsHost(to.Hostname()):
		return "", fmt.Sprintf("the password is not sent to %s over http, where others can read it: use https, or allow it with --storage-token-over-http", server)
	}
	return login, ""
}

// passwordHint returns advice for the user if a server's challenges ask for a password, and otherwise "".
func (w *web) passwordHint(to *url.URL, challenges []string) string {
	login, withheld := w.findPassword(to)
	switch {
	case withheld != "" || !strings.Contains(strings.ToLower(strings.Join(challenges, " ")), "basic"):
		return withheld
	case login != "":
		return "the server does not accept the user name and password in the file " + serverName(to) + " of --storage-password-folder"
	}
	return "the server asks for a password: write USER:PASSWORD into the file " + serverName(to) + " of --storage-password-folder"
}
