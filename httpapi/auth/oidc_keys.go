package auth

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	// keyFetches is the number of times in a row that an issuer's keys may be fetched. After that, one
	// fetch per keyInterval is allowed. Forged tokens with unknown keys then cause few requests to the
	// issuer, and a changed key is still found soon.
	keyFetches  = 4
	keyInterval = 10 * time.Second
	// maxIssuerResponse is the maximum size of an issuer's response, in bytes.
	maxIssuerResponse = 1 << 20
	// maxIssuerRedirects bounds the redirects of one request to an issuer.
	maxIssuerRedirects = 5
)

// issuerTransport is an http.RoundTripper that fetches an OIDC issuer's configuration and keys. If requests exceed
// the rate limit or the issuer fails, it returns the last good response from its cache. Keys have a maximum age
// (keysStale), and the caller keeps each response for a further period (keysFresh). So the age of a returned
// response is at most the difference of the two.
type issuerTransport struct {
	base    http.RoundTripper
	refused func() // counts a request that the rate limit suppressed
	now     func() time.Time

	mu        sync.Mutex
	responses map[string]*cachedResponse // keyed by URL: the discovery document and the key set
}

// cachedResponse holds the rate limiter and the last good response for one URL.
type cachedResponse struct {
	fetches *rate.Limiter
	last    *http.Response // the last good response, without its body; nil if there was none
	body    []byte
	at      time.Time
}

func newIssuerTransport(refused func()) *issuerTransport {
	return &issuerTransport{base: http.DefaultTransport, refused: refused, now: time.Now, responses: map[string]*cachedResponse{}}
}

func (t *issuerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	known := t.entryFor(r.URL.String())
	if !known.fetches.Allow() {
		t.refused()
		return t.replayCached(known)
	}
	response, body, err := t.fetchDocument(r)
	if err != nil {
		if again, stale := t.replayCached(known); stale == nil {
			return again, nil
		}
		return nil, err
	}
	t.mu.Lock()
	known.last, known.body, known.at = response, body, t.now()
	t.mu.Unlock()
	return withBody(response, body), nil
}

// fetchDocument sends a request to the issuer and returns the response with its body. It fails unless the body is a
// key set or a discovery document, so that a maintenance page is never cached.
func (t *issuerTransport) fetchDocument(r *http.Request) (*http.Response, []byte, error) {
	response, err := (&http.Client{Transport: t.base, CheckRedirect: checkIssuerRedirect}).Do(r)
	if err != nil {
		return nil, nil, err
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxIssuerResponse))
	if err = errors.Join(err, response.Body.Close()); err != nil {
		return nil, nil, err
	}
	var content struct {
		Keys    []any  `json:"keys"`
		KeysURL string `json:"jwks_uri"`
	}
	if response.StatusCode != http.StatusOK || json.Unmarshal(body, &content) != nil || content.Keys == nil && content.KeysURL == "" {
		return nil, nil, fmt.Errorf("%s answers %s, without a configuration or keys", r.URL, response.Status)
	}
	return response, body, nil
}

func checkIssuerRedirect(next *http.Request, via []*http.Request) error {
	switch {
	case len(via) > maxIssuerRedirects:
		return errors.New("the issuer redirects too often")
	case via[0].URL.Scheme == "https" && next.URL.Scheme != "https":
		return errors.New("the issuer redirects from https to http")
	}
	return nil
}

func (t *issuerTransport) entryFor(url string) *cachedResponse {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.responses[url]
	if known == nil {
		known = &cachedResponse{fetches: rate.NewLimiter(rate.Every(keyInterval), keyFetches)}
		t.responses[url] = known
	}
	return known
}

// replayCached returns the cached last good response, or an error if there is none or it is too old.
func (t *issuerTransport) replayCached(known *cachedResponse) (*http.Response, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known.last == nil || t.now().Sub(known.at) > keysStale-keysFresh {
		return nil, errors.New("the issuer was asked a moment ago")
	}
	return withBody(known.last, known.body), nil
}

// withBody returns a copy of a response with a body of its own.
func withBody(response *http.Response, body []byte) *http.Response {
	again := *response
	again.Body = io.NopCloser(bytes.NewReader(body))
	return &again
}
