//go:build linux

package testservers

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// XRootD starts one XRootD with checksums, direct copies and macaroons. Only the client "mover" has access.
func (s *Site) XRootD(t *testing.T) *Server {
	t.Helper()
	port := s.Port()
	h := s.startXRootD(t, port, port, "")
	s.await(fmt.Sprintf("https://localhost:%d/data", port), http.StatusOK, h)
	return &Server{URL: fmt.Sprintf("davs://localhost:%d/data", port), Disks: []string{h.disk}, nameOf: plainName}
}

// Redirector starts an XRootD redirector with two data servers, which it names as 127.0.0.1. It looks
// a new name up for 1 second instead of 5.
func (s *Site) Redirector(t *testing.T) *Server {
	t.Helper()
	port := s.Port()
	manager := fmt.Sprintf("all.manager localhost:%d\n", s.Port())
	hosts := []*host{s.startXRootD(t, port, port, manager+"all.role manager\ncms.delay startup 1 servers 2 lookup 1 qdl 1 service 1 suspend 1\n")}
	server := &Server{URL: fmt.Sprintf("davs://localhost:%d/data", port), nameOf: plainName}
	for range 2 {
		h := s.startXRootD(t, s.Port(), port, manager+"all.role server\ncms.space min 1k 2k\n")
		hosts, server.Disks = append(hosts, h), append(server.Disks, h.disk)
	}
	s.await(fmt.Sprintf("https://localhost:%d/data", port), http.StatusOK, hosts...)
	return server
}

// startXRootD starts a server, with a cmsd if it has a role. The servers of one cluster share a secret.
func (s *Site) startXRootD(t *testing.T, port, cluster int, role string) *host {
	t.Helper()
	need(t, "xrootd-server xrootd-server-plugins", "xrootd", "cmsd", "/usr/lib/*/libXrdHttpTPC-*.so", "/usr/lib/*/libXrdMacaroons-*.so")
	h := s.newHost(t)
	h.write("gridmap", `"/O=Test/CN=mover" mover`+"\n")
	h.write("authdb", "u mover /data a\n")
	h.write("macaroon-secret", base64.StdEncoding.EncodeToString([]byte(strings.Repeat(strconv.Itoa(cluster), 9)))+"\n")
	config := h.write("xrootd.cfg", "xrd.network nodnr\n"+role+h.config("xrootd.cfg",
		"1094", strconv.Itoa(port), "/etc/xrootd", h.dir, "/run/xrootd", h.dir+"/run", "/etc/grid-security/certificates", h.dir+"/authorities"))
	args := []string{"-I", "v4", "-n", "p" + strconv.Itoa(port), "-c", config}
	if role != "" {
		h.start("cmsd", args...)
	}
	h.startWith(withoutPreemption(), "xrootd", args...)
	return h
}

// withoutPreemption returns a command that runs a program on one processor, where a thread runs until it blocks.
// It returns nil if the system does not allow that.
//
// XRootD up to 5.5.3 has a race: if its poller is preempted, the event of a closed connection can reach a new
// connection with the same file descriptor. The server then leaves requests unanswered.
var withoutPreemption = sync.OnceValue(func() []string {
	launcher := []string{"--rr", "1", "taskset", "--cpu-list", "0"}
	if exec.Command("chrt", append(launcher, "true")...).Run() != nil {
		return nil
	}
	return append([]string{"chrt"}, launcher...)
})
