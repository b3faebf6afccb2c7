package node

import (
	"errors"
	"net/url"
	"strconv"
	"strings"
)

// errNotBaseURL does not repeat the setting, which may contain a password.
var errNotBaseURL = errors.New("http-advertise is not a URL that clients can use: write it like https://HOST:PORT")

// checkHTTPAdvertise returns an error if clients could not use the URL that the setting gives. A node starts with
// such a URL, because it only passes it on. "" passes.
func checkHTTPAdvertise(text string) error {
	if text == "" {
		return nil
	}
	u, err := url.Parse(text)
	if err != nil {
		return errNotBaseURL
	}

	isWeb := u.Scheme == "http" || u.Scheme == "https"
	if !isWeb || u.Hostname() == "" || strings.ContainsAny(text, "?#") {
		return errNotBaseURL
	}
	if u.Port() == "" {
		return nil
	}

	if port, _ := strconv.Atoi(u.Port()); port < 1 || port > 65535 { // the parser has allowed only digits
		return errNotBaseURL
	}
	return nil
}
