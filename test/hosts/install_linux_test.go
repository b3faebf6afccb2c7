package hosts

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// These hosts have no volume, so the unit has no mount to wait for.
func TestInstallation(t *testing.T) {
	s := newSite(t)
	s.install(s.current)
	s.start()
	w := s.startWriter()

	first := s.hosts[0]
	require.Equal(t, "systemd", first.run("cat /proc/1/comm"))
	first.await("dapple cluster status --check")
	s.each(func(h *host) { h.run(manualCommand(t, "install.md", "rm /etc/dapple/root-password")) })

	first.run("systemctl kill --signal=KILL dapple")
	first.await(`[ "$(systemctl show --value --property NRestarts dapple)" = 1 ]`)
	s.awaitReady()

	s.cutPower()
	s.boot()
	s.awaitReady()
	w.requireNoLoss()

	first.run("apt purge --yes dapple")
	require.Equal(t, "inactive", first.property("ActiveState"))
	first.run("test -s " + dataFolder + "/raft.db")
}

// One host has its data on a volume, one has none, and one has a drop-in for another folder.
func TestUpgrade(t *testing.T) {
	s := newSite(t)
	s.install(s.earlier)
	withVolume, withDropIn := s.hosts[0], s.hosts[2]
	withVolume.addDataVolume()
	withDropIn.configure("data-dir: /srv/catalogue")
	withDropIn.appendTo(dropIns+"override.conf", "[Service]\nReadWritePaths=/srv/catalogue\n")
	withDropIn.run("install -d -o dapple /srv/catalogue; systemctl daemon-reload")
	s.start()
	w := s.startWriter()

	for _, h := range s.hosts {
		process := h.property("MainPID")
		h.configure("hold-feature-level: true")
		h.installPackage(s.current)
		require.Equal(t, process, h.property("MainPID"), "the package must not restart the node")

		h.run(checkSettings)

		program := h.run("/proc/" + process + "/exe version")
		h.run("systemctl restart dapple")
		require.NotEqual(t, program, h.run("/proc/"+h.property("MainPID")+"/exe version"))
		w.awaitWrites()
	}
	for _, h := range s.hosts {
		h.configure("hold-feature-level: false")
		h.run("systemctl restart dapple")
		w.awaitWrites()
	}

	s.cutPower()
	s.boot()
	withVolume.requireWaitsForVolume()
	w.awaitWrites()
	withVolume.attachVolume()
	s.awaitReady()
	w.requireNoLoss()
}

// The mover starts at boot before any node is ready and without one of its disks, and uses that disk once it is mounted.
func TestMoverUnit(t *testing.T) {
	s := newSite(t)
	s.install(s.current)
	s.start()
	w := s.startWriter()

	h := s.hosts[0]
	h.addVolume("/srv/disk2")
	h.run(`mkdir /srv/data /srv/disk2/copies; seq 1000 >/srv/data/first
		dapple add /srv/data lab:all
		dapple rse add COPIES /srv/disk2/copies
		chown -R dapple-mover /srv/data /srv/disk2/copies`)
	h.addSecret("/etc/dapple/mover-password", "dapple-mover", h.run("dapple account add-mover mover 'DATA|COPIES' 2>/dev/null"))
	h.appendTo("/etc/dapple/mover.env", "DAPPLE_RSES=DATA|COPIES\nDAPPLE_FOLDER=/srv/data,/srv/disk2/copies\n")
	h.run(manualCommand(t, "../tools/mover.md", "systemctl enable --now dapple-mover"))

	h.run("dapple rule add lab:all 1 COPIES")
	h.await("cmp /srv/data/first /srv/disk2/copies/lab/first")
	require.Equal(t, "dapple-mover", h.run("stat -c %U /srv/disk2/copies/lab/first"))
	h.run("sudo -u dapple-mover test ! -r /etc/dapple/cluster-key -a ! -r /var/lib/dapple")

	s.cutPower()
	h.powerOn()
	h.awaitBoot()
	h.await("journalctl --boot --quiet _SYSTEMD_UNIT=dapple-mover.service | grep .")
	for _, other := range s.hosts[1:] {
		other.powerOn()
	}
	s.awaitReady()
	h.await("systemctl is-active dapple-mover")
	require.Empty(t, h.run("ls -A /srv/disk2"))

	h.attachVolume()
	h.await("mountpoint /srv/disk2")
	h.run("seq 2000 >/srv/data/second; dapple add /srv/data lab:all")
	h.await("cmp /srv/data/second /srv/disk2/copies/lab/second")
	w.requireNoLoss()
}
