package mutation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
)

// check returns what is wrong with an answer.
func (m *mutated) check(got *reply) error {
	switch {
	case got.ofServer():
		return nil
	case got.status >= 500 && !m.mayFail(got):
		return fmt.Errorf("a failure of the server: %d %.300s", got.status, got.body)
	case got.status >= 400:
		return checkError(got)
	case strings.HasPrefix(got.header.Get("Content-Type"), "application/json") && !json.Valid(got.body):
		return fmt.Errorf("no JSON: %.300q", got.body)
	case strings.HasPrefix(got.header.Get("Content-Type"), "application/x-json-stream"):
		for line := range bytes.Lines(got.body) {
			if !json.Valid(line) {
				return fmt.Errorf("a line is not JSON: %.300q", line)
			}
		}
	}
	return nil
}

// mayFail reports whether a status of 500 and above is one that is part of the API.
func (m *mutated) mayFail(got *reply) bool {
	switch got.status {
	case http.StatusServiceUnavailable, http.StatusInsufficientStorage:
		return true
	case http.StatusGatewayTimeout: // the leader may change during a write
		return bytes.Contains(got.body, []byte("outcome unknown"))
	case http.StatusInternalServerError: // Rucio's answer to changes of replicas that are not allowed
		return strings.HasPrefix(m.operation.Path, "/replicas") && bytes.Contains(got.body, []byte(`"UnsupportedOperation"`))
	}
	return false
}

// checkError returns what keeps a client from making its exception of an error.
func checkError(got *reply) error {
	var body struct{ ExceptionClass, ExceptionMessage string }
	if err := json.Unmarshal(got.body, &body); err != nil {
		return fmt.Errorf("an error that is not JSON: %d %.300q", got.status, got.body)
	}
	class := got.header.Get("ExceptionClass")
	if body.ExceptionClass == "" || body.ExceptionMessage == "" || class != body.ExceptionClass {
		return fmt.Errorf("an error without class or message: %d, header %q, body %.300s", got.status, class, got.body)
	}
	return nil
}
