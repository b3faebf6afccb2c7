package operate

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// This file repeats the rules of client/proxy.go, because package client may import no other package of this module.

// proxyFor returns the proxy through which a request goes, or nil.
func proxyFor(web *http.Client, request *http.Request) *url.URL {
	transport, ok := web.Transport.(*http.Transport)
	if !ok || transport.Proxy == nil {
		return nil
	}
	proxy, _ := transport.Proxy(request) // the request itself reports this error
	return proxy
}

// mayBeFromProxy reports whether a proxy, which may be nil, can have made a response itself. A response with a node's
// headers is not the proxy's, and neither is one that came through a tunnel.
func mayBeFromProxy(response *http.Response, proxy *url.URL) bool {
	if proxy == nil {
		return false
	}
	isFromNode := response.Header.Get("X-Dapple-Node") != "" || response.Header.Get("ExceptionClass") != ""
	isTunnel := response.Request.URL.Scheme == "https" || strings.HasPrefix(proxy.Scheme, "socks")
	return !isFromNode && !isTunnel
}

// describeProxy names a proxy without its user and password.
func describeProxy(proxy *url.URL) string {
	// If a password has an unescaped '/', '?' or '#', its first part is parsed as the port.
	if strings.Contains(proxy.Path+proxy.RawQuery+proxy.Fragment, "@") {
		return "a proxy whose URL is malformed"
	}
	return "the proxy " + proxy.Scheme + "://" + proxy.Host
}

// checkTunnel returns an error with the status if a proxy refuses CONNECT.
func checkTunnel(_ context.Context, _ *url.URL, _ *http.Request, response *http.Response) error {
	if response.StatusCode == http.StatusOK {
		return nil
	}
	return fmt.Errorf("CONNECT got %d %s", response.StatusCode, http.StatusText(response.StatusCode))
}
