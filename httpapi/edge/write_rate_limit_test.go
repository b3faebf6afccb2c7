package edge

import (
	"context"
	"encoding/binary"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testmemory"
)

// newOverworkedServer returns a server whose apply refuses so many commands for the share of their account.
func newOverworkedServer(t *testing.T, refusals int, timeout time.Duration) *routeServer {
	ts := newRouteServer(t, apitest.Fakes{command.TypeAddScope: func(changes.Tx, kv.Stamp, []byte) ([]byte, error) {
		if refusals--; refusals >= 0 {
			return nil, command.Errorf(command.CodeOverloaded, "too much work (cluster setting share/work)")
		}
		return nil, nil
	}}, func(cfg *Config) { cfg.Limits.Write = timeout })
	ts.route(Post("/w", func(req *Request) { req.ProposeCreated(command.TypeAddScope, &command.AddScope{}) }))
	return ts
}

func TestWriteBeyondTheShareWaits(t *testing.T) {
	ts := newOverworkedServer(t, 2, time.Hour)
	ts.Do("POST", "/w", "", apitest.As("eve")).Want(t, 201, "")
}

func TestCountedBody(t *testing.T) {
	ts := newRouteServer(t, nil, func(cfg *Config) { cfg.Limits.BodiesInFlight = 4000 })
	read := func() (*Request, error) {
		r := httptest.NewRequest(http.MethodPost, "/ui/login", strings.NewReader(strings.Repeat("x", 1000)))
		req := &Request{Gin: &gin.Context{Request: r}, Shared: ts.Shared}
		_, err := io.ReadAll(req.CountedBody())
		return req, err
	}
	first, err := read()
	require.NoError(t, err)
	second, err := read()
	require.ErrorContains(t, err, "too many request bodies")
	first.Release()
	second.Release()
	require.Zero(t, ts.Gate.Bodies.Used())
}

func TestCommandThatRepeatsATextIsNotEncoded(t *testing.T) {
	ts := newRouteServer(t, nil)
	ts.route(Post("/w", func(req *Request) {
		same := &command.ReplicaAt{Rse: strings.Repeat("x", 16<<10)}
		req.ProposeCreated(command.TypeDeclareBad, &command.DeclareBad{Replicas: slices.Repeat([]*command.ReplicaAt{same}, 10_000)})
	}))
	testmemory.AtMost(t, 64<<20, func() {
		got := ts.Do("POST", "/w", "", apitest.As("eve"))
		require.Equal(t, http.StatusRequestEntityTooLarge, got.Code)
		require.Contains(t, got.Body.String(), "--max-body")
	})
}

// proposerFunc is a log that a function stands for.
type proposerFunc func(issuer string) command.Result

func (proposerFunc) Admit(string, int, int) error { return nil }

func (f proposerFunc) Propose(_ context.Context, _ command.Type, issuer string, _ []byte) (command.Result, error) {
	return f(issuer), nil
}

// bubbleServer is a server for a test with simulated time. Its writes wait for their share for 5 s, if another account waits.
type bubbleServer struct {
	*routeServer
	t *testing.T
}

func newBubbleServer(t *testing.T, propose proposerFunc) bubbleServer {
	ts := newRouteServer(t, nil, func(cfg *Config) { cfg.Proposer, cfg.Limits.Write = propose, 10*time.Second })
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level10})
	ts.route(Post("/w", func(req *Request) {
		if _, ok := req.DecodeObject(); ok {
			req.ProposeCreated(command.TypeAddScope, &command.AddScope{})
		}
	}))
	return bubbleServer{ts, t}
}

// written is the response to a write, and how long it took.
type written struct {
	*httptest.ResponseRecorder
	took    time.Duration
	reading time.Duration // how long the client takes to read
}

func (w *written) Write(b []byte) (int, error) {
	time.Sleep(w.reading)
	return w.ResponseRecorder.Write(b)
}

// start sends a write, and returns when that is answered or blocked. The function waits for the response.
func (ts bubbleServer) start(account string, size int, reading time.Duration) func(status int) *written {
	r := httptest.NewRequest(http.MethodPost, "/w", strings.NewReader(`{"a": "`+strings.Repeat("x", size)+`"}`))
	apitest.As(account)(r)
	w, done, begun := &written{ResponseRecorder: httptest.NewRecorder(), reading: reading}, make(chan struct{}), time.Now()
	go func() {
		defer close(done)
		ts.Handler().ServeHTTP(w, r)
		w.took = time.Since(begun)
	}()
	synctest.Wait()
	return func(status int) *written {
		ts.t.Helper()
		<-done
		require.Equal(ts.t, status, w.Code, w.Body.String())
		return w
	}
}

// owing is the refusal of an account that has to wait.
func owing(wait time.Duration) command.Result {
	return command.Result{Code: command.CodeOverloaded, Message: "too much work", Payload: binary.AppendVarint(nil, wait.Microseconds())}
}

// holdWritePermit makes a heavy write of an account last until the test ends.
func (ts bubbleServer) holdWritePermit(account string) {
	_, err := ts.Gate.WritePermits.Take(ts.t.Context(), account, 1)
	require.NoError(ts.t, err)
}

func TestWriteThatWouldWaitTooLongIsRefusedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		waits := []time.Duration{3 * time.Second, 20 * time.Second}
		ts := newBubbleServer(t, func(string) command.Result {
			require.NotEmpty(t, waits, "a write was proposed in vain")
			wait := waits[0]
			waits = waits[1:]
			return owing(wait)
		})
		ts.holdWritePermit("ann")
		for _, answer := range []func(int) *written{ts.start("eve", 0, 0), ts.start("eve", 0, 0)} {
			got := answer(429)
			require.Equal(t, 3*time.Second, got.took, "that is when the node learns of the longer wait")
			require.Equal(t, "20", got.Header().Get("Retry-After"))
			require.Contains(t, got.Body.String(), "250000 records per second (cluster setting share/work)")
		}
		time.Sleep(time.Second)
		for _, size := range []int{0, limits.HeavyBody} {
			got := ts.start("eve", size, 0)(429)
			require.Zero(t, got.took)
			require.Equal(t, "19", got.Header().Get("Retry-After"))
		}
	})
}

func TestLoneWriteWaitsForItsShareBeyondTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := []command.Result{owing(3 * time.Second), owing(20 * time.Second), {}, {}, {}}
		ts := newBubbleServer(t, func(string) command.Result {
			require.NotEmpty(t, results, "a write was proposed in vain")
			result := results[0]
			results = results[1:]
			return result
		})
		for _, answer := range []func(int) *written{ts.start("eve", 0, 0), ts.start("eve", 0, 0), ts.start("eve", limits.HeavyBody, 0)} {
			require.Equal(t, 23*time.Second, answer(201).took)
		}
	})
}

func TestWaitingWritesLeaveConnectionsToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		paid := time.Now().Add(20 * time.Second)
		ts := newBubbleServer(t, func(issuer string) command.Result {
			if issuer == "eve" && time.Now().Before(paid) {
				return owing(time.Until(paid))
			}
			return command.Result{}
		})
		ts.Gate.Waits.Share = 1
		first, second := ts.start("eve", 0, 0), ts.start("eve", 0, 0)
		require.Contains(t, ts.start("eve", 0, 0)(503).Body.String(), "half of --max-connections")
		require.Zero(t, ts.start("ann", limits.HeavyBody, 0)(201).took)
		first(201)
		second(201)
		require.Zero(t, ts.Gate.Waits.Used())
	})
}

func TestSlowedWritesGoOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var paid time.Time
		var mu sync.Mutex
		var proposals atomic.Int64
		ts := newBubbleServer(t, func(string) command.Result {
			mu.Lock()
			defer mu.Unlock()
			if proposals.Add(1); time.Now().Before(paid) {
				return owing(time.Until(paid))
			}
			paid = time.Now().Add(2 * time.Second)
			return command.Result{}
		})
		ts.holdWritePermit("ann")
		var answers []func(int) *written
		for range 5 {
			answers = append(answers, ts.start("eve", 0, 0))
		}
		require.EqualValues(t, 2, proposals.Load())
		for i, status := range []int{201, 201, 201, 429, 429} {
			require.Equal(t, time.Duration(min(i, 2))*2*time.Second, answers[i](status).took)
		}
	})
}

// One at a time, a far quorum takes fewer writes than the share allows. The queue must not last for that reason.
func TestSlowedWritesGoTogetherAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refused atomic.Bool
		ts := newBubbleServer(t, func(string) command.Result {
			if !refused.Swap(true) {
				return owing(time.Second)
			}
			time.Sleep(300 * time.Millisecond)
			return command.Result{}
		})
		var answers []func(int) *written
		for range 50 {
			answers = append(answers, ts.start("eve", 0, 0))
		}
		for _, answer := range answers {
			require.Less(t, answer(201).took, 3*time.Second)
		}
	})
}

func TestHeavyWritesOfAnAccountTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const commit = 3 * time.Second
		ts := newBubbleServer(t, func(string) command.Result {
			time.Sleep(commit)
			return command.Result{}
		})
		first, second, third := ts.start("eve", 3<<20, 0), ts.start("eve", 3<<20, 0), ts.start("eve", 3<<20, 0)
		others := []func(int) *written{ts.start("eve", 0, 0), ts.start("root", 3<<20, 0), ts.start("root", 3<<20, 0)}
		for range 16 {
			others = append(others, ts.start("ann", 200<<10, 0))
		}
		medium := ts.start("ann", 20<<10, 0)
		for _, answer := range append(others, first) {
			require.Equal(t, commit, answer(201).took)
		}
		require.Equal(t, 2*commit, second(201).took)
		require.Equal(t, 2*commit, medium(201).took)
		require.Contains(t, third(429).Body.String(), "250000 records per second (cluster setting share/work)")
	})
}

func TestHeavyWritesOfALoneAccountAreNotRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const commit = 3 * time.Second
		ts := newBubbleServer(t, func(string) command.Result {
			time.Sleep(commit)
			return command.Result{}
		})
		for i, answer := range []func(int) *written{ts.start("eve", 3<<20, 0), ts.start("eve", 3<<20, 0), ts.start("eve", 3<<20, 0)} {
			require.Equal(t, time.Duration(i+1)*commit, answer(201).took)
		}
	})
}

func TestSlowReaderHoldsNoPermit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newBubbleServer(t, func(string) command.Result { return command.Result{} })
		slow := ts.start("eve", 5<<20, time.Minute)
		require.Zero(t, ts.start("eve", 5<<20, 0)(201).took)
		slow(201)
	})
}

func TestTooManyBytesStayOutOfTheLog(t *testing.T) {
	var proposed []string
	ts := newBubbleServer(t, func(issuer string) command.Result {
		proposed = append(proposed, issuer)
		return command.Result{}
	})
	ts.route(Post("/large", func(req *Request) {
		req.ProposeCreated(command.TypeAddDIDs, &command.AddDIDs{
			Dids: slices.Repeat([]*command.NewCollection{{Meta: map[string]string{"note": strings.Repeat("x", 60_000)}}}, 160),
		})
	}))
	refused := ts.Do("POST", "/large", "", apitest.As("eve"))
	require.Equal(t, http.StatusRequestEntityTooLarge, refused.Code)
	require.Contains(t, refused.Body.String(), "share/work")
	ts.Do("POST", "/large", "", apitest.As("root")).Want(t, 201, "")
	require.Equal(t, []string{"root"}, proposed)
}
