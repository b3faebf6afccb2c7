package client

import (
	"fmt"
	"net/http"
	"net/url"
)

const maxRedirects = 10

// checkRedirect follows a redirect only within the same server, because package http would send the token and
// password to any other. It also refuses a redirect that changes the method, because a write would become a read and
// seem to have worked. The caller then receives the redirect as the response, and redirectedTo turns it into an
// error message.
func checkRedirect(next *http.Request, via []*http.Request) error {
	last := via[len(via)-1]
	if len(via) >= maxRedirects || next.Method != last.Method || !staysOnServer(last.URL, next.URL) {
		return http.ErrUseLastResponse
	}
	return nil
}

// staysOnServer reports whether a redirect stays on the same server. A redirect from http to https on the same host does.
func staysOnServer(from, to *url.URL) bool {
	return from.Scheme == to.Scheme && from.Host == to.Host ||
		from.Scheme == "http" && to.Scheme == "https" && from.Hostname() == to.Hostname()
}

// redirectedTo returns the error message for a redirect that was not followed, or "" for any other response.
func redirectedTo(response *http.Response) string {
	to, err := response.Location()
	if err != nil || response.StatusCode/100 != 3 {
		return ""
	}
	asked := response.Request.URL
	return fmt.Sprintf("%s://%s redirects to %s://%s%s, which was not followed: if that is the catalogue, log in there or pass its URL",
		asked.Scheme, asked.Host, to.Scheme, to.Host, to.EscapedPath())
}
