//go:build !windows

package kills

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/compat"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The cluster of these tests begins with the previous release, and none of its RSEs has keep_last_copies. BACKUP is a
// site of its own. At the other site, BUFFER and the volatile CACHE are short of space. Each file has a dataset of its
// name, and its name as its content.
const bufferRSE, tapeRSE = "BUFFER", "TAPE"

var upgradedSites = [][]string{{mainRSE, bufferRSE, cacheRSE, tapeRSE}, {backupRSE}}

// inherited is a file from before the upgrade.
type inherited struct {
	name string
	// at has the RSEs of the copies, each with a rule. The rule at the first one ends.
	at []string
	// isTrashed is set if the previous release has moved the first copy to the trash.
	isTrashed bool
	// isFreed is set if the first copy must leave its disk. Every other copy must stay.
	isFreed bool
}

var inheritedFiles = []inherited{
	{name: "abandoned", at: []string{mainRSE}, isTrashed: true},
	{name: "deleted", at: []string{mainRSE}, isTrashed: true, isFreed: true},
	{name: "cached", at: []string{mainRSE, cacheRSE}, isTrashed: true},
	{name: "rotten", at: []string{mainRSE, backupRSE}, isTrashed: true},
	{name: "nearby", at: []string{mainRSE, bufferRSE}, isTrashed: true, isFreed: true},
	{name: "remote", at: []string{mainRSE, backupRSE}, isTrashed: true, isFreed: true},
	{name: "lonely", at: []string{bufferRSE}},
	{name: "buffered", at: []string{bufferRSE, mainRSE}, isFreed: true},
	{name: "taped", at: []string{bufferRSE, tapeRSE}, isFreed: true},
	{name: "hot", at: []string{cacheRSE, mainRSE}, isFreed: true},
}

func (f inherited) dataset() string { return f.name + ".set" }

// newUpgradedSite fills a cluster of the previous release with that release's commands and mover, and upgrades it.
func newUpgradedSite(t *testing.T) (s *site, previous string) {
	testrun.OnlyLong(t) // it builds the release
	t.Parallel()

	previous = compat.PreviousProgram(t)
	nodes, err := testnode.NewCluster(previous, t.TempDir(), 1, "--token-lifetime", "2400h")
	require.NoError(t, err)
	nodes.CloseAfter(t)
	require.NoError(t, nodes.Start(t.Context()))

	s = newEmptySite(t, setting{})
	s.program, s.password = previous, testnode.Password
	s.connect(nodes.URLs()[0])
	s.fillBeforeUpgrade()
	s.upgrade(nodes.Members[0])
	return s, previous
}

func (s *site) fillBeforeUpgrade() {
	for _, rse := range []string{mainRSE, backupRSE, bufferRSE} {
		s.addPlainRSE(rse, "")
	}
	s.addSpecialRSE(cacheRSE, "--volatile")
	s.addSpecialRSE(tapeRSE, "--type TAPE")

	for _, f := range inheritedFiles {
		s.upload(f)
	}
	s.runMoverOf(s.program, "--named-folders")
	s.rot("backup/lab/rotten")

	s.must("did delete lab:deleted")
	for _, f := range inheritedFiles {
		update := client.RuleUpdate{Lifetime: new(time.Second), PurgeReplicas: new(f.isTrashed)}
		require.NoError(s.t, s.api.UpdateRule(s.t.Context(), s.findRule(f.dataset(), f.at[0]), update))
	}
	for _, f := range inheritedFiles {
		s.awaitEndOfRule(f.dataset(), f.at[0])
	}
	s.runMoverOf(s.program, "--named-folders")

	for _, f := range inheritedFiles {
		require.Len(s.t, s.placesOf(f.name), len(f.intactAt()), f.name)
		require.Equal(s.t, f.isTrashed, slices.ContainsFunc(s.placesOf(f.name), isInTrash), f.name)
	}
	s.makeShortOfSpace(bufferRSE)
	s.makeShortOfSpace(cacheRSE)
}

// intactAt returns the RSEs that have the file's content at the upgrade.
func (f inherited) intactAt() []string {
	if f.name == "rotten" {
		return f.at[:1]
	}
	return f.at
}

func (s *site) upload(f inherited) {
	rses := slices.Clone(f.at)
	if rses[0] == cacheRSE { // a volatile RSE takes no uploads
		slices.Reverse(rses)
	}

	s.write("source/"+f.name, f.name, -day)
	s.must("put source/" + f.name + " lab:" + f.dataset() + " --rse " + rses[0])
	for _, rse := range rses[1:] {
		s.addRule("root", f.dataset(), rse)
	}
}

// upgrade replaces a node with one of today's, whose clock the test can set ahead, and waits for the newest level.
func (s *site) upgrade(old *testnode.Member) {
	require.NoError(s.t, old.Stop(syscall.SIGTERM))
	s.program = *programFlag
	testcluster.Start(s.t, 1, s.configure, func(cfg *node.Config) {
		cfg.NodeID, cfg.DataDir, cfg.Join, cfg.RootPassword = old.Name, old.Dir, old.Join, s.password
		cfg.HTTPAddr, cfg.HTTPAdvertise, cfg.ClusterAddr, cfg.ClusterAdvertise = old.HTTP, old.URL(), old.Cluster, old.Cluster
	})

	require.Eventually(s.t, func() bool {
		level, _, err := s.api.FeatureLevel(s.t.Context())
		return err == nil && level == kv.NewestFeatureLevel
	}, patience, 20*time.Millisecond)
}

// runMoversOfSites runs a mover for each site, which has only the folders of that site.
func (s *site) runMoversOfSites(program string) {
	for _, rses := range upgradedSites {
		flags := "--rses " + strings.Join(rses, "|")
		for _, rse := range rses {
			flags += " --folder " + s.path("rses/"+strings.ToLower(rse))
		}
		s.runMoverOf(program, flags)
	}
}

// checkInherited fails unless exactly those copies have left the disks that may.
func (s *site) checkInherited(files ...inherited) {
	s.t.Helper()
	for _, f := range files {
		want := f.intactAt()
		if f.isFreed {
			want = want[1:]
		}
		assert.ElementsMatch(s.t, want, s.holdersOf(f.name), "the RSEs that have %s", f.name)
	}
}

func TestUpgradeProtectsLastCopiesAndFreesSpace(t *testing.T) {
	s, _ := newUpgradedSite(t)
	later := inherited{name: "taped-later", at: []string{bufferRSE, tapeRSE}, isFreed: true}
	s.upload(later)
	s.runMoversOfSites(s.program)
	s.endRule(later.dataset(), bufferRSE, "")

	s.passTimeOfTrash()
	s.runMoversOfSites(s.program)
	s.runMoversOfSites(s.program) // the other site has verified its copies by now
	s.checkInherited(inheritedFiles...)
	s.checkInherited(later)
}

func TestEarlierMoversDestroyNoProtectedFile(t *testing.T) {
	s, previous := newUpgradedSite(t)
	s.passTimeOfTrash()

	// Movers before 0.4.0 destroy each file of a deletion job. Those before 0.7.0 read no other copy before a purge.
	s.requireNoProtectedJob("deletions", map[string]any{"greedy": true})
	s.requireNoProtectedJob("trash", map[string]any{"purge": true, "mover_time": time.Now().UnixMicro(), "mover": map[string]any{
		"sha256": true, "folders": []string{s.path("rses")},
	}})

	s.pass(day) // these leases end
	s.runMoversOfSites(previous)
	for range 2 {
		s.runMoverOf(previous, "--named-folders --greedy --delete-quarantined 1s")
		s.passTimeOfTrash()
	}
	s.runMoverOf(previous, "--named-folders")
	s.checkInherited(inheritedFiles...)
}

// requireNoProtectedJob asks for jobs as a mover that knows nothing of last copies. It may get only those at CACHE.
func (s *site) requireNoProtectedJob(queue string, request map[string]any) {
	s.t.Helper()
	request["limit"], request["seconds"], request["rse_expression"] = 100, 60, ""

	var leased struct{ Jobs []struct{ RSE, Name string } }
	err := s.api.Call(s.t.Context(), http.MethodPost, []string{queue, "lease"}, request, &leased)
	if refusal, isRefused := errors.AsType[*client.Error](err); isRefused {
		require.Equal(s.t, http.StatusConflict, refusal.Status, err)
		return
	}

	require.NoError(s.t, err)
	for _, job := range leased.Jobs {
		assert.Equal(s.t, cacheRSE, job.RSE, "the queue %s has given away %s", queue, job.Name)
	}
}
