package mover

import (
	"fmt"
	"hash/adler32"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

func TestMain(m *testing.M) {
	testrun.AtOnce(4)
	m.Run()
}

// site is a catalogue whose RSEs are folders of the test.
type site struct {
	*client.Client
	t    *testing.T
	cfg  Config
	urls []string
}

func newSite(t *testing.T, options ...func(*node.Config)) *site {
	t.Helper()
	cluster := testcluster.Start(t, 1, options...)
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	require.NoError(t, c.AddScope(t.Context(), "root", "data"))
	return &site{Client: c, t: t, urls: cluster.URLs(), cfg: Config{
		Client: c, Copy: true, Delete: true, Once: true, Parallel: 3, Stall: time.Minute, Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}}
}

// addRSE adds an RSE below a URL, with files by their name in the catalogue.
func (s *site) addRSE(rse, address string) {
	s.t.Helper()
	u, err := url.Parse(address)
	require.NoError(s.t, err)
	port, _ := strconv.Atoi(u.Port())
	deterministic := true
	require.NoError(s.t, s.AddRSE(s.t.Context(), rse, client.RSESettings{Deterministic: &deterministic}))
	require.NoError(s.t, s.SetRSEAttribute(s.t.Context(), rse, "lfn2pfn_algorithm", "identity"))
	implementation := "rucio.rse.protocols.webdav.Default"
	if u.Scheme == "file" {
		implementation = "rucio.rse.protocols.posix.Default"
	}
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(s.t, s.AddProtocol(s.t.Context(), rse, client.Protocol{
		Scheme: u.Scheme, Hostname: u.Hostname(), Port: port, Prefix: u.Path, Impl: implementation, LAN: on, WAN: on,
	}))
	require.NoError(s.t, s.SetAccountLimit(s.t.Context(), "root", rse, -1))
}

// folder adds an RSE that is a folder, and returns it.
func (s *site) folder(rse string) string {
	s.t.Helper()
	folder := s.t.TempDir()
	s.cfg.Folders = append(s.cfg.Folders, folder)
	s.addRSE(rse, "file://localhost"+folder)
	return folder
}

// put writes a file into the folder of an RSE and registers it.
func (s *site) put(rse, folder, name, content string) client.DIDName {
	s.t.Helper()
	path := filepath.Join(folder, "data", name)
	require.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(s.t, os.WriteFile(path, []byte(content), 0o644))
	require.NoError(s.t, s.AddReplicas(s.t.Context(), rse, []client.NewFile{{
		Scope: "data", Name: name, Bytes: uint64(len(content)), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(content))),
	}}))
	return client.DIDName{Scope: "data", Name: name}
}

// want makes a rule for one copy and returns its id.
func (s *site) want(did client.DIDName, rse string) string {
	s.t.Helper()
	ids, err := s.AddRules(s.t.Context(), []client.DIDName{did}, client.NewRule{Copies: 1, RSEExpression: rse, PurgeReplicas: true})
	require.NoError(s.t, err)
	return ids[0]
}

// run runs a mover until nothing is left to do.
func (s *site) run() Progress {
	s.t.Helper()
	m, err := New(s.cfg)
	require.NoError(s.t, err)
	require.NoError(s.t, m.Run(s.t.Context()))
	return m.Progress()
}

// state returns the state of a rule, and its error.
func (s *site) state(id string) (string, string) {
	s.t.Helper()
	rule, err := s.GetRule(s.t.Context(), id)
	require.NoError(s.t, err)
	if rule.Error == nil {
		return rule.State, ""
	}
	return rule.State, *rule.Error
}

// startWebDAV serves a folder by a WebDAV server in this process.
func startWebDAV(t *testing.T, folder string) string {
	server := httptest.NewServer(&webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()})
	t.Cleanup(server.Close)
	return server.URL + "/"
}

// apache serves a folder by Apache's WebDAV.
func apache(t *testing.T, folder string) string { return teststorage.StartApache(t, folder) }

func clientName(name string) client.DIDName { return client.DIDName{Scope: "data", Name: name} }

// end ends a rule at once.
func (s *site) end(id string) {
	s.t.Helper()
	var now time.Duration
	require.NoError(s.t, s.UpdateRule(s.t.Context(), id, client.RuleUpdate{Lifetime: &now}))
}

// failure returns what the last mover said of a copy.
func (s *site) failure(file client.DIDName, rse string) string {
	s.t.Helper()
	request, err := s.GetCopyRequest(s.t.Context(), file, rse)
	require.NoError(s.t, err)
	require.NotNil(s.t, request.Error)
	return *request.Error
}

// obstacle returns why no mover makes a copy.
func (s *site) obstacle(file client.DIDName, rse string) string {
	s.t.Helper()
	var request struct {
		Obstacle string `json:"obstacle"`
	}
	require.NoError(s.t, s.Call(s.t.Context(), http.MethodGet, []string{"requests", file.Scope, file.Name, rse}, nil, &request))
	return request.Obstacle
}

// startHanging starts a server that reads files and never says that it has them.
func startHanging(t *testing.T) string {
	gone := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Method {
		case http.MethodDelete:
			return
		case http.MethodHead, http.MethodOptions, "PROPFIND":
			w.WriteHeader(http.StatusNotFound)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		select {
		case <-gone:
		case <-r.Context().Done():
		}
	}))
	t.Cleanup(server.Close)
	t.Cleanup(func() { close(gone) })
	return server.URL + "/"
}
