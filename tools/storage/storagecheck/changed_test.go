package storagecheck

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// trimmedFeed answers like a node whose change feed has lost the first half of its events. Each has its revision as
// its time, in seconds, and as the name of its file.
func trimmedFeed(t *testing.T, kept, last uint64) *client.Client {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		send := func(revision uint64, kind string) error {
			return json.NewEncoder(w).Encode(client.Change{
				Revision: revision, Time: time.Unix(int64(revision), 0), Kind: kind, Scope: "s", Name: fmt.Sprint(revision), New: "A",
			})
		}
		since := last
		if r.URL.Query().Has("since") {
			since, _ = strconv.ParseUint(r.URL.Query().Get("since"), 10, 64)
		}
		if since > 0 && since < kept {
			w.WriteHeader(http.StatusGone)
			return
		}
		for revision := max(since, kept) + 1; revision <= last; revision++ {
			if send(revision, "replica-changed") != nil { // the client has gone
				return
			}
		}
		_ = send(last, client.KindHeartbeat)
	}))
	t.Cleanup(server.Close)
	c, err := client.New(client.Config{URLs: []string{server.URL}, Token: "token"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// A feed that was trimmed still tells what has changed since a time that it reaches back to.
func TestChangesOfATrimmedFeed(t *testing.T) {
	t.Parallel()
	const kept, last = 60_000, 100_000
	for since, want := range map[int64]bool{kept - 10: true, kept + 1: true, kept + 2: false, last - 100: false} {
		changed, err := readChanges(t.Context(), trimmedFeed(t, kept, last), rse, time.Unix(since, 0))
		require.NoError(t, err)
		require.Equal(t, want, changed.all, since)
		require.Equal(t, want, changed.has("s", fmt.Sprint(since-1)))
		require.True(t, changed.has("s", fmt.Sprint(since)))
	}
}
