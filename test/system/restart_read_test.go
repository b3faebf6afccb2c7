package system

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A node opens its port before it takes part in the cluster. Its first response must still have every acknowledged write.
func TestFirstReadAfterARestart(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			c := newCluster(t, size, "--index-timeout", "20s") // a busy machine may take longer than the default to start a node
			c.start()
			p := c.nodes[0]
			root := login(t, p)
			root.prepare(t, "s", "DISK")
			p.terminate() // so that the stored state has the account, and the node can serve it at once
			p.start()
			c.waitReady(c.nodes...)
			root.must(t, http.MethodPost, "/dids/s/last", map[string]any{"type": "DATASET"}, http.StatusCreated)
			p.kill()
			p.start()
			var status int
			require.Eventually(t, func() bool {
				var err error
				status, _, err = root.do(t.Context(), http.MethodGet, "/dids/s/last", nil)
				return err == nil && status != http.StatusServiceUnavailable
			}, patience, time.Millisecond)
			require.Equal(t, http.StatusOK, status)
		})
	}
}
