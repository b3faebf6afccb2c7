package custody

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const (
	nodeAddress    = "127.0.0.1:8080" // nothing listens there: all connections are pipes
	clusterAddress = "127.0.0.1:7080"

	password = "secret"
	// passwordHash is a hash of password that is cheap to check.
	passwordHash = "$argon2id$v=19$m=8,t=1,p=1$dGVzdCBjbHVzdGVy$PgH9J47TWlaxNTacyq+NHvphSNZLBdLuB+FWphTZb6A"

	day = 24 * time.Hour
)

// The accounts. Each one but root owns the scope user.NAME.
const (
	root = "root"
	ann  = "ann"
	bob  = "bob"
	eve  = "eve" // the hostile one
)

var accounts = []string{root, ann, bob, eve}

// epoch is when runs begin. It is later than the real time, by which the kernel dates new files: see dateNewFiles.
var epoch = time.Date(2100, time.January, 1, 0, 0, 0, 0, time.UTC)

// pipes is a listener whose connections stay in this process, so that synctest knows when they are idle.
type pipes struct {
	address string
	conns   chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func newPipes(address string) *pipes {
	return &pipes{address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case conn := <-p.conns:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (p *pipes) Addr() net.Addr {
	address, _ := net.ResolveTCPAddr("tcp", p.address)
	return address
}

// Connect implements transport.Connector.
func (p *pipes) Connect(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case p.conns <- far:
		return near, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Dial implements transport.Hook.
func (p *pipes) Dial(context.Context, string, string) error { return nil }

// Wrap implements transport.Hook.
func (p *pipes) Wrap(_, _ string, conn net.Conn) net.Conn { return conn }

// server is a cluster of one node. It is the http.RoundTripper of its clients, across restarts.
type server struct {
	dir  string
	log  testlog.Buffer
	node *node.Node
	http *http.Transport
}

func (s *server) RoundTrip(request *http.Request) (*http.Response, error) {
	return s.http.RoundTrip(request)
}

// start starts the node and waits until it is ready.
func (s *server) start() (err error) {
	api, peers := newPipes(nodeAddress), newPipes(clusterAddress)
	cfg := node.Config{
		NodeID: "node1", DataDir: s.dir, BootstrapExpect: 1, Join: []string{clusterAddress}, Version: "test",
		HTTPAddr: nodeAddress, HTTPAdvertise: "http://" + nodeAddress, HTTPListener: api,
		ClusterAddr: clusterAddress, ClusterAdvertise: clusterAddress, ClusterListener: peers, Hook: peers,
		RootUser: root, RootPassword: password, RootPasswordHash: passwordHash,
		Logger: slog.New(slog.NewTextHandler(&s.log, &slog.HandlerOptions{Level: slog.LevelWarn})),
	}
	cfg.CacheBytes = 1 << 20
	cfg.ClusterLimits.MinFreeDisk = -1
	cfg.Logins.TokenLifetime = 100 * day
	cfg.ExpiryInterval = time.Second
	if s.node, err = node.Start(context.Background(), cfg); err != nil {
		return err
	}
	s.http = &http.Transport{
		DialContext:         func(ctx context.Context, _, _ string) (net.Conn, error) { return api.Connect(ctx, "", "") },
		MaxIdleConnsPerHost: 16, DisableCompression: true,
	}
	for range 100 {
		time.Sleep(4 * time.Second) // longer than an election, whose length is random
		response, err := (&http.Client{Transport: s}).Get("http://" + nodeAddress + "/readyz")
		if err != nil {
			return err
		}
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return nil
		}
	}
	return errors.New("the node does not become ready: " + s.log.String())
}

func (s *server) stop() error {
	if s.node == nil {
		return nil
	}
	s.http.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	err := s.node.Close(ctx)
	s.node = nil
	return err
}

// template is a data folder with the accounts, and their tokens. Each run starts from a copy, so that it hashes no password.
type template struct {
	dir    string
	tokens map[string]string
	made   time.Time
	// program is the path of dapple, or "" for a test without commands.
	program string
}

func newTemplate(t *testing.T) *template {
	t.Helper()
	start := &template{dir: memoryFolder(t), tokens: map[string]string{}}
	t.Cleanup(func() { os.RemoveAll(start.dir) })
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch))
		s, ctx := &server{dir: start.dir}, t.Context()
		require.NoError(t, s.start())
		admin, err := clientWithPassword(s, root)
		require.NoError(t, err)
		for _, account := range []string{ann, bob, eve} {
			require.NoError(t, admin.AddAccount(ctx, account, "USER", account+"@example.org"))
			require.NoError(t, admin.AddIdentity(ctx, account, client.Identity{Identity: account, Type: "USERPASS", Email: account + "@example.org"}, password))
			require.NoError(t, admin.AddScope(ctx, account, scopeOf(account)))
		}
		for _, account := range accounts {
			start.tokens[account], err = logIn(ctx, s, account)
			require.NoError(t, err)
		}
		require.NoError(t, s.stop())
		time.Sleep(time.Minute) // Raft's last goroutines end
		start.made = time.Now()
	})
	return start
}

// newCommandTemplate returns a template with the program.
func newCommandTemplate(t *testing.T) *template {
	t.Helper()
	if testing.Short() {
		t.Skip("the test starts processes")
	}
	start := newTemplate(t)
	start.program = *programFlag
	if start.program == "" {
		var err error
		start.program, err = testrun.Program(t.TempDir())
		require.NoError(t, err)
	}
	return start
}

func clientWithPassword(s *server, account string) (*client.Client, error) {
	return client.New(client.Config{URLs: []string{"http://" + nodeAddress}, User: account, Password: password, Account: account, Transport: s})
}

// logIn returns a new token of an account.
func logIn(ctx context.Context, s *server, account string) (string, error) {
	c, err := clientWithPassword(s, account)
	if err != nil {
		return "", err
	}
	_, err = c.LogIn(ctx)
	return c.Token(), err
}

func scopeOf(account string) string { return "user." + account }
