package httpapi

import (
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/operate"
	"github.com/dapple-catalogue/dapple/httpapi/server"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// testServer is the whole API over a catalogue in memory.
//
//	newTestServer(t).Do("POST", "/rses/ONE", "").Want(t, 201, "")
type testServer struct {
	*server.Server
	*apitest.Fixture
	api     *api
	cluster *fakeCluster
	backups *fakeBackups
}

// newTestServer makes a server whose tokens are "as-<account>"; configure may change its
// configuration.
func newTestServer(t *testing.T, configure ...func(*Config)) *testServer {
	t.Helper()
	ts := &testServer{Fixture: apitest.NewFixture(t), cluster: &fakeCluster{}, backups: &fakeBackups{}}
	cfg := Config{Operate: operate.Config{Cluster: ts.cluster, StateDigest: ts.cluster.digest, Backups: ts.backups}, Config: edge.Config{
		Node: "n1", ClusterID: func() ([16]byte, bool) { return apitest.ClusterID, true },
		Proposer: ts.Store, Reader: ts.Store, Freshness: ts.Freshness, Version: "0.0.0-test", Logger: ts.NewLogger(),
	}}
	for _, change := range configure {
		change(&cfg)
	}
	var err error
	ts.api, err = newAPI(cfg)
	require.NoError(t, err)
	ts.Server = ts.api.server
	ts.Bind(ts.Server)
	ts.authenticateBy(fakeTokens{})
	return ts
}

func (ts *testServer) authenticateBy(who edge.Authenticator) {
	ts.T.Helper()
	require.NoError(ts.T, ts.Mount(who, ts.api.routes()))
}

// newAuthServer is newTestServer with real tokens and the identity ddmlab / secret for root and
// joe.
func newAuthServer(t *testing.T, configure ...func(*Config)) *testServer {
	t.Helper()
	ts := newTestServer(t, configure...)
	ts.authenticateBy(ts.api.authService)
	ts.Found()
	return ts
}

// fakeTokens takes the account from a token "as-<account>".
type fakeTokens struct{}

func (fakeTokens) Authenticate(req *edge.Request) (*edge.Principal, error) {
	account, err := apitest.AccountOf(req.Request)
	return &edge.Principal{Account: account}, err
}

func (fakeTokens) KnownAccount(*edge.Request) string { return "" }

func (fakeTokens) Prove(req *edge.Request) (string, error) { return apitest.AccountOf(req.Request) }

// fakeCluster is a cluster of one node.
type fakeCluster struct {
	notReady error
	missing  []cluster.Missing
	members  []cluster.MemberStatus
	digests  sync.Map
	changed  []cluster.MemberChange
	refusal  error // of changes
}

func (f *fakeCluster) ChangeMember(_ context.Context, c cluster.MemberChange) (uint64, error) {
	f.changed = append(f.changed, c)
	return 0, f.refusal
}

func (f *fakeCluster) CollectReports(context.Context, diagnosis.Topic, time.Duration) []diagnosis.Report {
	return []diagnosis.Report{{Member: "n1", Missed: "it makes no reports"}}
}

func (f *fakeCluster) ConfirmTime(context.Context, time.Time) error { return nil }

func (f *fakeCluster) TimeForLeader(onLAN time.Duration) time.Duration { return onLAN }

func (f *fakeCluster) Status(context.Context) cluster.Status {
	members := append([]cluster.MemberStatus{{ID: "n1", Name: "n1", Reachable: true}}, f.members...)
	return cluster.Status{NodeID: "n1", Role: cluster.RoleLeader, LeaderID: "n1", Members: members, Writes: &health.Writes{}}
}

func (f *fakeCluster) ReadyWithout(context.Context) ([]cluster.Missing, error) {
	return f.missing, f.notReady
}

func (f *fakeCluster) JoinFlags() []string { return nil }

func (f *fakeCluster) digest(ctx context.Context, index uint64) (string, error) {
	if digest, ok := f.digests.Load(index); ok {
		return digest.(string), nil
	}
	<-ctx.Done()
	return "", ctx.Err()
}

// fakeBackups makes backups that hold a text.
type fakeBackups struct {
	text   string
	broken error         // ends a backup after the text
	wait   chan struct{} // if set, a backup stays open after the text until this is closed
	open   int
}

func (f *fakeBackups) Begin(context.Context) (operate.Backup, error) {
	if f.open > 0 {
		return nil, command.Errorf(command.CodeOverloaded, "busy")
	}
	f.open++
	return fakeBackup{f}, nil
}

type fakeBackup struct{ of *fakeBackups }

func (b fakeBackup) Name() string  { return "b.backup" }
func (b fakeBackup) Index() uint64 { return 7 }
func (b fakeBackup) Close() error  { b.of.open--; return nil }

func (b fakeBackup) Write(ctx context.Context, w io.Writer) error {
	_, err := io.WriteString(w, b.of.text)
	if b.of.wait != nil {
		select {
		case <-b.of.wait:
		case <-ctx.Done():
		}
	}
	return errors.Join(err, b.of.broken)
}
