package system

import (
	"crypto/rand"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// incidents are the faults that scripts/incidents stages, each with the alert that must name it. In clusters, n1 leads at first.
var incidents = []incident{
	{"rolling restart", "", func(s *scene) string {
		c := s.cluster(3)
		for _, p := range c.nodes {
			p.terminate()
			p.start()
			c.waitReady(c.nodes...)
		}
		return ""
	}},
	{"four planned restarts", "", func(s *scene) string {
		c := s.cluster(3)
		for range 4 {
			for _, p := range c.nodes {
				p.terminate()
				p.start()
				c.waitReady(c.nodes...)
			}
			time.Sleep(7 * time.Second) // so that Prometheus sees each start
		}
		return ""
	}},
	{"lagging learner", "DappleNodeBehind", func(s *scene) string {
		l := newLAN(s.t, 4, "--heartbeat-timeout", "2s")
		l.lead(l.root, l.nodes[0])
		dapple(s.t, "cluster", "demote", "n4", "--url", l.nodes[0].url(), "--user", rootUser)
		s.watch(l.cluster)
		l.slowDown(l.nodes[3], l.root)
		return "n4"
	}},
	{"member without a target", "DappleMemberUnreachable", func(s *scene) string {
		c := newCluster(s.t, 3, "--heartbeat-timeout", "2s")
		c.start()
		waitWriting(s.t, login(s.t, c.nodes[0]), 3)
		s.watch(&cluster{t: s.t, nodes: c.nodes[:2]})
		c.nodes[2].kill()
		return "n3"
	}},
	{"followers cut from each other", "DappleLinkBroken", func(s *scene) string {
		l := s.lan()
		l.deafen(l.nodes[1], l.nodes[2])
		return "n2 cannot open a new connection to n3"
	}},
	{"two nodes down", "DappleNoLeader", func(s *scene) string {
		for _, p := range s.cluster(3).nodes[:2] {
			p.kill()
		}
		return "dapple"
	}},
	{"all nodes down", "DappleNoLeader", func(s *scene) string {
		for _, p := range s.cluster(3).nodes {
			p.kill()
		}
		return "dapple"
	}},
	{"follower cannot dial the leader", "DappleNodeWithoutLeader", func(s *scene) string {
		l := s.lan()
		address, _, _ := strings.Cut(l.nodes[1].cluster, ":")
		l.rule(l.nodes[0], "ip saddr "+address+" tcp dport 7080 drop")
		l.rule(l.nodes[2], "ip saddr "+address+" tcp dport 7080 drop")
		return "n2"
	}},
	{"leader cannot dial a follower", "DappleNodeWithoutLeader", func(s *scene) string {
		l := s.lan()
		l.rule(l.nodes[1], "tcp dport 7080 drop")
		return "n2"
	}},
	{"reads at an isolated node", "DappleReadsFallBack", func(s *scene) string {
		c := s.cluster(3, "--default-consistency", "fresh")
		root := login(s.t, c.nodes[2])
		c.nodes[0].kill()
		c.nodes[1].kill()
		s.repeat(time.Second, func() { _, _, _ = root.at(c.nodes[2]).do(s.t.Context(), http.MethodGet, "/accounts/root", nil) })
		return "n3"
	}},
	{"large packets dropped", "DappleAlarm", func(s *scene) string {
		l := s.lan()
		s.keepWriting(l.nodes[0], 100*time.Millisecond)
		l.rule(l.nodes[1], "tcp dport 7080 meta length > 1000 drop")
		return "replication_stalled: n2"
	}},
	{"slow syncs", "DappleSlowDisk", func(s *scene) string {
		p := s.cluster(3).nodes[0]
		s.keepWriting(p, time.Second)
		s.run("strace", "-f", "-p", strconv.Itoa(p.cmd.Process.Pid), "-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:delay_exit=1000000")
		return "n1"
	}},
	{"leader paused 90 % of the time", "DappleSlowDisk", func(s *scene) string {
		p := s.cluster(1).nodes[0]
		s.keepWriting(p, 0)
		s.repeat(30*time.Millisecond, func() {
			_ = p.cmd.Process.Signal(syscall.SIGSTOP)
			time.Sleep(270 * time.Millisecond)
			_ = p.cmd.Process.Signal(syscall.SIGCONT)
		})
		return "n1"
	}},
	{"crash loop", "DappleNodeRestarts", func(s *scene) string {
		c := s.cluster(3)
		for range 5 {
			c.nodes[1].kill()
			c.nodes[1].start()
			c.waitReady(c.nodes[1])
			time.Sleep(7 * time.Second)
		}
		return "n2"
	}},
	{"disk nearly full", "DappleAlarm", func(s *scene) string {
		p := s.cluster(3).nodes[1]
		p.terminate()
		p.extra = append(p.extra, "--min-free-disk", "1PB")
		p.start()
		return "disk_low: n2"
	}},
	{"authority ends in 10 days", "DappleCertificateEnds", func(s *scene) string {
		c, authority, renew := startWithCertificates(s.t)
		s.watch(c)
		renew(authority.Intermediate(s.t, time.Now().AddDate(0, 0, 10)))
		return "cluster certificate of n1"
	}},
	{"certificate lacks clientAuth", "DappleCertificateEnds", func(s *scene) string {
		c, authority, renew := startWithCertificates(s.t)
		s.watch(c)
		authority.ServerOnly = true
		renew(authority)
		return "cluster certificate of n1"
	}},
	{"backup folder missing", "DappleAlarm", func(s *scene) string {
		backups := s.t.TempDir()
		s.cluster(1, "--backup-to", backups, "--backup-interval", "10s")
		require.NoError(s.t, os.Rename(backups, backups+".away"))
		return "backup_failed: n1"
	}},
	{"archive hangs", "DappleAlarm", func(s *scene) string {
		backups := s.t.TempDir()
		c := s.cluster(1, "--backup-to", backups, "--archive", "--archive-interval", "2s")
		login(s.t, c.nodes[0]).prepare(s.t, "lab", "DISK")
		c.nodes[0].terminate()
		last := awaitFile(s.t, filepath.Join(backups, "*.log"))
		require.NoError(s.t, os.Remove(last))
		command(s.t, "mkfifo", last) // opening it blocks
		c.start()
		s.t.Cleanup(func() {
			c.nodes[0].terminate()
			require.NoError(s.t, c.nodes[0].cmd.Err, "the node does not stop in order")
		})
		return "archive_behind: n1"
	}},
	{"storage away", "DappleStorageAway", func(s *scene) string {
		l := s.lab()
		require.NoError(s.t, os.Rename(l.dir+"/backup", l.dir+"/unmounted"))
		require.NoError(s.t, os.Mkdir(l.dir+"/backup", 0o700))
		l.addFile("second")
		binary, err := buildBinary()
		require.NoError(s.t, err)
		s.run(binary, append([]string{"mover", "--folder", l.dir}, l.login...)...)
		return "BACKUP"
	}},
	{"dead mover", "DappleCopiesWait", func(s *scene) string {
		l := s.labWithoutRule()
		l.dapple("mover", "--once", "--folder", l.dir) // it has never had a copy to make
		l.dapple("rule", "add", "lab:all", "1", "BACKUP")
		return "BACKUP"
	}},
	{"lost file", "DappleFilesLost", func(s *scene) string {
		l := s.lab()
		l.addFile("second")
		l.dapple("replica", "bad", "DATA", "lab:second", "--reason", "rot")
		return "scope lab"
	}},
	{"stuck rule", "DappleRulesStuck", func(s *scene) string {
		l := s.lab()
		l.root.must(s.t, http.MethodPut, "/rses/BACKUP", map[string]any{"availability_write": false}, http.StatusCreated)
		l.addFile("second")
		return "BACKUP"
	}},
}

// cluster starts nodes under Prometheus.
func (s *scene) cluster(nodes int, flags ...string) *cluster {
	c := newCluster(s.t, nodes, append(flags, "--heartbeat-timeout", "2s")...) // a busy machine must not cause an election
	c.start()
	if nodes > 1 {
		root := login(s.t, c.nodes[0])
		waitWriting(s.t, root, nodes)
		c.lead(root, c.nodes[0])
	}
	s.watch(c)
	return c
}

// startWithCertificates starts three nodes with certificates of a new authority. renew replaces these in place.
func startWithCertificates(t *testing.T) (c *cluster, authority *testcert.Authority, renew func(issuer *testcert.Authority)) {
	t.Helper()
	authority = testcert.NewAuthority(t)
	authority.Lifetime = 90 * 24 * time.Hour
	c = newCluster(t, 3)
	var hosts []string
	for _, p := range c.nodes {
		host, _, _ := strings.Cut(p.cluster, ":")
		hosts = append(hosts, host)
	}
	files := authority.Issue(t, authority, hosts...)
	for _, p := range c.nodes {
		p.extra = []string{
			"--cluster-tls-cert", files.Cert, "--cluster-tls-key", files.Key, "--cluster-tls-ca", files.CA,
			"--heartbeat-timeout", "3s",
		} // a busy machine must not cause an election
	}
	c.start()
	waitWriting(t, login(t, c.nodes[0]), 3)
	return c, authority, func(issuer *testcert.Authority) { issuer.Reissue(t, files, hosts...) }
}

// lan starts three nodes on hosts of their own under Prometheus.
func (s *scene) lan() *lan {
	l := newLAN(s.t, 3, "--heartbeat-timeout", "2s")
	l.lead(l.root, l.nodes[0])
	s.watch(l.cluster)
	return l
}

// repeat calls do until the incident ends.
func (s *scene) repeat(pause time.Duration, do func()) {
	var repeating sync.WaitGroup
	repeating.Go(func() {
		for ; s.t.Context().Err() == nil; time.Sleep(pause) {
			do()
		}
	})
	s.t.Cleanup(repeating.Wait)
}

// keepWriting sends writes that are larger than a packet.
func (s *scene) keepWriting(p *process, pause time.Duration) {
	root := login(s.t, p)
	root.prepare(s.t, "lab", "DISK")
	s.repeat(pause, func() {
		names := make([]string, 100)
		for i := range names {
			names[i] = rand.Text()
		}
		_, _, _ = root.do(s.t.Context(), http.MethodPost, "/replicas", registration("DISK", "lab", names...))
	})
}

// lab is a single server with the folders DATA and BACKUP.
type lab struct {
	*scene
	dir   string
	root  *client
	login []string
}

// lab returns a lab in which a mover has copied one file, and has exited.
func (s *scene) lab() lab {
	l := s.labWithoutRule()
	l.dapple("rule", "add", "lab:all", "1", "BACKUP")
	l.dapple("mover", "--once", "--folder", l.dir)
	return l
}

func (s *scene) labWithoutRule() lab {
	p, dir := s.cluster(1).nodes[0], s.t.TempDir()
	l := lab{s, dir, login(s.t, p), []string{"--url", p.url(), "--user", rootUser, "--password-file", dir + "/password"}}
	require.NoError(s.t, os.WriteFile(dir+"/password", []byte(rootPassword), 0o600))
	require.NoError(s.t, os.Mkdir(dir+"/data", 0o700))
	l.addFile("first")
	l.dapple("rse", "add", "BACKUP", dir+"/backup")
	return l
}

func (l lab) dapple(args ...string) { dapple(l.t, append(args, l.login...)...) }

func (l lab) addFile(name string) {
	require.NoError(l.t, os.WriteFile(filepath.Join(l.dir, "data", name), []byte(name), 0o600))
	l.dapple("add", l.dir+"/data", "lab:all")
}
