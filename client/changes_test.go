package client_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// Changes that are gone end the list; a feed that breaks off is taken up where it was.
func TestChangesResume(t *testing.T) {
	var asked []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.Query().Get("since"))
		switch len(asked) {
		case 1:
			fmt.Fprintln(w, `{"revision":5,"kind":"did.added"}`)
			fmt.Fprint(w, `{"revision":6,"kind":"did.ad`)
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		case 2:
			fmt.Fprintln(w, `{"revision":5,"kind":"did.added"}`)
			fmt.Fprintln(w, `{"revision":6,"kind":"did.added"}`)
			fmt.Fprintln(w, `{"revision":9,"kind":"heartbeat"}`)
		default:
			w.WriteHeader(http.StatusGone)
			fmt.Fprint(w, `{"ExceptionClass":"ChangesGone","ExceptionMessage":"gone","oldest":20,"index":3}`)
		}
	}))
	defer server.Close()
	c, err := client.New(client.Config{URLs: []string{server.URL}, Token: "t"})
	require.NoError(t, err)
	defer c.Close()
	var (
		revisions []uint64
		end       error
	)
	for change, err := range c.Changes(t.Context(), client.ChangeQuery{Since: 4}) {
		if end = err; err == nil {
			revisions = append(revisions, change.Revision)
		}
	}
	require.Equal(t, []uint64{5, 6}, revisions)
	require.Equal(t, []string{"4", "5", "9"}, asked)
	require.ErrorIs(t, end, client.ErrChangesGone)
	var gone *client.Error
	require.True(t, errors.As(end, &gone))
	require.EqualValues(t, 20, gone.Oldest)
}

// A feed that cannot connect at first ends with an error, instead of retrying forever. So does one
// that stops at the present.
func TestChangesWithoutAnswer(t *testing.T) {
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	c, err := client.New(client.Config{URLs: []string{gone.URL}, Token: "t", Attempts: 2})
	require.NoError(t, err)
	defer c.Close()
	for _, present := range []bool{true, false} {
		_, err := client.Collect(c.Changes(t.Context(), client.ChangeQuery{Present: present}))
		require.ErrorContains(t, err, "GET /changes")
	}
}
