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
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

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
	testbalancer.Need(t)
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
	nodes := startNodes(t, threeCertificates(t))
	root := rootOf(t, nodes)
	require.NoError(t, root.AddScope(t.Context(), "root", "test"))
	require.NoError(t, root.AddRSE(t.Context(), "DISK", client.RSESettings{}))

	files := testcert.Loopback(t)
	var clients []*rucioClient
	for _, name := range testbalancer.Names {
		clients = append(clients, startClient(t, name, testbalancer.Start(t, name, nodes.backends(), files, nil), files))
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
func testListOfDeadNode(t *testing.T, nodes cluster, root *client.Client, files testcert.Files) {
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
	url := testbalancer.Start(t, "nginx", nodes.backends(), files, func(text string) string {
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
