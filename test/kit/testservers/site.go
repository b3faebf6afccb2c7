//go:build linux

package testservers

import (
	"crypto/tls"
	"crypto/x509"
	"embed"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// Configs has the parts of the configurations that docs/tools/storage-servers.md shows, in the folder config.
//
//go:embed config
var Configs embed.FS

// Site has the certificates that servers and their clients share. It is safe for concurrent use.
type Site struct {
	// Authorities is a folder with the authority. Cert and Key are the files of the client "mover".
	Authorities, Cert, Key string
	// HTTP trusts the authority, and logs in as that client.
	HTTP *http.Client

	dir   string
	ports atomic.Int32
}

const makeCertificates = `set -e
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /O=Test/CN=Authority -addext keyUsage=critical,keyCertSign,cRLSign -keyout ca.key -out ca.pem
openssl genrsa -out host.key 2048
cp host.key mover.key
for pair in host:localhost mover:mover; do
  openssl req -x509 -CA ca.pem -CAkey ca.key -key ${pair%:*}.key -days 2 -subj /O=Test/CN=${pair#*:} -out ${pair%:*}.pem \
    -addext basicConstraints=CA:false -addext subjectAltName=DNS:localhost,IP:127.0.0.1
done
mkdir authorities
cp ca.pem authorities/$(openssl x509 -hash -noout -in ca.pem).0`

// NewSite makes the certificates in a folder.
func NewSite(dir string) (*Site, error) {
	command := exec.Command("sh", "-c", makeCertificates)
	command.Dir = dir
	if out, err := command.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("make certificates (Debian: openssl): %w: %s", err, out)
	}
	s := &Site{Authorities: dir + "/authorities", Cert: dir + "/mover.pem", Key: dir + "/mover.key", dir: dir}
	pair, err := tls.LoadX509KeyPair(s.Cert, s.Key)
	if err != nil {
		return nil, err
	}
	authority, err := os.ReadFile(dir + "/ca.pem")
	if err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{pair}}
	config.RootCAs.AppendCertsFromPEM(authority)
	s.HTTP = &http.Client{Transport: &http.Transport{TLSClientConfig: config, TLSHandshakeTimeout: 30 * time.Second, DisableKeepAlives: true}}
	return s, nil
}

// Port returns an unused port. The network is the test's own, and the system picks only higher ports.
func (s *Site) Port() int { return 20000 + int(s.ports.Add(1)) }

// need skips the test unless the programs and files of some Debian packages are installed.
func need(t *testing.T, packages string, files ...string) {
	t.Helper()
	require.True(t, Isolated(), "servers start only in the namespaces of Isolate")
	for _, file := range files {
		found, _ := filepath.Glob(file)
		if _, err := exec.LookPath(file); err != nil && len(found) == 0 {
			t.Skipf("SKIP: %s is not here (Debian: %s)", file, packages)
		}
	}
}

// serverUser is the id of the user and group without rights. XRootD does not run as root.
const serverUser = "65534"

// host is the folder of one server. Its subfolder disk is a file system of its own.
type host struct {
	t         *testing.T
	dir, disk string
	processes []*testnode.Process
}

func (s *Site) newHost(t *testing.T) *host {
	t.Helper()
	dir, err := os.MkdirTemp("", "server") //nolint:usetesting // serverUser cannot enter the folder of a test
	require.NoError(t, err)
	h := &host{t: t, dir: dir, disk: dir + "/disk"}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	run(t, "mkdir", h.disk, dir+"/run")
	run(t, "mount", "-t", "tmpfs", "-o", "size="+diskSize, "tmpfs", h.disk)
	t.Cleanup(func() { run(t, "umount", "--lazy", h.disk) })
	run(t, "mkdir", h.disk+"/data")
	run(t, "cp", "-r", s.dir+"/host.pem", s.dir+"/host.key", s.Authorities, dir)
	return h
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	require.NoError(t, err, "%s: %s", program, out)
}

// write writes a file into the folder of the server, and returns its path.
func (h *host) write(name, content string) string {
	h.t.Helper()
	name = filepath.Join(h.dir, name)
	require.NoError(h.t, os.WriteFile(name, []byte(content), 0o600))
	return name
}

// config returns one of Configs, with pairs of old and new text replaced.
func (h *host) config(name string, pairs ...string) string {
	h.t.Helper()
	text, err := Configs.ReadFile("config/" + name)
	require.NoError(h.t, err)
	return strings.NewReplacer(append(pairs, "/srv/storage", h.disk)...).Replace(string(text))
}

// start gives the folder to serverUser, and runs a program as that user until the test ends.
func (h *host) start(program string, args ...string) {
	h.t.Helper()
	h.startWith(nil, program, args...)
}

// startWith is start with a launcher, which is a command that gets the program as its last arguments.
func (h *host) startWith(launcher []string, program string, args ...string) {
	h.t.Helper()
	if len(h.processes) == 0 {
		run(h.t, "chown", "-R", serverUser, h.dir)
	}
	line := slices.Concat(launcher, []string{"setpriv", "--reuid", serverUser, "--regid", serverUser, "--clear-groups", program}, args)
	command := exec.Command(line[0], line[1:]...)
	command.Dir, command.Env = h.dir+"/run", append(os.Environ(), "XRDNET_IDENTITY=localhost")
	log := filepath.Join(h.dir, program+".log")
	process, err := testnode.Start(command, log)
	require.NoError(h.t, err)
	h.processes = append(h.processes, process)
	h.t.Cleanup(func() {
		_ = process.Stop(syscall.SIGTERM)
		if h.t.Failed() {
			h.t.Logf("%s:\n%s", log, testnode.Tail(log))
		}
	})
}

// await waits until a HEAD request gets a status. It fails if a program of the hosts exits.
func (s *Site) await(address string, status int, hosts ...*host) {
	t := hosts[0].t
	t.Helper()
	for end := time.Now().Add(3 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodHead, address, nil)
		require.NoError(t, err)
		response, err := s.HTTP.Do(request)
		if err == nil {
			_ = response.Body.Close()
			if response.StatusCode == status {
				return
			}
			err = fmt.Errorf("status %d", response.StatusCode)
		}
		for _, h := range hosts {
			for _, process := range h.processes {
				require.NoError(t, process.Gone())
			}
		}
		require.True(t, time.Now().Before(end), "%s is not ready: %v", address, err)
	}
}
