package mover

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// A lease whose answers are lost for longer than the client tries is asked for with the same key.
func TestLostLeaseIsAskedForAgain(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	asked := map[string]int{}
	catalogue := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		key := r.Header.Get("Idempotency-Key")
		if asked[key]++; asked[key] < 3 {
			w.WriteHeader(http.StatusGatewayTimeout)
		}
		_, _ = w.Write([]byte(`{"more": true}`))
	}))
	defer catalogue.Close()
	c, err := client.New(client.Config{URLs: []string{catalogue.URL}, Token: "t", Attempts: 1})
	require.NoError(t, err)
	defer c.Close()
	m := newWorker(Config{Client: c, Lease: time.Hour, Idle: time.Millisecond, Logger: slog.New(slog.DiscardHandler)}, nil)
	for range 2 {
		var answer struct{ More bool }
		require.NoError(t, m.askForJobs(t.Context(), "transfers", client.Lease{}, &answer))
		require.True(t, answer.More)
	}
	require.Len(t, asked, 2, "each lease has one key")
	m.cfg.Lease = 0
	require.ErrorIs(t, m.askForJobs(t.Context(), "transfers", client.Lease{}, nil), client.ErrUnknownOutcome, "that lease would have ended")
}
