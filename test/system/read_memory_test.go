package system

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

var allPagedLists = flag.Bool("all-paged-lists", false, "let TestPagesFitASmallNode read more lists than the one with the longest lines")

// startSmallNode starts a node with the sizes that it derives from a memory limit of 256 MiB.
func startSmallNode(t *testing.T) (*process, *client) {
	c := newCluster(t, 1, "--cache-bytes", "33554432", "--max-body", "16777216", "--max-bodies-in-flight", "33554432")
	_, err := buildBinary() // the compiler must not get the limit
	require.NoError(t, err)
	t.Setenv("GOMEMLIMIT", "128MiB")
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "page", "ONE")
	return c.nodes[0], root
}

func numberedNames(prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("%s%05d", prefix, i))
	}
	return names
}

// lineCounter counts the lines that are written to it.
type lineCounter int

func (n *lineCounter) Write(b []byte) (int, error) {
	*n += lineCounter(bytes.Count(b, []byte("\n")))
	return len(b), nil
}

// readFullPages reads a list of 10,000 lines, and fails if a page is not full. It repeats a request that gets 503.
func readFullPages(t *testing.T, c *client, path string, size int) error {
	for read, after := 0, ""; read < 10_000; {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("%s%spage_size=%d%s", c.base, path, size, after), nil)
		if err != nil {
			return err
		}
		request.Header = http.Header{"X-Rucio-Auth-Token": {c.token}, "Accept-Encoding": {"identity"}}
		response, err := c.http.Do(request)
		if err != nil {
			return err
		}
		var lines lineCounter
		_, err = io.Copy(&lines, response.Body)
		response.Body.Close()
		switch {
		case err != nil:
			return err
		case response.StatusCode == http.StatusServiceUnavailable:
			t.Logf("%s: %s", path, response.Header.Get("ExceptionMessage"))
		case int(lines) != size:
			return fmt.Errorf("%s: status %d with %d lines", path, response.StatusCode, lines)
		default:
			read, after = read+size, "&after="+response.Header.Get("X-Dapple-Next")
		}
	}
	return nil
}

func TestPagesFitASmallNode(t *testing.T) {
	p, root := startSmallNode(t)
	root.addRSE(t, "TWO", "two.example")
	names := numberedNames("f", 10_000)
	for _, rse := range []string{"ONE", "TWO"} {
		root.must(t, "POST", "/replicas", registration(rse, "page", names...), 201)
	}
	root.must(t, "POST", "/dids/page/set", map[string]any{"type": "DATASET"}, 201)
	root.must(t, "POST", "/dids/page/set/dids", map[string]any{"dids": pageFiles(names, false)}, 201)
	for _, l := range []struct {
		path string
		size int
	}{
		{"/replicas/page/set?", 10_000},
		{"/replicas/page/set?", 100},
		{"/files/page?with=pfns,meta,times&", 10_000},
		{"/files/page?with=pfns,meta,times&sort=-bytes&", 1000},
		{"/dids/page/set/files?", 10_000},
		{"/dids/page/set/dids?", 10_000},
		{"/dids/page/dids/search?type=file&long=true&name=*&", 10_000},
		{"/dumps/replicas?rse_expression=ONE&", 10_000},
	} {
		var clients errgroup.Group
		for range 64 {
			clients.Go(func() error { return readFullPages(t, root, l.path, l.size) })
		}
		require.NoError(t, clients.Wait())
		t.Logf("peak after %s: %d MiB", l.path, peakMemory(t, p)>>20)
		require.Less(t, peakMemory(t, p), int64(256<<20))
		if !*allPagedLists {
			break
		}
	}
}

// One file is in 8,900 datasets, which are all below 1,000 rules.
func TestKeepersFitASmallNode(t *testing.T) {
	p, root := startSmallNode(t)
	root.must(t, "POST", "/replicas", registration("ONE", "page", "f"), 201)
	add := func(kind string, names []string, children ...string) {
		created, attachments := pageFiles(names, false), pageFiles(names, false)
		for i := range names {
			created[i]["type"], attachments[i]["dids"] = kind, pageFiles(children, false)
		}
		root.must(t, "POST", "/dids", created, 201)
		root.must(t, "POST", "/dids/attachments", map[string]any{"attachments": attachments}, 201)
	}
	datasets, ruled := numberedNames("d", 8900), numberedNames("c", 1000)
	add("DATASET", datasets, "f")
	add("CONTAINER", []string{"all"}, datasets...)
	add("CONTAINER", ruled, "all")
	root.must(t, "POST", "/rules", map[string]any{
		"dids": pageFiles(ruled, false), "copies": 1, "rse_expression": "ONE", "account": "root", "ask_approval": true,
	}, 201)
	before := peakMemory(t, p)
	line := root.must(t, "POST", "/replicas/list", map[string]any{"dids": pageFiles([]string{"f"}, false), "keepers": true}, 200)
	require.Equal(t, len(ruled), bytes.Count(line, []byte(`"until": null`)))
	t.Logf("peak: %d MiB before, %d MiB after", before>>20, peakMemory(t, p)>>20)
	require.Less(t, peakMemory(t, p), int64(256<<20))
}
