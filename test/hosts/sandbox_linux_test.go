package hosts

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMissingBackupShare(t *testing.T) {
	const page, share = "backup-and-restore.md", "/srv/backups/share"
	s := newSite(t)
	s.install(s.current)
	for _, h := range s.hosts {
		h.addVolume(share)
		h.run("install -d -o dapple " + share + "/dapple")
		h.configure(manualCommand(t, page, "backup-to: "))
		h.configure("backup-interval: 10s")
		h.addDropIn(page, "backups.conf")
		h.addDropIn(page, "s3.conf") // its file is missing too
	}
	s.start()
	w := s.startWriter()
	s.awaitBackup()

	s.each(func(h *host) { h.run("systemctl stop dapple; rm -f " + share + "/dapple/*") })
	s.cutPower()
	s.boot()
	s.awaitReady()
	w.awaitWrites()
	s.hosts[0].await("dapple cluster status --json | grep backup_failed")
	s.each(func(h *host) { require.Empty(t, h.run("ls -A "+share)) })

	s.each((*host).attachVolume)
	s.awaitBackup()
	s.each(func(h *host) { require.Equal(t, "0", h.property("NRestarts")) })

	s.each(func(h *host) { h.run("systemctl stop dapple; umount " + share) })
	s.hosts[0].run("rm -r /srv/backups")
	s.hosts[1].mountDeadShare(share, "true")
	s.hosts[2].mountDeadShare(share, "sleep infinity")
	s.each(func(h *host) { h.run("systemctl start --no-block dapple") })
	s.awaitReady()
	w.requireNoLoss()
}

// mountDeadShare mounts a FUSE file system whose server is a command that never responds.
// Each access hangs while that command runs, and fails after it has exited.
func (h *host) mountDeadShare(mountPoint, server string) {
	h.run(`mknod /dev/fuse c 10 229; exec 3<>/dev/fuse
		mount --internal-only -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0,allow_other dead ` + mountPoint + `
		` + server + ` >/dev/null 2>&1 &`)
}

// awaitBackup waits until the volume of any host has a backup.
func (s *site) awaitBackup() {
	s.t.Helper()
	await(s.t, "a backup", func() (err error) {
		for _, h := range s.hosts {
			if _, err = h.try("ls " + volumeFiles + "/dapple/*.backup"); err == nil {
				break
			}
		}
		return err
	})
}

// requireRefusal restarts the node, which must fail with a text in its log, and stops it.
func (h *host) requireRefusal(text string) {
	h.t.Helper()
	_, err := h.try("systemctl restart dapple")
	require.Error(h.t, err, "the sandbox allows the setting without a drop-in")
	h.await("journalctl --unit dapple | grep -F '" + text + "'")
	h.run("systemctl stop dapple; systemctl reset-failed")
}

const checkSettings = "sudo -u dapple dapple serve --config /etc/dapple/dapple.yml --check"

func TestAnotherDataDisk(t *testing.T) {
	s := newSite(t)
	s.install(s.current)
	s.start()
	w := s.startWriter()

	for _, h := range s.hosts {
		h.addVolume("/srv/disk2")
		h.run(manualCommand(t, "install.md", "install -d -o dapple -g dapple -m 0700"))
		h.run("systemctl stop dapple; cp -a " + dataFolder + " /srv/disk2/dapple; rm -r " + dataFolder)
		h.configure(manualCommand(t, "install.md", "data-dir: "))
		require.Contains(t, h.run(checkSettings), "sandbox")
		h.requireRefusal("ReadWritePaths=")

		h.addDropIn("install.md", "data-disk.conf")
		h.run("systemctl start dapple")
		w.awaitWrites()
	}

	s.cutPower()
	s.boot()
	s.each((*host).requireWaitsForVolume)
	s.each((*host).attachVolume)
	s.awaitReady()
	w.requireNoLoss()
}

func TestLogFolderAndPort443(t *testing.T) {
	s := newSite(t)
	s.install(s.current)
	s.start()
	w := s.startWriter()

	h := s.hosts[1]
	h.configure(manualCommand(t, "install.md", "access-log: "))
	h.requireRefusal("ReadWritePaths=")
	h.run(manualCommand(t, "install.md", "install -d -o dapple -g dapple /var/log"))
	h.run(checkSettings)
	h.addDropIn("install.md", "logs.conf")
	h.run("systemctl start dapple")
	h.await("grep 'POST /replicas' /var/log/dapple/access.log")
	w.requireNoLoss()

	h.run(`dapple tls init --dir /etc/dapple/tls
		dapple tls node n2 --host n2.example.org --dir /etc/dapple/tls
		chown -R dapple /etc/dapple/tls`)
	h.configure("http-tls-cert: /etc/dapple/tls/n2.pem")
	h.configure("http-tls-key: /etc/dapple/tls/n2-key.pem")
	h.configure("http-advertise: https://n2.example.org")
	h.configure(manualCommand(t, "install.md", "http-addr: "))
	h.requireRefusal("bind: permission denied")
	h.addDropIn("install.md", "port.conf")
	h.run("systemctl start dapple")
	h.await("dapple health --url https://n2.example.org:443 --ca /etc/dapple/tls/ca.pem")
}

// The hook must return, and the node must reopen its log, while it waits for its first cluster and for a majority.
func TestLogrotateWhileTheNodeWaits(t *testing.T) {
	const configuration, accessLog = "/etc/logrotate.d/dapple", "/var/log/dapple/access.log"
	s := newSite(t)
	s.install(s.current)
	h := s.hosts[0]
	h.configure(manualCommand(t, "install.md", "access-log: "))
	h.configure(manualCommand(t, "install.md", "audit-log: "))
	h.addDropIn("install.md", "logs.conf")
	h.appendTo(configuration, manualFile(t, "logs.md", configuration))

	rotateIn := func(state string) {
		const logsRequests = "dapple health --url http://n1.example.org:8080 || true; test -s " + accessLog
		h.await(logsRequests)
		require.Equal(t, state, h.property("ActiveState"))
		process := h.property("MainPID")

		h.run("logrotate --force " + configuration + "; test -s " + accessLog + ".1")
		h.await(logsRequests)
		require.Equal(t, process, h.property("MainPID"))
	}

	h.run("systemctl start --no-block dapple")
	rotateIn("activating")

	s.start()
	w := s.startWriter()
	rotateIn("active")

	s.cutPower()
	h.powerOn()
	h.awaitBoot()
	h.await(`systemctl show --value --property StatusText dapple | grep .`)
	rotateIn("activating")

	h.run("systemctl stop dapple; logrotate --force " + configuration + "; systemctl start --no-block dapple")
	for _, other := range s.hosts[1:] {
		other.powerOn()
	}
	s.awaitReady()
	w.requireNoLoss()
}
