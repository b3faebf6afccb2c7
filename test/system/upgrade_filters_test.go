package system

import (
	"crypto/rand"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/test/compat"
)

// 0.10.0 writes no Bloom filters into the last level of its store. It must still open a store that has them, and
// install a snapshot of such a store.
func TestReleaseReadsFiltersOfTheLastLevel(t *testing.T) {
	onlyLong(t) // it builds the release
	t.Parallel()
	release := compat.ProgramOf(t, "caf9cbd2")
	c := newCluster(t, 3)
	for _, p := range c.nodes {
		p.program = release
	}
	c.start()
	sender, rolledBack, receiver := c.nodes[0], c.nodes[1], c.nodes[2]
	root := login(t, sender)
	c.waitVoters(root, 3)
	root.prepare(t, "filters", "FILTERS")

	// Each restart flushes a run into level 0. A node compacts three runs of 8 MiB in all when writes have paused.
	var names []string
	for range 3 {
		for range 40 {
			names = randomNames(500)
			root.must(t, http.MethodPost, "/replicas", registration("FILTERS", "filters", names...), http.StatusCreated)
		}
		c.requireEqualDigests(root)
		restartAs(c, sender, "")
		restartAs(c, rolledBack, "")
	}
	awaitLastLevel(t, sender)
	awaitLastLevel(t, rolledBack)

	rolledBack.terminate()
	require.Positive(t, lastLevelFilterBytes(t, rolledBack))
	restartAs(c, rolledBack, release)
	c.requireEqualDigests(root)

	c.lead(root, sender)
	receiver.terminate()
	receiver.wipe()
	restartAs(c, receiver, release)
	c.waitVoters(root, 3)
	receiver.awaitSnapshot()
	c.requireEqualDigests(root)

	// Only some nodes use the filters to decide whether these names are new.
	mixed := append(randomNames(500), names...)
	root.addRSE(t, "SECOND", "second.example")
	root.must(t, http.MethodPost, "/replicas", registration("SECOND", "filters", mixed...), http.StatusCreated)
	c.requireEqualDigests(root)

	s, err := root.status(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, kv.Level17, s.Level)
	receiver.terminate()
	require.Positive(t, lastLevelFilterBytes(t, receiver))
}

// randomNames returns names of 208 characters, so that few files fill a store.
func randomNames(count int) []string {
	names := make([]string, count)
	for i := range names {
		for range 8 {
			names[i] += rand.Text()
		}
	}

	return names
}

// restartAs stops a node in order, and starts it with a program. The empty name is today's program.
func restartAs(c *cluster, p *process, program string) {
	c.t.Helper()
	p.terminate()
	p.program = program
	p.start()
	c.waitReady(c.nodes...)
}

// awaitLastLevel waits until a node has compacted its store for the first time.
func awaitLastLevel(t *testing.T, p *process) {
	t.Helper()
	compacted := func() bool { return p.metric(`dapple_pebble_level_bytes{level="6"}`) > 0 }
	require.Eventually(t, compacted, patience, 200*time.Millisecond, "%s does not compact", p.name)
}

// lastLevelFilterBytes returns the size of the Bloom filters in the last level of a stopped node's store.
func lastLevelFilterBytes(t *testing.T, p *process) (total uint64) {
	t.Helper()
	state := filepath.Join(p.dir, "state")
	current, err := os.ReadFile(filepath.Join(state, "CURRENT"))
	require.NoError(t, err)
	db, err := pebble.Open(filepath.Join(state, strings.TrimSpace(string(current))), &pebble.Options{ReadOnly: true})
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()

	levels, err := db.SSTables(pebble.WithProperties())
	require.NoError(t, err)
	for _, table := range levels[len(levels)-1] {
		total += table.Properties.FilterSize
	}

	return total
}
