package traces

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/server"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// traceServer has the file s:f at DISK, in the dataset s:d.
type traceServer struct {
	*apitest.Fixture
	inbox *Inbox
	edge  *server.Server
}

func newTraceServer(t *testing.T, cfg Config) *traceServer {
	t.Helper()
	ts := &traceServer{Fixture: apitest.NewFixture(t)}
	var err error
	ts.edge, err = server.New(edge.Config{
		Node: "n1", ClusterID: func() ([16]byte, bool) { return apitest.ClusterID, true },
		Proposer: ts.Store, Reader: ts.Store, Freshness: ts.Freshness, Logger: ts.NewLogger(),
	})
	require.NoError(t, err)
	ts.Bind(ts.edge)
	cfg.Interval = time.Hour // tests deliver themselves
	ts.inbox, err = New(cfg, ts.Store, ts.edge.Logger(), ts.edge.Registry())
	require.NoError(t, err)
	require.NoError(t, ts.edge.Mount(nil, ts.inbox.Routes()))
	ts.Found()
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"})
	ts.Command(command.TypeAddRSE, &command.AddRSE{Name: "DISK", Uuid: make([]byte, 16)})
	ts.Command(command.TypeAddReplicas, &command.AddReplicas{Rse: "DISK", Files: []*command.NewFile{{Scope: "s", Name: "f", Bytes: 1}}})
	ts.Command(command.TypeAddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{
		Scope: "s", Name: "d", Type: uint32(command.TypeDataset), Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "f"}}},
	}}})
	return ts
}

func (ts *traceServer) lastAccess(name string) int64 {
	ts.T.Helper()
	d, err := did.Get(ts.Store.Tx, "s", name)
	require.NoError(ts.T, err)
	return d.LastAccess()
}

func (ts *traceServer) dropped(what string) float64 {
	return apitest.CounterValue(ts.T, ts.edge.Registry(), "dapple_traces_dropped_total", "what", what)
}

const download = `{"eventType": "download", "scope": "s", "filename": "f", "remoteSite": "NOWHERE,DISK", "clientState": "DONE"}`

func TestDownloadsAreAccesses(t *testing.T) {
	ts := newTraceServer(t, Config{})
	answer := ts.Do("POST", "/traces", `[`+download+`, {"eventType": "download", "scope": "s", "filename": "none", "remoteSite": "DISK"}]`).Want(t, 201, "")
	require.Equal(t, "Created", answer.Body.String())
	require.Zero(t, ts.lastAccess("f"), "accesses are stored together, later")
	ts.inbox.flushBatch(time.Minute)
	require.Equal(t, ts.Store.Time, ts.lastAccess("f"))
	require.Equal(t, ts.Store.Time, ts.lastAccess("d"))
	require.Zero(t, ts.dropped(dropAccesses))
}

func TestUploadsDoNotCountAsAccess(t *testing.T) {
	ts := newTraceServer(t, Config{})
	ts.Do("POST", "/traces", strings.Replace(download, `"download"`, `"upload"`, 1)).Want(t, 201, "")
	index := ts.Store.Index
	ts.inbox.flushBatch(time.Minute)
	require.Equal(t, index, ts.Store.Index, "nothing is proposed")
}

func TestTouchOfADataset(t *testing.T) {
	ts := newTraceServer(t, Config{})
	ts.Do("POST", "/traces", `{"eventType": "touch", "datasetScope": "s", "dataset": "d"}`).Want(t, 201, "")
	ts.inbox.flushBatch(time.Minute)
	require.NotZero(t, ts.lastAccess("d"))
	require.Zero(t, ts.lastAccess("f"))
}

func TestOddTraces(t *testing.T) {
	ts := newTraceServer(t, Config{})
	for body, want := range map[string]struct {
		status int
		class  string
	}{
		`{}`:                        {201, ""},
		`[]`:                        {201, ""},
		`{"eventType": "DOWNLOAD"}`: {201, ""},
		`{"eventType": "get", "scope": 7, "filename": [], "remoteSite": {}}`: {201, ""},
		`{"eventType": "nothing"}`: {400, "TraceValidationSchemaNotFound"},
		`{"eventType": 7}`:         {400, "TraceValidationSchemaNotFound"},
		`nothing`:                  {400, "JSONDecodeError"},
		`{`:                        {400, "JSONDecodeError"},
		`"x"`:                      {400, "TypeError"},
		`[` + strings.Repeat(`{},`, maxItems) + `{}]`:   {413, "InvalidRequest"},
		`{"x": "` + strings.Repeat("x", maxBody) + `"}`: {413, "InvalidRequest"},
	} {
		t.Run(body[:min(len(body), 30)], func(t *testing.T) { ts.Do("POST", "/traces", body).Want(t, want.status, want.class) })
	}
}

// Under pressure, traces are dropped and counted; clients notice nothing.
func TestTracesAreDroppedUnderPressure(t *testing.T) {
	ts := newTraceServer(t, Config{})
	ts.Do("POST", "/traces", download).Want(t, 201, "")
	ts.Store.Full.Store(true)
	ts.inbox.flushBatch(time.Minute)
	require.Equal(t, 2.0, ts.dropped(dropAccesses), "one file at two RSEs")
	require.Zero(t, ts.lastAccess("f"))
	ts.Store.Full.Store(false)

	many := `[` + strings.Repeat(`{},`, maxItems-1) + `{}]`
	for range sourceTraces/maxItems + 2 {
		ts.Do("POST", "/traces", many).Want(t, 201, "")
	}
	require.Equal(t, 2.0*maxItems, ts.dropped(dropTraces), "one source has a share")
	ts.inbox.flushBatch(time.Minute)
	ts.Do("POST", "/traces", many).Want(t, 201, "")
	require.Equal(t, 2.0*maxItems, ts.dropped(dropTraces), "and has it again after a delivery")
}

func TestTraceFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "traces")
	ts := newTraceServer(t, Config{File: file})
	ts.Do("POST", "/traces", download, apitest.Header("X-Forwarded-For", "192.0.2.7")).Want(t, 201, "")
	ts.Do("POST", "/traces", `{"own": 1}`).Want(t, 201, "")
	require.NoError(t, ts.edge.Shutdown(t.Context()))
	ts.inbox.Close()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	require.Len(t, lines, 2)
	for _, part := range []string{`"eventType":"download"`, `"traceIp":"192.0.2.7"`, `"traceTimeentryUnix":`, `"traceId":"`} {
		require.Contains(t, lines[0], part)
	}
	require.Contains(t, lines[1], `"own":1`)
}

func TestAccessesOfManyFilesGoInSeveralCommands(t *testing.T) {
	ts := newTraceServer(t, Config{})
	var traces []string
	for i := range maxItems {
		traces = append(traces, fmt.Sprintf(`{"eventType": "get", "scope": "s", "filename": "f%d", "remoteSite": "DISK"}`, i))
	}
	ts.Do("POST", "/traces", "["+strings.Join(traces, ",")+"]").Want(t, 201, "")
	index := ts.Store.Index
	ts.inbox.flushBatch(time.Minute)
	require.EqualValues(t, maxItems/accessesPerCommand, ts.Store.Index-index)
}
