// Package balancer runs Rucio's client through the load balancers of docs/operate/load-balancers.md, while
// nodes are killed, stopped and restarted. It needs Rucio's source, haproxy and nginx:
//
//	scripts/with-rucio go test ./test/balancer
//
// It also tests deploy/nginx, which puts two clusters behind one address. That needs only nginx with njs.
package balancer

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcert"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
	"github.com/dapple-catalogue/dapple/internal/testkit/testnode"
)

// configuration returns the block of the page in a language, with the test's own addresses and files.
func configuration(t *testing.T, language string, nodes []string, port string, files testcert.Files) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/operate/load-balancers.md")
	require.NoError(t, err)
	found := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, found, "the page has no configuration for %s", language)
	both := filepath.Join(filepath.Dir(files.Cert), "both.pem")
	cert, err := os.ReadFile(files.Cert)
	require.NoError(t, err)
	key, err := os.ReadFile(files.Key)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(both, append(cert, key...), 0o600))
	replaced := []string{
		"bind :443", "bind 127.0.0.1:" + port, "listen 443", "listen 127.0.0.1:" + port,
		"/etc/haproxy/catalogue.pem", both, "/etc/nginx/catalogue.crt", files.Cert, "/etc/nginx/catalogue.key", files.Key,
	}
	for i, address := range nodes {
		replaced = append(replaced, "n"+strconv.Itoa(i+1)+".example.org:8080", address)
	}
	text := strings.NewReplacer(replaced...).Replace(string(found[1]))
	require.NotContains(t, text, "example.org")
	require.NotContains(t, text, "/etc/")
	return text
}

// nginxFrame is what a distribution's nginx.conf has around the page's part.
const nginxFrame = `
daemon off; pid DIR/nginx.pid; error_log DIR/nginx.log; worker_processes 2;
events {}
http {
  access_log off;
  client_body_temp_path DIR/body; proxy_temp_path DIR/proxy; fastcgi_temp_path DIR/f; uwsgi_temp_path DIR/u; scgi_temp_path DIR/s;
  PART
}
`

// startBalancer starts a program of the page and returns its URL.
func startBalancer(t *testing.T, name string, nodes []string, files testcert.Files, change func(string) string) string {
	t.Helper()
	address, dir := testcluster.FreeAddress(t), t.TempDir()
	_, port, err := net.SplitHostPort(address)
	require.NoError(t, err)
	text := configuration(t, name, nodes, port, files)
	if change != nil {
		text = change(text)
	}
	file := filepath.Join(dir, name+".conf")
	args := []string{"haproxy", "-db", "-f", file}
	if name == "nginx" {
		for _, folder := range []string{dir, filepath.Dir(dir)} {
			require.NoError(t, os.Chmod(folder, 0o755)) // its workers run as another user
		}
		text = strings.NewReplacer("DIR", dir, "PART", text).Replace(nginxFrame)
		args = []string{"nginx", "-p", dir, "-c", file, "-e", filepath.Join(dir, "nginx.log")}
	}
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	startListening(t, dir, address, args...)
	return "https://" + address
}

// startListening starts a program and waits until it listens at an address.
func startListening(t *testing.T, dir, address string, args ...string) {
	t.Helper()
	p, err := testnode.Start(exec.Command(args[0], args[1:]...), filepath.Join(dir, "log"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = p.Stop(syscall.SIGTERM) })
	require.Eventually(t, func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	}, patience, 20*time.Millisecond, "%s does not listen", args[0])
}

// rucioClient is a running client.py.
type rucioClient struct {
	t      *testing.T
	name   string
	cmd    *exec.Cmd
	stdin  io.Closer
	stdout *bufio.Reader
}

func startClient(t *testing.T, name, url string, files testcert.Files) *rucioClient {
	t.Helper()
	home := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(home, "etc"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(home, "etc", "rucio.cfg"), []byte("[common]\nloglevel = CRITICAL\n[client]\nrucio_host = "+url+"\nauth_host = "+url+
		"\nauth_type = userpass\naccount = root\nauth_token_file_path = "+filepath.Join(home, "token")+"\n[policy]\npermission = generic\nschema = generic\n"), 0o600))
	c := &rucioClient{t: t, name: name, cmd: exec.Command("/usr/bin/python3", "client.py", url, files.CA, name)}
	path := filepath.Join(os.Getenv("RUCIO_SOURCE"), "lib") + string(os.PathListSeparator) + os.Getenv("PYTHONPATH")
	c.cmd.Env = append(os.Environ(), "RUCIO_HOME="+home, "PYTHONPATH="+path, "PYTHONDONTWRITEBYTECODE=1")
	c.cmd.Stderr = t.Output()
	stdin, err := c.cmd.StdinPipe()
	require.NoError(t, err)
	stdout, err := c.cmd.StdoutPipe()
	require.NoError(t, err)
	c.stdin, c.stdout = stdin, bufio.NewReader(stdout)
	require.NoError(t, c.cmd.Start())
	t.Cleanup(func() {
		if c.cmd.ProcessState == nil {
			_ = c.cmd.Process.Kill()
			_ = c.cmd.Wait()
		}
	})
	line, err := c.stdout.ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "ready\n", line)
	return c
}

// finish ends the client and returns the datasets that it has written, each with its file. It fails the test for every error
// that the client saw.
func (c *rucioClient) finish() (written [][2]string) {
	c.t.Helper()
	require.NoError(c.t, c.stdin.Close())
	var result struct {
		Done   [][2]string
		Errors []string
	}
	require.NoError(c.t, json.NewDecoder(c.stdout).Decode(&result))
	require.NoError(c.t, c.cmd.Wait())
	require.Empty(c.t, result.Errors, "through %s", c.name)
	require.NotEmpty(c.t, result.Done)
	c.t.Logf("%s: %d writes and %d reads without an error", c.name, 3*len(result.Done), len(result.Done))
	return result.Done
}

// needPrograms skips a test where it cannot run.
func needPrograms(t *testing.T) {
	t.Helper()
	if os.Getenv("RUCIO_SOURCE") == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source; use scripts/with-rucio")
	}
	needBalancers(t)
}

func needBalancers(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts real processes")
	}
	for _, name := range []string{"haproxy", "nginx"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not here (Debian: %s)", name, name)
		}
	}
}

// countEvents returns how often something of a kind happened to each name. An attachment happens to its
// child.
func countEvents(t *testing.T, root *client.Client, kind string) map[string]int {
	t.Helper()
	counts := map[string]int{}
	for event, err := range root.Changes(t.Context(), client.ChangeQuery{Kinds: kind, Present: true}) {
		require.NoError(t, err)
		counts[cmp.Or(event.ChildName, event.Name)]++
	}
	return counts
}

func TestRucioThroughLoadBalancers(t *testing.T) {
	needPrograms(t)
	nodes := startNodes(t, 3)
	root := rootOf(t, nodes)
	require.NoError(t, root.AddScope(t.Context(), "root", "test"))
	require.NoError(t, root.AddRSE(t.Context(), "DISK", client.RSESettings{}))

	files := testcert.Loopback(t)
	var clients []*rucioClient
	for _, name := range []string{"haproxy", "nginx"} {
		clients = append(clients, startClient(t, name, startBalancer(t, name, addressesOf(nodes), files, nil), files))
	}
	for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		for _, n := range nodes.Members {
			_ = n.Stop(signal) // how it ends is not the question
			require.NoError(t, nodes.Start(patient(t)))
		}
	}
	added, attached := map[string]int{}, map[string]int{}
	for _, c := range clients {
		for _, names := range c.finish() {
			added[names[0]], added[names[1]], attached[names[1]] = 1, 1, 1
		}
	}
	require.Equal(t, added, countEvents(t, root, "did.added"), "each write took effect once")
	require.Equal(t, attached, countEvents(t, root, "attachment.added"))

	t.Run("list", func(t *testing.T) { testListOfDeadNode(t, nodes, root, files) })
}

// A node that dies while it sends a list leaves half of one, and the client must notice.
func testListOfDeadNode(t *testing.T, nodes *testnode.Cluster, root *client.Client, files testcert.Files) {
	big := client.DIDName{Scope: "test", Name: "big"}
	require.NoError(t, root.AddDID(t.Context(), big, "DATASET"))
	const parts, partSize = 10, 10_000
	for part := range parts {
		var all []client.AttachedFile
		for i := range partSize {
			name := fmt.Sprintf("%0200d", part*partSize+i) // long, so that no buffer on the way has room for the list
			all = append(all, client.AttachedFile{Scope: "test", Name: name, Bytes: new(uint64(1)), Adler32: "00000001"})
		}
		require.NoError(t, root.AttachAt(t.Context(), big, "DISK", all))
	}
	url := startBalancer(t, "nginx", addressesOf(nodes), files, func(text string) string {
		return strings.Replace(text, "proxy_pass", "proxy_buffering off; proxy_pass", 1)
	})
	authority, err := os.ReadFile(files.CA)
	require.NoError(t, err)
	trusted := x509.NewCertPool()
	require.True(t, trusted.AppendCertsFromPEM(authority))
	login, err := root.LogIn(t.Context())
	require.NoError(t, err)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/dids/test/big/files", nil)
	require.NoError(t, err)
	request.Header.Set("X-Rucio-Auth-Token", login.Token)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}, DisableCompression: true}
	defer transport.CloseIdleConnections()
	answer, err := transport.RoundTrip(request)
	require.NoError(t, err)
	defer answer.Body.Close()
	require.Equal(t, http.StatusOK, answer.StatusCode)
	_, err = io.CopyN(io.Discard, answer.Body, 1<<20)
	require.NoError(t, err)
	for _, n := range nodes.Members {
		if answer.Header.Get("X-Dapple-Node") == n.Name {
			_ = n.Stop(os.Kill)
		}
	}
	rest, err := io.Copy(io.Discard, answer.Body)
	require.Error(t, err, "the list looks whole after %d bytes", 1<<20+rest)
}
