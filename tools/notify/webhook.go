package notify

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// sendTimeout bounds one attempt to deliver a batch.
const sendTimeout = 30 * time.Second

// Webhook posts batches of messages to a URL, as a JSON array.
type Webhook struct {
	address Address
	http    *http.Client
}

// NewWebhook returns a Webhook that posts to an http or https URL. If a has a user name, requests use basic
// authentication. Otherwise, a's password is sent as a bearer token.
func NewWebhook(a Address) (*Webhook, error) {
	if err := a.checkURL("http", "https"); err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = a.TLS.Clone()
	return &Webhook{address: a, http: &http.Client{
		Transport: transport, Timeout: cmp.Or(a.Timeout, sendTimeout),
		// A redirected POST may lose its body, and the page at the new address may still respond with success.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// Name returns "webhook".
func (w *Webhook) Name() string { return "webhook" }

// Close ends idle connections.
func (w *Webhook) Close() { w.http.CloseIdleConnections() }

// Send posts the messages. If the target refuses a batch, Send retries its halves until it has found the refused message.
func (w *Webhook) Send(ctx context.Context, messages []Message) (taken int, err error) {
	err = w.postBatch(ctx, messages)
	if err == nil {
		return len(messages), nil
	}
	_, refused := errors.AsType[*Refusal](err)
	if !refused || len(messages) == 1 {
		return 0, err
	}
	half := len(messages) / 2
	if taken, err = w.Send(ctx, messages[:half]); err != nil {
		return taken, err
	}
	more, err := w.Send(ctx, messages[half:])
	return taken + more, err
}

// maxResponseBytes is the maximum number of bytes read from a response.
const maxResponseBytes = 4096

func (w *Webhook) postBatch(ctx context.Context, messages []Message) error {
	body, err := json.Marshal(messages)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, w.address.URL.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "dapple")
	switch {
	case w.address.User != "":
		request.SetBasicAuth(w.address.User, w.address.Password)
	case w.address.Password != "":
		request.Header.Set("Authorization", "Bearer "+w.address.Password)
	}
	answer, err := w.http.Do(request)
	if err != nil {
		if named, ok := errors.AsType[*url.Error](err); ok {
			err = named.Err // unwrap the error, because its text contains the webhook's URL, which may be secret
		}
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxResponseBytes))
	if err != nil {
		return fmt.Errorf("the response was interrupted: %w", err)
	}
	return checkResponse(answer, strings.TrimSpace(string(text)))
}

// checkResponse returns an error unless a webhook's response confirms that the messages have arrived.
func checkResponse(answer *http.Response, text string) error {
	switch answer.StatusCode {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return &Refusal{Reason: fmt.Sprintf("%s: %.300s", answer.Status, text)}
	}
	switch {
	case answer.StatusCode >= 300 && answer.StatusCode < 400:
		return fmt.Errorf("the webhook redirects to %q: give that address", answer.Header.Get("Location"))
	case answer.StatusCode < 200 || answer.StatusCode >= 300:
		return fmt.Errorf("the webhook answered %s: %.300s", answer.Status, text)
	case isPage(text):
		return fmt.Errorf("the webhook answered %s with a web page, such as that of a login or a proxy: %.300s", answer.Status, text)
	}
	return nil
}

// isPage reports whether a text is an HTML page.
func isPage(text string) bool {
	start := strings.ToLower(text[:min(len(text), len("<!doctype html"))])
	return start == "<!doctype html" || strings.HasPrefix(start, "<html")
}
