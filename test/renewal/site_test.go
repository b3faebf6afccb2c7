//go:build unix

package renewal

import (
	"context"
	"crypto/tls"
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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

const (
	patience, poll            = 2 * time.Minute, 50 * time.Millisecond
	certFile, keyFile, caFile = "cert.pem", "key.pem", "ca.pem"
	// nobody runs the processes if the test runs as root, who can read every file.
	nobody = 65534
)

// certificate is told from others by its end.
type certificate struct {
	testcert.Files
	pair tls.Certificate
	end  time.Time
}

func issue(t *testing.T, by *testcert.Authority, days time.Duration) certificate {
	t.Helper()
	by.Lifetime = days * 24 * time.Hour
	files := by.Issue(t, by, "127.0.0.1")
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	require.NoError(t, err)
	return certificate{files, pair, pair.Leaf.NotAfter}
}

// site has the processes that share the certificate in the folder to which the link "live" leads, and their peers.
type site struct {
	t               *testing.T
	program, folder string
	first, renewed  certificate
	// peers is the configuration of all that connect to the processes, or accept their connections.
	peers *tls.Config
	web   *http.Client
	api   *client.Client

	https, cluster, shadow   string // addresses
	storage, webhook, broker *witness
	files                    int
}

// publicFolder returns a temporary folder that every user may write to.
func publicFolder(t *testing.T) string {
	t.Helper()
	folder, err := os.MkdirTemp("", "dapple-renewal-") //nolint:usetesting // only the test's user can enter t.TempDir
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(folder)) })
	require.NoError(t, os.Chmod(folder, 0o777))
	return folder
}

func freeAddress(t *testing.T) string {
	t.Helper()
	reserved, err := ports.Reserve()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, reserved.Release()) })
	return reserved.Address
}

// startSite starts all processes. With piped, they get the files by process substitution.
func startSite(t *testing.T, program string, piped bool) *site {
	t.Helper()
	authority := testcert.NewAuthority(t)
	s := &site{
		t: t, program: program, folder: publicFolder(t), first: issue(t, authority, 20), renewed: issue(t, authority, 90),
		https: freeAddress(t), cluster: freeAddress(t), shadow: freeAddress(t),
	}
	require.NoError(t, os.Mkdir(s.path("first"), 0o755))
	require.NoError(t, os.Symlink("first", s.path("live")))
	s.install(s.first, "live", certFile, keyFile)
	s.install(s.first, ".", caFile)

	trusted := s.first.Pool(t)
	s.peers = &tls.Config{
		Certificates: []tls.Certificate{issue(t, authority, 1).pair}, RootCAs: trusted, ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert,
	}
	s.web = &http.Client{Transport: &http.Transport{TLSClientConfig: s.peers.Clone(), DisableKeepAlives: true}}
	s.storage, s.webhook, s.broker = startStorage(t, s.peers), startWebhook(t, s.peers), startBroker(t, s.peers)

	file := "%s"
	if piped {
		file = "<(cat %s)"
	}
	pair := func(prefix string) string {
		return fmt.Sprintf(" --%scert "+file+" --%skey "+file, prefix, "live/"+certFile, prefix, "live/"+keyFile)
	}
	s.startNode(pair("http-tls-") + pair("cluster-tls-") + " --cluster-tls-ca " + fmt.Sprintf(file, caFile))

	login := fmt.Sprintf(" --url https://%s --ca ca.pem --user %s --account root", s.https, testnode.User)
	s.start("mover", login+" --folder data --storage-ca ca.pem"+pair("storage-"))
	s.start("notify", login+" --state-file state --since 0"+
		" --webhook https://"+s.webhook.address+" --webhook-ca ca.pem"+pair("webhook-")+
		" --stomp stomps://"+s.broker.address+" --stomp-destination /topic/a --stomp-ca ca.pem"+pair("stomp-"))
	s.start("shadow", fmt.Sprintf(" --upstream https://%s --target https://%[1]s --http-addr %s", s.https, s.shadow)+pair("http-tls-"))
	return s
}

func (s *site) path(names ...string) string { return filepath.Join(s.folder, filepath.Join(names...)) }

// command returns a command of the program, whose arguments a shell reads.
func (s *site) command(arguments string) *exec.Cmd {
	cmd := exec.Command("bash", "-c", `exec "$0" `+arguments, s.program)
	cmd.Dir = s.folder
	cmd.Env = environ.Dapple("HOME="+s.folder, "XDG_CONFIG_HOME="+s.folder, "DAPPLE_PASSWORD="+testnode.Password, "DAPPLE_ROOT_PASSWORD="+testnode.Password)
	cmd.Env = append(cmd.Env, "DAPPLE_ALLOW_READABLE_SECRETS=true") // the keys belong to another user than the process
	if os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return cmd
}

func (s *site) start(command, flags string) *testnode.Process {
	s.t.Helper()
	log := s.path(command + ".log")
	process, err := testnode.Start(s.command(command+flags), log)
	require.NoError(s.t, err)
	s.t.Cleanup(func() {
		_ = process.Stop(syscall.SIGKILL) // the error only names the signal
		if s.t.Failed() {
			s.t.Logf("%s:\n%s", command, testnode.Tail(log))
		}
	})
	return process
}

// startNode checks a node's configuration, starts the node, and gives it an RSE in a folder and one on the storage.
func (s *site) startNode(certificates string) {
	s.t.Helper()
	flags := fmt.Sprintf(" --node-id n1 --data-dir node --min-free-disk 0 --root-user %s --http-addr %s --cluster-addr %s %s",
		testnode.User, s.https, s.cluster, certificates)
	out, err := s.command("serve --check" + flags).CombinedOutput()
	require.NoError(s.t, err, "%s", out)

	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	node := s.start("serve", flags)
	node.Client = s.web
	require.NoError(s.t, node.AwaitReady(ctx, "https://"+s.https))

	s.api, err = client.New(client.Config{URLs: []string{"https://" + s.https}, TLS: s.peers, User: testnode.User, Password: testnode.Password, Account: "root"})
	require.NoError(s.t, err)
	s.t.Cleanup(s.api.Close)

	require.NoError(s.t, s.api.AddScope(ctx, "root", "s"))
	require.NoError(s.t, os.Mkdir(s.path("data"), 0o755))
	storage, err := net.ResolveTCPAddr("tcp", s.storage.address)
	require.NoError(s.t, err)
	for rse, protocol := range map[string]client.Protocol{
		"FOLDER": {Scheme: "file", Hostname: "localhost", Prefix: s.path("data"), Impl: "rucio.rse.protocols.posix.Default"},
		"SERVER": {Scheme: "https", Hostname: "127.0.0.1", Port: storage.Port, Prefix: "/data", Impl: "rucio.rse.protocols.webdav.Default"},
	} {
		protocol.WAN = client.Priorities{Read: 1, Write: 1, Delete: 1}
		require.NoError(s.t, s.api.AddRSE(ctx, rse, client.RSESettings{Deterministic: new(false)}))
		require.NoError(s.t, s.api.AddProtocol(ctx, rse, protocol))
		require.NoError(s.t, s.api.SetAccountLimit(ctx, "root", rse, -1))
	}
}

// addWork adds a file that the mover must copy, and a dataset that notify must report. It returns the start of their
// names.
func (s *site) addWork() string {
	s.t.Helper()
	s.files++
	ctx, name := s.t.Context(), "work"+strconv.Itoa(s.files)
	require.NoError(s.t, os.WriteFile(s.path("data", name), []byte("12"), 0o644))
	require.NoError(s.t, s.api.AddReplicas(ctx, "FOLDER", []client.NewFile{{Scope: "s", Name: name, Bytes: 2, PFN: "file://localhost" + s.path("data", name)}}))

	_, err := s.api.AddRules(ctx, []client.DIDName{{Scope: "s", Name: name}}, client.NewRule{Copies: 1, RSEExpression: "SERVER"})
	require.NoError(s.t, err)
	require.NoError(s.t, s.api.AddDID(ctx, client.DIDName{Scope: "s", Name: name + "-set"}, "DATASET"))
	return name
}

// servedAt returns the end of the certificate that a new connection to an address gets.
func (s *site) servedAt(address string) time.Time {
	s.t.Helper()
	var conn net.Conn
	require.EventuallyWithT(s.t, func(attempt *assert.CollectT) { // the process may not listen yet
		var err error
		conn, err = net.Dial("tcp", address)
		require.NoError(attempt, err)
	}, patience, poll)
	defer conn.Close()

	config := s.peers.Clone()
	config.ServerName = "127.0.0.1"
	secure := tls.Client(conn, config)
	require.NoError(s.t, secure.HandshakeContext(s.t.Context()))
	return endOf(secure.ConnectionState())
}

func (s *site) metric(use string) time.Time {
	s.t.Helper()
	response, err := s.web.Get("https://" + s.https + "/metrics")
	require.NoError(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(s.t, err)

	found := regexp.MustCompile(`dapple_certificate_expiry_timestamp_seconds\{use="` + use + `"\}(.*)`).FindStringSubmatch(string(text))
	require.NotNil(s.t, found)
	seconds, err := strconv.ParseFloat(strings.TrimSpace(found[1]), 64)
	require.NoError(s.t, err)
	return time.Unix(int64(seconds), 0).UTC()
}

// awaitStatus waits until the status has an end for both certificates of the node.
func (s *site) awaitStatus(end time.Time) {
	s.t.Helper()
	require.EventuallyWithT(s.t, func(attempt *assert.CollectT) {
		status, err := s.api.ClusterStatus(s.t.Context())
		require.NoError(attempt, err)
		require.Len(attempt, status.Members, 1)
		own := status.Members[0]
		require.Equal(attempt, end.Format(time.RFC1123), own.HTTPSCertificateExpires)
		require.Equal(attempt, end.Format(time.RFC1123), own.ClusterCertificateExpires)
	}, patience, poll)
}
