package system

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/compat"
)

// mixedCluster is a cluster in a rolling upgrade, in which two ordinary accounts and a site's movers work.
type mixedCluster struct {
	*cluster
	root           *client
	users          map[string]*api.Client
	deleter        *deleter
	earlier, today string   // programs
	names          []string // the files that each user has registered
	fillers        int
}

// At each step of a rolling upgrade, ordinary accounts exceed their share of work, the movers of both versions delete
// files, and the nodes have equal digests. In the end, no write is lost, and all deleted files come back.
func TestRollingUpgradeWithOrdinaryAccounts(t *testing.T) {
	onlyLong(t) // it builds the release
	t.Parallel()
	c := newMixedCluster(t)
	first, second, third := c.nodes[0], c.nodes[1], c.nodes[2]
	c.check("the release")
	c.replace(second, "")
	c.check("the new version has replayed the log of the release")
	c.sendSnapshot(first, second)
	c.check("the release has sent a snapshot")
	c.sendSnapshot(second, third)
	c.check("the new version has sent a snapshot")
	c.replace(second, c.earlier)
	c.check("the leader was rolled back")
	for _, p := range c.nodes {
		c.awaitLevel(kv.PreviousFeatureLevel)
		p.terminate()
		c.deleter.deleteWith(c.earlier)
		c.replace(p, "")
		c.check(p.name + " was upgraded")
	}
	c.awaitLevel(kv.NewestFeatureLevel)
	c.check("the level is the newest")
	require.FileExists(t, filepath.Join(c.deleter.disks, "MAIN", ".dapple-trash", "marker"))
	c.deleter.restoreAll(c.today)
	c.requireEqualDigests(c.root)
	for user := range c.users {
		require.Len(t, c.root.existing(t, "user."+user, c.names), len(c.names))
	}
}

func newMixedCluster(t *testing.T) *mixedCluster {
	t.Helper()
	c := &mixedCluster{earlier: compat.PreviousProgram(t), users: map[string]*api.Client{}}
	c.cluster = newCluster(t, 3, "--log-bytes", "1", "--snapshot-interval", "500ms")
	var err error
	c.today, err = buildBinary()
	require.NoError(t, err)
	for _, p := range c.nodes {
		p.program = c.earlier
	}
	c.start()
	c.root = login(t, c.nodes[0])
	c.waitVoters(c.root, 3)
	c.root.prepare(t, "filler", "A_SCRATCHDISK")
	c.root.must(t, http.MethodPut, "/cluster/settings/share/work", map[string]any{"value": "2000"}, 200)
	c.deleter = newDeleter(t, c.cluster, c.root)
	for _, user := range []string{"ann", "bob"} {
		c.users[user], err = api.New(api.Config{URLs: c.deleter.urls, Account: user, Token: c.root.plainAccount(t, user).token, Attempts: 100})
		require.NoError(t, err)
		t.Cleanup(c.users[user].Close)
	}
	return c
}

// check lets the users and the movers work, and compares the digests after each, before a later debt hides a difference.
func (c *mixedCluster) check(step string) {
	c.t.Log(step)
	for range 2 {
		from := len(c.names)
		for i := range 60 {
			c.names = append(c.names, fmt.Sprint("f", from+i))
		}
		for user, dapple := range c.users {
			var files []api.NewFile
			for _, name := range c.names[from:] {
				files = append(files, api.NewFile{Scope: "user." + user, Name: name, Bytes: 1})
			}
			require.NoError(c.t, dapple.AddReplicas(c.t.Context(), "A_SCRATCHDISK", files))
		}
	}
	for _, mover := range []string{c.earlier, c.today} {
		c.deleter.deleteWith(mover)
		c.requireEqualDigests(c.root)
	}
}

// replace kills a node if it runs, and starts another program on its folder.
func (c *mixedCluster) replace(p *process, program string) {
	p.kill()
	p.program = program
	p.start()
	c.waitReady(c.nodes...)
}

// sendSnapshot keeps a follower down until the leader's log no longer has the entries that the follower lacks.
func (c *mixedCluster) sendSnapshot(leader, follower *process) {
	// The leader keeps one request of up to 16 entries until the follower returns, even if it cuts them from its log.
	// The follower may also have a few entries that were not committed yet.
	const beyondCommit = 50

	c.lead(c.root, leader)
	follower.kill()
	last := leader.metric("dapple_raft_commit_index") + beyondCommit
	for slices.ContainsFunc(c.others(follower), func(p *process) bool { return p.metric("dapple_raft_first_index") <= last+1 }) {
		registerSingly(c.t, c.root.at(leader), "filler", "A_SCRATCHDISK", c.fillers, 100, 1)
		c.fillers += 100
		require.Less(c.t, c.fillers, 100_000, "the log is never cut")
		time.Sleep(50 * time.Millisecond)
	}
	c.lead(c.root, leader)
	c.replace(follower, follower.program)
	follower.awaitSnapshot()
}

func (c *mixedCluster) awaitLevel(level int) {
	require.Eventually(c.t, func() bool {
		s, err := c.root.status(c.t.Context())
		return err == nil && int(s.Level) == level
	}, patience, 100*time.Millisecond)
}
