package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"slices"
)

// Lines reads from a route whose response has one JSON value per line. Use it to get fields that
// the types of this package lack. It sends a GET, or a POST if body is not nil. The request must
// not change anything.
func Lines[T any](ctx context.Context, c *Client, parts []string, query url.Values, body any) iter.Seq2[T, error] {
	r := request{method: http.MethodGet, path: escapePath(slices.Clone(parts)...), query: query}
	if body != nil {
		r.method, r.body, r.reads = http.MethodPost, body, true
	}
	return streamLines[T](ctx, c, r)
}

// Collect reads a list to its end. It returns all items, or nil and the list's error.
func Collect[T any](list iter.Seq2[T, error]) (all []T, err error) {
	for item, err := range list {
		if err != nil {
			return nil, err
		}
		all = append(all, item)
	}
	return all, nil
}

// streamLines sends a request whose response has one JSON value per line, and yields the values as they arrive. Stopping early
// closes the connection. An interrupted response yields an error, so a list without an error is complete.
func streamLines[T any](ctx context.Context, c *Client, r request) iter.Seq2[T, error] {
	return streamItems(ctx, c, r, jsonItems[T])
}

func jsonItems[T any](answer *http.Response) func(*T) error {
	decoder := json.NewDecoder(answer.Body)
	return func(value *T) error { return decoder.Decode(value) }
}

// streamItems is like streamLines, for any format. open returns a function that decodes the next item, or returns io.EOF after the last.
func streamItems[T any](ctx context.Context, c *Client, r request, open func(*http.Response) func(*T) error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var zero T
		response, err := c.sendWithRetries(ctx, r)
		if err != nil {
			yield(zero, err)
			return
		}
		defer response.Body.Close()
		next := open(response)
		for {
			var value T
			err := next(&value)
			switch {
			case errors.Is(err, io.EOF):
				return
			case err != nil:
				yield(zero, fmt.Errorf("%s %s: the list broke off: %w", r.method, r.path, c.explainResponse(response, err)))
				return
			}
			if !yield(value, nil) {
				return
			}
		}
	}
}
