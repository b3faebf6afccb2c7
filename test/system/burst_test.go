package system

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// An ordinary account sends hundreds of small, costly requests to all nodes at once. Few of them run before the
// writes of another account.
func TestBurstOfCostlyRequests(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	const burst, files = 450, 5000
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "s", "A_SCRATCHDISK")
	root.must(t, http.MethodPut, "/cluster/settings/share/work", map[string]any{"value": "20000"}, 200)
	ann, eve := root.plainAccount(t, "ann"), root.plainAccount(t, "eve")
	names := make([]string, files)
	for i := range names {
		names[i] = fmt.Sprint("f", i)
	}
	all := registration("A_SCRATCHDISK", "user.eve", names...)
	eve.must(t, http.MethodPost, "/dids/user.eve/set", map[string]any{"type": "DATASET"}, 201)
	root.must(t, http.MethodPost, "/dids/user.eve/set/dids", map[string]any{"rse": all["rse"], "dids": all["files"]}, 201)

	ctx, cancel := context.WithCancel(t.Context())
	var senders sync.WaitGroup
	defer senders.Wait()
	defer cancel()
	var done atomic.Int64
	for i := range burst {
		senders.Go(func() {
			body := map[string]any{"value": fmt.Sprint(i), "recursive": true}
			if status, _, _ := eve.at(c.nodes[i%3]).do(ctx, http.MethodPost, "/dids/user.eve/set/meta/project", body); status == http.StatusCreated {
				done.Add(1)
			}
		})
	}
	require.Eventually(t, func() bool { return done.Load() > 0 }, patience, time.Millisecond)
	var longest time.Duration
	for i := range 9 {
		begun := time.Now()
		ann.at(c.nodes[i%3]).must(t, http.MethodPost, "/replicas", registration("A_SCRATCHDISK", "user.ann", names[i]), 201)
		longest = max(longest, time.Since(begun))
	}
	t.Logf("%d of %d costly requests have run; another account's writes took up to %s", done.Load(), burst, longest)
	require.Less(t, done.Load(), int64(burst/5))
	c.requireEqualDigests(root)
}
