package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSelectedRowsExist(t *testing.T) {
	rows, err := (&matrixCmd{Repeat: 1}).chooseRows()
	require.NoError(t, err)
	require.Len(t, rows, len(selectedRows))
}

func TestMatrixAcceptsOnlyWholeResponsesAndRefusals(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/whole":
			fmt.Fprint(w, "12345")
		case "/short":
			fmt.Fprint(w, "123")
		case "/dropped":
			panic(http.ErrAbortHandler)
		case "/refused":
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
		case "/unavailable":
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(server.Close)
	site := &matrixSite{node: processAt(server, nil), certificate: &loopbackCertificate{}}
	connection := site.newConnection(plainHTTP1, 0)
	connection.transport.DialContext = nil // only Linux has the other loopback addresses
	t.Cleanup(connection.close)

	for _, c := range []struct {
		target               string
		isAllowed, isSuccess bool
	}{{"/whole", true, true}, {"/refused", true, false}, {"/short", false, false}, {"/unavailable", false, false}, {"/dropped", false, false}} {
		var tally matrixTally
		tally.add(connection.send(t.Context(), matrixRequest{method: http.MethodGet, target: c.target, length: 5}, "", false))

		assert.Equal(t, c.isAllowed, tally.check(false) == nil, c.target)
		assert.Equal(t, c.isSuccess, tally.check(true) == nil, c.target)
	}
}
