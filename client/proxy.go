package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// proxyFor returns the proxy through which a request goes, or nil if there is none or the transport does not tell.
func (c *Client) proxyFor(out *http.Request) *url.URL {
	transport, ok := c.cfg.Transport.(*http.Transport)
	if !ok || transport.Proxy == nil {
		return nil
	}
	proxy, _ := transport.Proxy(out) // the request itself reports this error
	return proxy
}

// respondingProxy returns the proxy that may have made a response itself, or nil. A response with the headers of
// Dapple or Rucio is not the proxy's, and neither is one that came through a tunnel.
func (c *Client) respondingProxy(response *http.Response) *url.URL {
	if response.Header.Get("X-Dapple-Node") != "" || response.Header.Get("ExceptionClass") != "" {
		return nil
	}
	proxy := c.proxyFor(response.Request)
	if proxy == nil {
		return nil
	}

	isTunnel := response.Request.URL.Scheme == "https" || strings.HasPrefix(proxy.Scheme, "socks")
	if isTunnel {
		return nil
	}
	return proxy
}

// describeProxy names a proxy without its user and password.
func describeProxy(proxy *url.URL) string {
	// If a password has an unescaped '/', '?' or '#', its first part is parsed as the port.
	if strings.Contains(proxy.Path+proxy.RawQuery+proxy.Fragment, "@") {
		return "a proxy whose URL is malformed"
	}
	return "the proxy " + proxy.Scheme + "://" + proxy.Host
}

// refusalOf is like errorOf, but names the proxy if the response may be the proxy's own. The message omits the proxy's
// page, which can quote the request with its passwords.
func (c *Client) refusalOf(response *http.Response) *Error {
	refusal, proxy := errorOf(response), c.respondingProxy(response)
	if proxy == nil || refusal.Class != "" {
		return refusal
	}

	asked, advice := response.Request.URL, cmp.Or(refusal.Message, "check the URL and the proxy, or add the host to NO_PROXY")
	refusal.Message = fmt.Sprintf("%s returned status %d for %s://%s: %s", describeProxy(proxy), refusal.Status, asked.Scheme, asked.Host, advice)
	refusal.mayBeFromProxy = true
	return refusal
}

// explainResponse adds the proxy's name to an error about the content of a response that may be the proxy's own.
func (c *Client) explainResponse(response *http.Response, err error) error {
	if err == nil {
		return nil
	}
	return throughProxy(c.respondingProxy(response), err)
}

// checkTunnel returns an error with the status if a proxy refuses CONNECT. Package http would report only the
// status line's text.
func checkTunnel(_ context.Context, _ *url.URL, _ *http.Request, response *http.Response) error {
	if response.StatusCode == http.StatusOK {
		return nil
	}
	return fmt.Errorf("CONNECT got %d %s", response.StatusCode, http.StatusText(response.StatusCode))
}

// throughProxy adds a proxy's name to an error. If the proxy is nil, it returns the error unchanged.
func throughProxy(proxy *url.URL, err error) error {
	if proxy == nil {
		return err
	}
	if failure, ok := errors.AsType[*url.Error](err); ok { // callers print the cause without the method and the URL
		return &url.Error{Op: failure.Op, URL: failure.URL, Err: &proxiedError{describeProxy(proxy), failure.Err}}
	}
	return &proxiedError{describeProxy(proxy), err}
}

// proxiedError is the failure of a request that went through a proxy.
type proxiedError struct {
	proxy string
	cause error
}

func (e *proxiedError) Error() string { return "through " + e.proxy + ": " + e.cause.Error() }
func (e *proxiedError) Unwrap() error { return e.cause }

// Timeout reports whether the cause is a timeout. The method of url.Error asks only its direct cause.
func (e *proxiedError) Timeout() bool { return (&url.Error{Err: e.cause}).Timeout() }
