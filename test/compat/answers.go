package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Answer is what a release said to a request. Body has the JSON values of the answer, of which a
// stream has many.
type Answer struct {
	Method  string            `json:"method"`
	Path    string            `json:"path"`
	Body    string            `json:"body,omitempty"`
	Headers map[string]string `json:"headers,omitempty"` // those of the request
	Status  int               `json:"status"`
	Values  []any             `json:"values,omitempty"`
}

// client sends requests to one node.
type client struct {
	http       *http.Client
	url, token string
}

func newClient(url string) client {
	return client{http: &http.Client{Timeout: time.Minute}, url: url}
}

// logIn returns the token that a login gets.
func (c client) logIn(ctx context.Context, login map[string]string) (string, error) {
	a, header, err := c.ask(ctx, Answer{Method: http.MethodGet, Path: "/auth/userpass", Headers: login})
	if err == nil && a.Status != http.StatusOK {
		err = fmt.Errorf("login %v: %d %s", login, a.Status, text(a.Values))
	}
	return header.Get("X-Rucio-Auth-Token"), err
}

// ask fills in what a node answers to a request. Its own headers win over the client's token.
func (c client) ask(ctx context.Context, a Answer) (Answer, http.Header, error) {
	request, err := http.NewRequestWithContext(ctx, a.Method, c.url+a.Path, strings.NewReader(a.Body))
	if err != nil {
		return a, nil, err
	}
	request.Header.Set("X-Rucio-Auth-Token", c.token)
	for name, value := range a.Headers {
		request.Header.Set(name, value)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return a, nil, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return a, nil, err
	}
	a.Status, a.Values = response.StatusCode, values(content)
	return a, response.Header, nil
}

// values returns the JSON values of an answer, or its text if it is something else.
func values(content []byte) []any {
	var all []any
	for d := json.NewDecoder(bytes.NewReader(content)); ; {
		d.UseNumber()
		var value any
		err := d.Decode(&value)
		if errors.Is(err, io.EOF) {
			return all
		}
		if err != nil {
			return []any{string(content)}
		}
		if fields, ok := value.(map[string]any); ok && fields["kind"] == "heartbeat" {
			continue // it says where a reader of the changes stands now
		}
		all = append(all, value)
	}
}

// differences says how an answer differs from that of a release, one line for each place.
// What has come besides is no difference.
func (a Answer) differences(now Answer) []string {
	if a.Status != now.Status {
		return []string{fmt.Sprintf("status: %d became %d", a.Status, now.Status)}
	}
	if a.Status >= 400 { // the class is part of the contract, the message is for people
		a.Values, now.Values = []any{class(a)}, []any{class(now)}
	}
	return compare("", a.Values, now.Values)
}

func class(a Answer) any {
	if len(a.Values) == 1 {
		if fields, ok := a.Values[0].(map[string]any); ok {
			return fields["ExceptionClass"]
		}
	}
	return nil
}

func compare(place string, before, now any) []string {
	switch before := before.(type) {
	case map[string]any:
		fields, ok := now.(map[string]any)
		if !ok {
			break
		}
		var found []string
		for name, value := range before {
			if field, there := fields[name]; there {
				found = append(found, compare(place+"."+name, value, field)...)
			} else {
				found = append(found, place+"."+name+": gone")
			}
		}
		slices.Sort(found)
		return found
	case []any:
		items, ok := now.([]any)
		if !ok {
			break
		}
		if len(items) != len(before) {
			return append(lacking(place, "gone", before, items), lacking(place, "new", items, before)...)
		}
		var found []string
		for i, value := range before {
			found = append(found, compare(fmt.Sprintf("%s[%d]", place, i), value, items[i])...)
		}
		return found
	}
	if reflect.DeepEqual(before, now) {
		return nil
	}
	return []string{fmt.Sprintf("%s: %s became %s", place, text(before), text(now))}
}

// lacking says which items of a list another one has not.
func lacking(place, what string, items, other []any) (found []string) {
	for _, item := range items {
		if !slices.ContainsFunc(other, func(one any) bool { return reflect.DeepEqual(one, item) }) {
			found = append(found, fmt.Sprintf("%s %s: %s", place, what, text(item)))
		}
	}
	return found
}

func text(value any) string {
	b, err := json.Marshal(value)
	if err != nil {
		return err.Error()
	}
	return string(b)
}
