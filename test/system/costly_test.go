package system

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/stretchr/testify/require"
)

const (
	// costlyItems is how many items a request may name.
	costlyItems = 10_000
	// memoryOfNodes is the most memory that a node may use under any load: 1.5 GiB.
	memoryOfNodes = 3 << 29
)

// TestCostliestRequests lets an ordinary account send the costliest request of each kind, with as
// many items and as long texts as the limits allow, while another account writes. No node may stop
// or exceed its memory, and no write may fail. Write latency depends on the machine, so it is only
// logged.
func TestCostliestRequests(t *testing.T) {
	onlyLong(t)
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "s", "SITE_SCRATCHDISK")
	// The default share would refuse several of these requests for their bytes.
	root.must(t, http.MethodPut, "/cluster/settings/share/work", map[string]any{"value": "1000000"}, 200)
	joe := root.plainAccount(t, "joe")
	root.must(t, http.MethodPost, "/accounts/joe/limits/local/SITE_SCRATCHDISK", map[string]any{"bytes": 1 << 50}, 201)

	names := make([]string, costlyItems)
	for i := range names {
		names[i] = fmt.Sprintf("f%s%05d", strings.Repeat("x", 240), i)
	}
	w := startProbe(t, root.at(c.nodes[1])) // it fails if a write does
	for _, r := range costlyRequests(names) {
		begun := time.Now()
		status, answer, err := joe.do(t.Context(), r.method, r.path, json.RawMessage(r.body))
		require.NoError(t, err, r.what)
		require.Contains(t, r.want, status, "%s: %.300s", r.what, answer)
		took, waited := time.Since(begun), w.longest()
		var peak int64
		for _, p := range c.nodes {
			peak = max(peak, peakMemory(t, p))
		}
		t.Logf("%-28s %3d MB: %d after %6s, other writes waited up to %6s, peak memory %4d MB", r.what, len(r.body)>>20, status,
			took.Round(time.Millisecond), waited.Round(time.Millisecond), peak>>20)
		require.Less(t, peak, int64(memoryOfNodes), r.what)
	}
	w.stop()
	c.waitReady(c.nodes...)
	c.requireEqualDigests(root)
}

type costlyRequest struct {
	what, method, path, body string
	want                     []int
}

func costlyRequests(names []string) []costlyRequest {
	list := func(format string) string {
		var b strings.Builder
		for i, name := range names {
			if i > 0 {
				b.WriteByte(',')
			}
			fmt.Fprintf(&b, format, name)
		}
		return b.String()
	}
	text := func(size int) string { return strings.Repeat("x", size) }
	done, tooMuch := []int{http.StatusOK, http.StatusCreated}, []int{http.StatusRequestEntityTooLarge}
	did, at := `{"scope": "user.joe", "name": "%s"}`, `{"scope": "user.joe", "name": "%s", "rse": "SITE_SCRATCHDISK"}`
	expression := "SITE_SCRATCHDISK"
	for i := 0; len(expression) < 2900; i++ {
		expression += fmt.Sprint("|tier=", i)
	}
	var unknown strings.Builder
	for i := range 400_000 {
		fmt.Fprintf(&unknown, `, "k%d": 1`, i)
	}
	return []costlyRequest{
		{"files", "POST", "/replicas", `{"rse": "SITE_SCRATCHDISK", "files": [` + list(`{"scope": "user.joe", "name": "%s", "bytes": 1, "adler32": "0cc737eb"}`) + `]}`, done},
		{"files with long metadata", "POST", "/replicas", `{"rse": "SITE_SCRATCHDISK", "files": [` + list(`{"scope": "user.joe", "name": "m%s", "bytes": 1, "meta": {"own": "`+text(500)+`"}}`) + `]}`, done},
		{"files with 6 KB of metadata", "POST", "/replicas", `{"rse": "SITE_SCRATCHDISK", "files": [` + list(`{"scope": "user.joe", "name": "n%s", "bytes": 1, "meta": {"own": "`+text(6000)+`"}}`) + `]}`, tooMuch},
		{"suspicious, long reason", "POST", "/replicas/suspicious", `{"reason": "` + text(255) + `", "pfns": [` + list(at) + `]}`, done},
		{"suspicious, reason of 1 MB", "POST", "/replicas/suspicious", `{"reason": "` + text(1<<20) + `", "pfns": [` + list(at) + `]}`, done}, // it is cut
		{"unknown PFNs", "POST", "/replicas/suspicious", `{"reason": "x", "pfns": [` + list(`"davs://nowhere/`+text(550)+`%s"`) + `]}`, done},
		{"datasets", "POST", "/dids", `[` + list(`{"scope": "user.joe", "name": "d%s", "type": "DATASET", "meta": {"own": "`+text(500)+`"}}`) + `]`, done},
		{"a dataset", "POST", "/dids/user.joe/set", `{"type": "DATASET"}`, done},
		{"files attached", "POST", "/dids/user.joe/set/dids", `{"dids": [` + list(did) + `]}`, done},
		{"metadata", "POST", "/dids/bulkdidsmeta", `{"dids": [` + list(`{"scope": "user.joe", "name": "%s", "meta": {"own": "`+text(500)+`"}}`) + `]}`, done},
		{"a key of large metadata", "POST", "/dids/bulkdidsmeta", `{"dids": [` + list(`{"scope": "user.joe", "name": "%s", "meta": {"events": 7}}`) + `]}`, done},
		{"a rule with many terms", "POST", "/rules", `{"dids": [{"scope": "user.joe", "name": "set"}], "account": "joe", "copies": 1, "rse_expression": "` + expression + `", "comment": "` + text(250) + `"}`, done},
		{"files detached", "DELETE", "/dids/user.joe/set/dids", `{"dids": [` + list(did) + `]}`, done},
		{"400,000 unknown keys", "POST", "/replicas/list", `{"dids": []` + unknown.String() + `}`, []int{http.StatusBadRequest}},
	}
}

// plainAccount makes an account that owns its scope and nothing else, and returns its client.
func (c *client) plainAccount(t *testing.T, name string) *client {
	t.Helper()
	c.must(t, http.MethodPost, "/accounts/"+name, map[string]any{"type": "USER", "email": ""}, 201)
	c.must(t, http.MethodPost, "/accounts/"+name+"/identities", map[string]any{"identity": name, "authtype": "USERPASS", "email": "", "password": rootPassword}, 201)
	c.must(t, http.MethodPost, "/accounts/"+name+"/scopes/user."+name, nil, 201)
	token, err := testnode.LogIn(t.Context(), c.http, c.base, name, name)
	require.NoError(t, err)
	return newClient(c.base, token)
}

// probe writes one file after the other and notes how long each takes.
type probe struct {
	end  context.CancelFunc
	done sync.WaitGroup

	mu    sync.Mutex
	begun time.Time // of the write that is in flight
	most  time.Duration
}

func startProbe(t *testing.T, c *client) *probe {
	ctx, end := context.WithCancel(t.Context())
	p := &probe{end: end, begun: time.Now()}
	t.Cleanup(p.stop)
	p.done.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			p.mu.Lock()
			p.begun = time.Now()
			p.mu.Unlock()
			status, answer, err := c.do(ctx, http.MethodPost, "/replicas", registration("SITE_SCRATCHDISK", "s", fmt.Sprint("probe", i)))
			p.mu.Lock()
			p.most = max(p.most, time.Since(p.begun))
			p.mu.Unlock()
			if ctx.Err() == nil && (err != nil || status != http.StatusCreated) {
				t.Errorf("a write of another account: %d %s %v", status, answer, err)
			}
		}
	})
	return p
}

// longest returns how long a write has waited since the last call.
func (p *probe) longest() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	most := max(p.most, time.Since(p.begun))
	p.most = 0
	return most
}

func (p *probe) stop() {
	p.end()
	p.done.Wait()
}
