//go:build !race

// With the race detector, pools forget some of what they keep, so requests allocate more.

package node_test

import (
	"bytes"
	"flag"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// costs are the allocations of one request in a cluster of one node, with everything that the node
// does for it. TestRequestCosts fails if one grows by more than a tenth.
var costs = map[string]float64{
	"lookup":        34, // a default read copies the membership, to see that the node is alone
	"lookup-key":    34,
	"list":          3100,
	"register":      237,
	"register-bulk": 5360,
	// A catalogue in use has files in its trash.
	"register-bulk-used": 5360,
}

var netHTTP = flag.Bool("net-http", false, "answer all requests of the cost tests with net/http")

const (
	costFiles = 1000 // in the dataset, each with two replicas
	costBatch = 1000 // files of one bulk registration
)

// TestRequestCosts counts allocations, which are the same on every machine, where time is not.
func TestRequestCosts(t *testing.T) {
	testrun.Slow(t)
	s := newCostServer(t)
	for name, most := range costs {
		c, request := s.dial(t), s.requests[name]
		least := 1e9
		for range 5 { // the node works for itself beside that
			least = min(least, allocations(c, request, max(1, 1000/request.items)))
		}
		if t.Logf("%s: %.1f allocations", name, least); least > most*1.1 {
			t.Errorf("%s takes %.1f allocations and took %.1f: make it cheaper, or write the new number down with the reason", name, least, most)
		}
	}
}

// allocations returns how many allocations a request takes on average.
func allocations(c *costClient, request costRequest, times int) float64 {
	c.exchange(request.make()) // fills caches
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range times {
		c.exchange(request.make())
	}
	runtime.ReadMemStats(&after)
	return float64(after.Mallocs-before.Mallocs) / float64(times)
}

// BenchmarkRequest has 64 clients. cpu-us/op is the processor time of the node and of the clients,
// which take little.
func BenchmarkRequest(b *testing.B) {
	s := newCostServer(b)
	for _, name := range []string{"lookup", "lookup-key", "list", "register", "register-bulk", "register-bulk-used"} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			b.SetParallelism(max(1, 64/runtime.GOMAXPROCS(0)/s.requests[name].items))
			began := processorTime(b)
			b.RunParallel(func(pb *testing.PB) {
				c := s.dial(b)
				for pb.Next() {
					c.exchange(s.requests[name].make())
				}
			})
			b.ReportMetric(float64((processorTime(b)-began).Nanoseconds())/1000/float64(b.N), "cpu-us/op")
		})
	}
}

func processorTime(tb testing.TB) time.Duration {
	tb.Helper()
	var used syscall.Rusage
	require.NoError(tb, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// costServer is a node with a dataset of costFiles files.
type costServer struct {
	address  string
	requests map[string]costRequest
}

// costRequest makes the bytes of requests, which may differ.
type costRequest struct {
	items int
	make  func() []byte
}

func newCostServer(tb testing.TB) *costServer {
	tb.Helper()
	cluster := testcluster.Start(tb, 1, func(cfg *node.Config) {
		cfg.NetHTTP = *netHTTP
		cfg.Timing.Heartbeat, cfg.Timing.Election, cfg.Timing.Lease = time.Second, time.Second, time.Second/2
	})
	c := &client{t: tb, base: cluster.URLs()[0]}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/s", nil)
	priorities := map[string]int{"read": 1, "write": 1, "delete": 1}
	for _, rse := range []string{"ONE", "TWO"} {
		c.must(http.MethodPost, "/rses/"+rse, map[string]any{})
		c.must(http.MethodPost, "/rses/"+rse+"/protocols/davs", map[string]any{
			"hostname": strings.ToLower(rse) + ".example", "port": 443, "prefix": "/x/", "impl": "rucio.rse.protocols.gfal.Default",
			"domains": map[string]any{"lan": priorities, "wan": priorities},
		})
		c.must(http.MethodPost, "/replicas", map[string]any{"rse": rse, "files": costItems("listed", costFiles, true)})
	}
	c.must(http.MethodPost, "/dids/s/all", map[string]any{"type": "DATASET", "dids": costItems("listed", costFiles, false)})
	for i := range 10 {
		path := fmt.Sprint("dark/", i)
		c.must(http.MethodPost, "/replicas/quarantine", map[string]any{"rse": "TWO", "replicas": []any{map[string]any{"path": path}}})
		c.must(http.MethodPost, "/trash/add", map[string]any{"rse": "TWO", "path": path, "bytes": 1, "mover_time": time.Now().UnixMicro()})
	}

	s := &costServer{address: strings.TrimPrefix(c.base, "http://")}
	head := " HTTP/1.1\r\nHost: " + s.address + "\r\nUser-Agent: cost\r\nX-Rucio-Auth-Token: " + c.token + "\r\n"
	get := func(path string) func() []byte {
		request := []byte("GET " + path + head + "\r\n")
		return func() []byte { return request }
	}
	withKey := bytes.Replace(get("/replicas/s/"+costName("listed", 7))(), []byte("X-Rucio-Auth-Token: "+c.token),
		[]byte("Authorization: Bearer "+c.addAPIKey("root", testcluster.Password)), 1)
	s.requests = map[string]costRequest{
		"lookup":             {1, get("/replicas/s/" + costName("listed", 7))},
		"lookup-key":         {1, func() []byte { return withKey }},
		"list":               {costFiles, get("/replicas/s/all")},
		"register":           {1, registration(head, "ONE", 1)},
		"register-bulk":      {costBatch, registration(head, "ONE", costBatch)},
		"register-bulk-used": {costBatch, registration(head, "TWO", costBatch)},
	}
	return s
}

func costName(run string, i int) string {
	return fmt.Sprintf("data26_13p6TeV.00472871.physics_Main.%s._%09d.root", run, i)
}

func costItems(run string, n int, sized bool) (items []any) {
	for i := range n {
		item := map[string]any{"scope": "s", "name": costName(run, i)}
		if sized {
			item["bytes"], item["adler32"] = 1000+i, fmt.Sprintf("%08x", i)
		}
		items = append(items, item)
	}
	return items
}

// registration returns requests that register new files.
func registration(head, rse string, files int) func() []byte {
	var run atomic.Int64
	start := `{"scope":"s","name":"` + rse + "." // a file that another RSE has is not new
	return func() []byte {
		body := []byte(`{"rse":"` + rse + `","files":[`)
		for i := range files {
			if i > 0 {
				body = append(body, ',')
			}
			body = append(body, start...)
			body = strconv.AppendInt(body, 1e12+run.Add(1), 10)
			body = append(body, `.data26_13p6TeV.00472871.root","bytes":1000,"adler32":"0a0b0c0d"}`...)
		}
		body = append(body, `]}`...)
		request := append([]byte("POST /replicas"+head+"Content-Type: application/json\r\nContent-Length: "+strconv.Itoa(len(body))), "\r\n\r\n"...)
		return append(request, body...)
	}
}

// costClient is a connection that allocates nothing for a request.
type costClient struct {
	tb     testing.TB
	conn   net.Conn
	buffer []byte
}

func (s *costServer) dial(tb testing.TB) *costClient {
	tb.Helper()
	conn, err := net.Dial("tcp", s.address)
	require.NoError(tb, err)
	tb.Cleanup(func() { conn.Close() })
	return &costClient{tb: tb, conn: conn, buffer: make([]byte, 2<<20)}
}

var (
	headEnd   = []byte("\r\n\r\n")
	lengthKey = []byte("\r\nContent-Length: ")
	lastChunk = []byte("\r\n0\r\n\r\n")
)

// exchange sends a request and reads its answer.
func (c *costClient) exchange(request []byte) {
	if _, err := c.conn.Write(request); err != nil {
		c.tb.Error(err)
		return
	}
	for have := 0; ; {
		n, err := c.conn.Read(c.buffer[have:])
		if err != nil {
			c.tb.Errorf("%v after %s", err, c.buffer[:min(have, 1000)])
			return
		}
		have += n
		if isWhole(c.buffer[:have]) {
			break
		}
	}
	if !bytes.HasPrefix(c.buffer, []byte("HTTP/1.1 20")) {
		c.tb.Errorf("%s", c.buffer[:1000])
	}
}

func isWhole(answer []byte) bool {
	end := bytes.Index(answer, headEnd)
	if end < 0 {
		return false
	}
	at := bytes.Index(answer[:end], lengthKey)
	if at < 0 {
		return bytes.HasSuffix(answer, lastChunk)
	}
	length := 0
	for _, digit := range answer[at+len(lengthKey):] {
		if digit < '0' || digit > '9' {
			break
		}
		length = length*10 + int(digit-'0')
	}
	return len(answer) >= end+len(headEnd)+length
}
