package hosts

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// siteOnVolumes returns a cluster whose data folders are volumes. Its operator has made two mistakes: root's password files
// still exist, and the nodes may write to the mount points.
func siteOnVolumes(t *testing.T) *site {
	t.Helper()
	s := newSite(t)
	s.install(s.current)
	s.each(func(h *host) {
		h.run("install -d -o dapple -g dapple " + dataFolder)
		h.addDataVolume()
	})
	s.start()
	return s
}

func TestPowerCutWithLateVolumes(t *testing.T) {
	s := siteOnVolumes(t)
	w := s.startWriter()

	s.cutPower()
	s.boot()
	for _, h := range s.hosts {
		h.requireWaitsForVolume()
		require.Empty(t, h.run("ls -A "+dataFolder))
	}

	s.each((*host).attachVolume)
	s.awaitReady()
	w.requireNoLoss()
}

// If /etc/fstab lacks the volumes, the unit cannot wait for them, and an empty cluster forms.
func TestRealClusterReturnsAfterAnEmptyOne(t *testing.T) {
	s := siteOnVolumes(t)
	w := s.startWriter()
	w.stop() // the empty cluster's writes are not promised to survive
	bootWithoutVolumes := func() {
		s.each(func(h *host) { h.run("mv /etc/fstab /etc/fstab.away") })
		s.cutPower()
		s.boot()
		s.each(func(h *host) { h.run("mv /etc/fstab.away /etc/fstab") })
	}

	bootWithoutVolumes()
	s.awaitReady()
	_, err := w.request(t.Context(), s.hosts[0], http.MethodGet, "/rses/DISK", "")
	require.Error(t, err, "this must be another cluster")

	const checksums = "find " + volumeFiles + " -type f -exec sha256sum {} + | sort"
	for _, h := range s.hosts {
		before := h.run(checksums)
		h.run("mount " + dataFolder)
		h.await("systemctl is-failed dapple")
		require.Equal(t, "15", h.property("ExecMainStatus"))
		require.Equal(t, before, h.run(checksums), "%s has changed its real folder", h.name)
		h.attachVolume()
		h.run("systemctl daemon-reload")
	}

	for _, step := range manualSteps(t, "troubleshooting.md", "An empty cluster has formed") {
		s.each(func(h *host) { h.run(strings.ReplaceAll(step, "MOUNT_POINT", dataFolder)) })
	}
	s.awaitReady()
	w.resume()
	w.requireNoLoss()

	bootWithoutVolumes()
	for _, h := range s.hosts {
		h.await("systemctl is-failed dapple")
		require.Empty(t, h.run("ls -A "+dataFolder), "the empty cluster must not start again")
	}
}
