package system

import (
	"flag"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var calm = flag.Duration("calm", 0, "measure the clusters over several sites, and allow no election for this long; needs an idle machine")

const ms = time.Millisecond

// Five nodes form over three distant sites, and accept writes while each site in turn is cut off.
func TestThreeSites(t *testing.T) {
	t.Parallel()
	began := time.Now()
	w := newWAN(t, []int{0, 0, 1, 1, 2}, [][]time.Duration{{0, 80 * ms, 150 * ms}, {80 * ms, 0, 300 * ms}, {150 * ms, 300 * ms, 0}})
	t.Logf("five voters after %s", time.Since(began).Round(100*ms))
	w.root.prepare(t, "data", "DISK")
	if *calm > 0 {
		w.logLatencies()
		before := w.terms()
		<-time.After(*calm)
		require.Equal(t, before, w.terms(), "an election without a fault")
	}
	var names []string
	for site := range 3 {
		w.lost.Store(int32(site))
		began = time.Now()
		for i, p := range w.outside(site) {
			name := fmt.Sprintf("without-%d-at-%s", site, p.name)
			names = append(names, name)
			require.Eventually(t, func() bool {
				status, _, _ := w.root.at(p).once(name).do(t.Context(), http.MethodPost, "/replicas", registration("DISK", "data", name))
				return status == http.StatusCreated
			}, patience, 50*ms, "%s accepts no writes without site %d", p.name, site)
			if i == 0 {
				t.Logf("the first write without site %d took %s", site, time.Since(began).Round(10*ms))
			}
		}
		w.lost.Store(-1)
		w.waitReady(w.nodes...)
	}
	w.requireEqualDigests(w.root)
	require.Len(t, w.root.existing(t, "data", names), len(names))
}

// terms returns the term of each node.
func (w *wan) terms() (all []uint64) {
	for _, p := range w.nodes {
		s, err := w.root.at(p).status(w.t.Context())
		require.NoError(w.t, err)
		all = append(all, s.Term)
	}
	return all
}

// lead makes a node the leader.
func (w *wan) lead(p *process) {
	w.root.at(p).must(w.t, http.MethodPut, "/cluster/leader", map[string]string{"member": p.name}, 200)
	w.leader(w.root, p)
	w.waitReady(w.nodes...)
}

// logLatencies logs the median time of single writes at each node, with the leader at each site.
func (w *wan) logLatencies() {
	for site := range w.roundTrips {
		leader := w.nodes[slices.Index(w.siteOf, site)]
		w.lead(leader)
		for _, p := range w.nodes {
			at, times := w.root.at(p), make([]time.Duration, 15)
			for i := range times {
				began := time.Now()
				at.must(w.t, http.MethodPost, "/replicas", registration("DISK", "data", fmt.Sprint(leader.name, p.name, "-", i)), 201)
				times[i] = time.Since(began)
			}
			slices.Sort(times)
			w.t.Logf("%s leads: a write at %s takes %s", leader.name, p.name, times[len(times)/2].Round(ms))
		}
	}
}

// A voter 150 ms away stays within two seconds of 3,000 writes per second.
func TestFarVoterKeepsUp(t *testing.T) {
	if *calm == 0 {
		t.Skip("a measurement: with -calm alone")
	}
	w := newWAN(t, []int{0, 0, 1}, [][]time.Duration{{0, 150 * ms}, {150 * ms, 0}})
	leader, far := w.nodes[0], w.nodes[2]
	w.lead(leader)
	report := dapple(t, "bench", "--url", leader.url(), "--user", rootUser, "--account", "root",
		"--workload", "register", "--clients", "32", "--rate", "3000", "--duration", "30s")
	ended, began := leader.metric("dapple_raft_applied_index"), time.Now()
	require.Eventually(t, func() bool { return far.metric("dapple_raft_applied_index") >= ended }, patience, 10*ms)
	t.Logf("%s\nthe far voter had all %.0f entries %s later", report, ended, time.Since(began).Round(ms))
	require.Less(t, time.Since(began), 2*time.Second)
}
