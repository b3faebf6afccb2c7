package hosts

import (
	"fmt"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

const (
	dataFolder = "/var/lib/dapple/node"
	rootUser   = "admin"
)

// site is three hosts with the names that the package's dapple.yml expects.
type site struct {
	software
	t     *testing.T
	hosts []*host
	web   *http.Client
}

// newSite boots three hosts without Dapple.
func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{software: prepare(t), t: t}
	lan := newNetwork(t)
	s.web = &http.Client{Transport: &http.Transport{DialContext: lan.dial, DisableKeepAlives: true}, Timeout: 20 * time.Second}

	names := "127.0.0.1 localhost\n"
	for number := 1; number <= 3; number++ {
		h := newHost(t, s.system, lan, number)
		s.hosts = append(s.hosts, h)
		names += fmt.Sprintf("%s %s.example.org %[2]s\n", h.address, h.name)
	}

	s.boot()
	s.each(func(h *host) { h.appendTo("/etc/hosts", names) })
	return s
}

func (s *site) each(do func(*host)) {
	for _, h := range s.hosts {
		do(h)
	}
}

func (s *site) boot() {
	s.each((*host).powerOn)
	s.each((*host).awaitBoot)
}

func (s *site) cutPower() { s.each((*host).cutPower) }

func (h *host) installPackage(file string) {
	content, err := os.ReadFile(file)
	require.NoError(h.t, err)
	h.appendTo("/root/dapple.deb", string(content))
	h.run("apt install --yes -o Dpkg::Options::=--force-confold --no-install-recommends /root/dapple.deb; rm /root/dapple.deb")
}

// install follows install.md up to the start of the nodes.
func (s *site) install(file string) {
	s.each(func(h *host) { h.installPackage(file) })
	key := s.hosts[0].run("dapple cluster-key")

	s.each(func(h *host) {
		h.configure("node-id: " + h.name)
		h.configure("http-advertise: http://" + h.name + ".example.org:8080")
		h.configure(manualCommand(s.t, "install.md", "http-insecure: "))
		h.configure("cluster-advertise: " + h.name + ".example.org:7080")
		h.addSecret("/etc/dapple/cluster-key", "dapple", key)
		h.addSecret("/etc/dapple/root-password", "dapple", testnode.Password)
		h.addSecret("/root/password", "root", testnode.Password)
	})
}

func (h *host) addSecret(path, owner, secret string) {
	h.appendTo(path, secret+"\n")
	h.run(fmt.Sprintf("chown %s %s; chmod 0600 %[2]s", owner, path))
}

// start enables and starts the nodes, and waits until all are voters. A ready node can still be a learner.
func (s *site) start() {
	s.each(func(h *host) { h.run(manualCommand(s.t, "install.md", "systemctl enable --now --no-block")) })
	s.awaitReady()

	s.hosts[0].logIn()
	s.hosts[0].await("dapple cluster status | grep '3 voters, 3 reachable'")
}

func (s *site) awaitReady() {
	s.t.Helper()
	s.each(func(h *host) { h.await("systemctl is-active dapple") })
}

// logIn lets the host's commands act as root.
func (h *host) logIn() {
	h.await("dapple login --url http://" + h.name + ".example.org:8080 --user " + rootUser + " --password-file /root/password")
}
