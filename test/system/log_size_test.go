package system

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The log obeys --log-bytes if its entries are large, and a follower that restarts during the load catches up.
func TestBulkWritesObeyLogBytes(t *testing.T) {
	t.Parallel()
	const logBytes, requests, files = 512 << 10, 240, 250
	const entryBytes = files * sha256.Size // at least
	c := newCluster(t, 3, "--log-bytes", fmt.Sprint(logBytes), "--snapshot-interval", "100ms")
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "bulk", "BULK")
	leader := c.leader(root, c.nodes...)
	follower, sent := c.others(leader)[0], 0
	register := func() {
		names := make([]string, files)
		for i := range names {
			names[i] = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, sent, i)))
		}
		root.at(leader).must(t, http.MethodPost, "/replicas", registration("BULK", "bulk", names...), http.StatusCreated)
		sent++
	}
	follower.kill()
	for sent < requests {
		register()
	}
	for _, p := range c.others(follower) {
		require.Eventually(t, func() bool {
			return (p.metric("dapple_raft_commit_index")-p.metric("dapple_raft_first_index"))*entryBytes < 2*logBytes
		}, patience, 50*time.Millisecond, "the log of %s stays too large", p.name)
	}
	follower.start()
	for end := time.Now().Add(patience); !follower.ready(); register() {
		require.True(t, time.Now().Before(end), "the follower does not catch up")
	}
	follower.awaitSnapshot()
	c.requireEqualDigests(root)
	require.Equal(t, sent*files, root.at(follower).filesUsed(t, "BULK"))
}
