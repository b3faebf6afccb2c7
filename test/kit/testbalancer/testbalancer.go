// Package testbalancer starts the load balancers of docs/operate/load-balancers.md with that page's configurations.
package testbalancer

import (
	"net"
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

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Names lists the programs that the page has configurations for.
var Names = []string{"haproxy", "nginx"}

// Need skips a short test, and one on a machine without the balancers.
func Need(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts real processes")
	}
	for _, name := range Names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not here (Debian: %s)", name, name)
		}
	}
}

// Nodes are the three nodes behind a balancer.
type Nodes struct {
	// Addresses are those of n1, n2 and n3, as host:port.
	Addresses []string
	// CA is the file with the authority of their certificates, or "" if they serve plain HTTP.
	CA string
}

// withoutHTTPS edits a configuration as the page says for nodes that serve plain HTTP.
func withoutHTTPS(text string) string {
	text = regexp.MustCompile(`.*(ca-file|proxy_ssl).*\n`).ReplaceAllString(text, "")
	return strings.ReplaceAll(text, "https://", "http://")
}

// configuration returns the block of the page in a language, with the test's own addresses and files.
func configuration(t *testing.T, language string, nodes Nodes, port string, files testcert.Files) string {
	t.Helper()
	page, err := os.ReadFile(testrun.InRepository("docs/operate/load-balancers.md"))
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
		"/etc/haproxy/dapple-ca.pem", nodes.CA, "/etc/nginx/dapple-ca.pem", nodes.CA,
	}
	for i, address := range nodes.Addresses {
		number := strconv.Itoa(i + 1)
		replaced = append(replaced, "n"+number+".example.org:8080", address, "192.0.2."+number+":8080", address)
	}

	text := strings.NewReplacer(replaced...).Replace(string(found[1]))
	if nodes.CA == "" {
		text = withoutHTTPS(text)
	}
	require.NotRegexp(t, `example\.org:|192\.0\.2\.`, text)
	require.NotContains(t, text, "/etc/")
	return text
}

// NginxFrame is what a distribution's nginx.conf has around the page's part.
const NginxFrame = `
daemon off; pid DIR/nginx.pid; error_log DIR/nginx.log; worker_processes 2;
events {}
http {
  access_log off;
  client_body_temp_path DIR/body; proxy_temp_path DIR/proxy; fastcgi_temp_path DIR/f; uwsgi_temp_path DIR/u; scgi_temp_path DIR/s;
  PART
}
`

// Start starts one of the Names in front of the nodes, and returns its URL. change, if not nil, edits the configuration.
// The test's package must lie two folders below the project's root.
func Start(t *testing.T, name string, nodes Nodes, files testcert.Files, change func(string) string) string {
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
		text = strings.NewReplacer("DIR", dir, "PART", text).Replace(NginxFrame)
		args = []string{"nginx", "-p", dir, "-c", file, "-e", filepath.Join(dir, "nginx.log")}
	}
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	StartListening(t, dir, address, args...)
	return "https://" + address
}

// StartListening starts a program and waits until it listens at an address.
func StartListening(t *testing.T, dir, address string, args ...string) {
	t.Helper()
	p, err := testnode.Start(exec.Command(args[0], args[1:]...), filepath.Join(dir, "log"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = p.Stop(syscall.SIGTERM) })
	require.Eventually(t, func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	}, 2*time.Minute, 20*time.Millisecond, "%s does not listen", args[0])
}
