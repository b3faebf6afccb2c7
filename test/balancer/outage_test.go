package balancer

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestMain(m *testing.M) {
	testrun.AtOnce(8) // these tests mostly wait for timeouts
	m.Run()
}

// plainCaller starts a balancer with the manual's configuration, and returns a client without cookies or retries.
func plainCaller(t *testing.T, balancer string, nodes testbalancer.Nodes, token string) caller {
	t.Helper()
	files := testcert.Loopback(t)
	return caller{testbalancer.Start(t, balancer, nodes, files, nil), token, trusting(t, files)}
}

// sendAtOnce sends enough requests at the same time to reach every node, and expects a status of each. HAProxy may close
// the connection instead of returning 503, but not for all requests.
func sendAtOnce(t *testing.T, callers []caller, status int, request func(i int) (method, path, body string)) {
	var all sync.WaitGroup
	answered := make([]atomic.Bool, len(callers))
	for i := range 6 * len(callers) {
		all.Go(func() {
			got, answer, err := callers[i%len(callers)].try(request(i))
			if status == http.StatusServiceUnavailable && testbalancer.Names[i%len(callers)] == "haproxy" && errors.Is(err, io.EOF) {
				return // the manual states this other way in which HAProxy refuses
			}
			assert.NoError(t, err)
			assert.Equal(t, status, got, "request %d: %.300s", i, answer)
			answered[i%len(callers)].Store(true)
		})
	}
	all.Wait()
	for i := range answered {
		assert.True(t, answered[i].Load(), "%s has closed all connections instead of returning %d", testbalancer.Names[i], status)
	}
}

// Real nodes: the leader freezes, and then a second node dies.
func TestFrozenLeaderAndLostMajority(t *testing.T) {
	testrun.OnlyLong(t)
	testbalancer.Need(t)
	t.Parallel()
	nodes := startNodes(t, threeCertificates(t))
	root := rootOf(t, nodes)
	require.NoError(t, root.AddScope(t.Context(), "root", "test"))
	require.NoError(t, root.AddRSE(t.Context(), "DISK", client.RSESettings{}))
	login, err := root.LogIn(t.Context())
	require.NoError(t, err)
	var callers []caller
	for _, name := range testbalancer.Names {
		callers = append(callers, plainCaller(t, name, nodes.backends(), login.Token))
	}
	leader := nodes.awaitLeader(t, login.Token)
	require.NoError(t, nodes.Members[leader].Running.Process.Signal(syscall.SIGSTOP))
	sendAtOnce(t, callers, 201, func(i int) (string, string, string) {
		return "POST", "/replicas", registration(fmt.Sprintf("f%d-", i), 500, "test")
	})
	for i, c := range callers {
		require.Equal(t, 6000, strings.Count(c.want(t, 200, "GET /dids/test/dids/search?type=file&long=true", ""), "\n"))
		require.NotEmpty(t, c.want(t, 200, "GET /cluster/backup", ""))
		followFeed(t, c, "through-"+testbalancer.Names[i])
	}

	_ = nodes.Members[(leader+1)%3].Stop(syscall.SIGKILL)
	survivor := caller{nodes.URLs()[(leader+2)%3], "", nodes.web}
	require.Eventually(t, func() bool { status, _, _ := survivor.try("GET", "/readyz", ""); return status == 503 }, patience, 100*time.Millisecond)
	for _, c := range callers { // until HAProxy has noticed the loss, it retries a write, and so returns 504
		refusals := 0
		require.Eventually(t, func() bool {
			refusals++
			if status, _, _ := c.try("POST", "/rses/OTHER", "{}"); status != http.StatusServiceUnavailable {
				refusals = 0
			}
			return refusals == 6
		}, patience, 100*time.Millisecond)
	}
	sendAtOnce(t, callers, 503, func(int) (string, string, string) { return "POST", "/rses/OTHER", "{}" })
	sendAtOnce(t, callers, 503, func(int) (string, string, string) { return "GET", "/replicas/test/f0-0", "" })
	sendAtOnce(t, callers, 200, func(int) (string, string, string) { return "GET", "/replicas/test/f0-0?consistency=local", "" })
}

// followFeed checks that an open change feed delivers a later write.
func followFeed(t *testing.T, c caller, dataset string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.url+"/changes?kind=did.added", nil)
	require.NoError(t, err)
	request.Header.Set("X-Rucio-Auth-Token", c.token)
	feed, err := c.web.Do(request)
	require.NoError(t, err)
	defer feed.Body.Close()
	c.want(t, 201, "POST /dids/test/"+dataset, `{"type": "DATASET"}`)
	for lines := bufio.NewScanner(feed.Body); !strings.Contains(lines.Text(), dataset); {
		require.True(t, lines.Scan(), "the feed has ended: %v", lines.Err())
	}
}

// scriptedNode stands in for a node, so that a test can count requests, and fail it at an exact moment.
type scriptedNode struct {
	frozen, cutOff atomic.Bool
	requests       atomic.Int32 // without probes
}

// startScripted starts three such nodes behind a balancer. before runs for each request that is no probe.
func startScripted(t *testing.T, balancer string, before func(*scriptedNode, *http.Request)) (caller, *[3]scriptedNode) {
	t.Helper()
	scripted, nodes := new([3]scriptedNode), testbalancer.Nodes{}
	for i, files := range threeCertificates(t) {
		n := &scripted[i]
		address := startStub(t, files, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/readyz" && r.URL.Path != "/healthz" {
				n.requests.Add(1)
				before(n, r)
			}
			size, _ := io.Copy(io.Discard, r.Body) // even if frozen, so that only the timeout for responses ends the wait
			switch {
			case n.frozen.Load():
				<-t.Context().Done()
			case n.cutOff.Load() && r.URL.Path != "/healthz" && r.URL.Query().Get("consistency") != "local":
				w.WriteHeader(http.StatusServiceUnavailable)
			default:
				fmt.Fprint(w, r.Method, " ", r.RequestURI, " ", size)
			}
		}))
		nodes.Addresses, nodes.CA = append(nodes.Addresses, address), files.CA
	}
	return plainCaller(t, balancer, nodes, ""), scripted
}

func withEachBalancer(t *testing.T, test func(t *testing.T, balancer string)) {
	testrun.OnlyLong(t)
	testbalancer.Need(t)
	t.Parallel()
	for _, name := range testbalancer.Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, name)
		})
	}
}

// A node freezes with a large write in hand. Another node gets the same request, with the same key.
func TestRequestAtFrozenNode(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, balancer string) {
		var victim atomic.Pointer[scriptedNode]
		keys := make(chan string, 100)
		c, _ := startScripted(t, balancer, func(n *scriptedNode, r *http.Request) {
			keys <- r.Header.Get("Idempotency-Key")
			if victim.CompareAndSwap(nil, n) {
				n.frozen.Store(true)
			}
		})
		const write, size = "POST //dids/s/a%2Fb//c?x=%26", 900_000
		require.Equal(t, write+" "+strconv.Itoa(size), c.want(t, 200, write, strings.Repeat("x", size)))
		first := <-keys
		require.NotEmpty(t, first)
		require.Equal(t, first, <-keys)
		for range 30 {
			c.want(t, 200, "GET /rses", "")
		}
		require.EqualValues(t, 1, victim.Load().requests.Load())
	})
}

// A node that is cut off from the others refuses default reads. It gets no requests, unless no node is ready.
func TestCutOffNode(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, balancer string) {
		c, nodes := startScripted(t, balancer, func(*scriptedNode, *http.Request) {})
		readUntil := func(request string, used bool) {
			for deadline := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
				nodes[0].requests.Store(0)
				for range 9 {
					c.want(t, 200, request, "")
				}
				if (nodes[0].requests.Load() > 0) == used {
					return
				}
				require.True(t, time.Now().Before(deadline), "the node should be in use: %t", used)
			}
		}
		nodes[0].cutOff.Store(true)
		readUntil("GET /rses", false)
		nodes[1].cutOff.Store(true)
		nodes[2].cutOff.Store(true)
		readUntil("GET /rses?consistency=local", true)
	})
}

// A dead node's name may have left DNS by the time that HAProxy restarts.
func TestHAProxyStartsWithoutOneName(t *testing.T) {
	testbalancer.Need(t)
	t.Parallel()
	nodes := startStubs(t, func(http.ResponseWriter, *http.Request) {})
	nodes.Addresses[0] = strings.Repeat("x", 64) + ".invalid:443" // too long for DNS, so the resolver sends no query
	c := plainCaller(t, "haproxy", nodes, "")
	for range 6 {
		c.want(t, 200, "GET /rses", "")
	}
}

// By default, a search may wait 5 s for fresh data, and then find nothing for 30 s.
func TestSilentSearchIsNotRetried(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, balancer string) {
		var searches atomic.Int32
		c, _ := startScripted(t, balancer, func(*scriptedNode, *http.Request) {
			searches.Add(1)
			time.Sleep(35 * time.Second)
		})
		c.want(t, 200, "GET /dids/s/dids/search", "")
		require.EqualValues(t, 1, searches.Load())
	})
}

// The first attempt of a write may have taken effect, and every retry is refused. The client must not get that refusal.
func TestRefusedRetryStaysUnknown(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, balancer string) {
		var attempted sync.Map
		nodes := startStubs(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPost {
				return
			}
			statuses := strings.Split(r.URL.Path, "/")[1:] // of the first attempt, and of the others
			if _, again := attempted.LoadOrStore(r.URL.Path, true); again {
				statuses = statuses[1:]
			}
			status, err := strconv.Atoi(statuses[0])
			if err != nil {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(status)
		})
		c := plainCaller(t, balancer, nodes, "")
		c.want(t, 201, "POST /lost/201", "{}")
		c.want(t, 409, "POST /lost/409", "{}")
		c.want(t, 201, "POST /503/201", "{}")
		c.want(t, 429, "POST /429/201", "{}")
		for _, path := range []string{"/504/503", "/504/429", "/lost/503", "/lost/429", "/lost/507"} {
			status, _, err := c.try(http.MethodPost, path, "{}")
			if balancer != "haproxy" || !errors.Is(err, io.EOF) { // HAProxy may close the connection instead
				require.NoError(t, err, path)
				require.Equal(t, http.StatusGatewayTimeout, status, path)
			}
		}
	})
}

// All nodes die while one of them has a write, which may be on their disks.
func TestWriteInATotalOutageStaysUnknown(t *testing.T) {
	withEachBalancer(t, func(t *testing.T, balancer string) {
		var dead atomic.Bool
		nodes := startStubs(t, func(_ http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				dead.Store(true)
			}
			if dead.Load() {
				panic(http.ErrAbortHandler)
			}
		})
		status, _, err := plainCaller(t, balancer, nodes, "").try(http.MethodPost, "/rses/DISK", "{}")
		if balancer != "haproxy" || !errors.Is(err, io.EOF) { // HAProxy may close the connection instead
			require.NoError(t, err)
			require.Contains(t, []int{http.StatusBadGateway, http.StatusGatewayTimeout}, status)
		}
	})
}
