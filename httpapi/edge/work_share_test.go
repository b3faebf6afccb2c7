package edge

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/internal/apitest"
	"github.com/dapple-catalogue/dapple/internal/testkit/testmemory"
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
	require.False(t, ts.slowedWrites.Busy("eve"))
}

func TestWriteThatWaitsTooLongGets429(t *testing.T) {
	ts := newOverworkedServer(t, 0, time.Second)
	ts.slowed.Add(1)
	free, err := ts.slowedWrites.Take(t.Context(), "eve")
	require.NoError(t, err)
	defer free()
	last := ts.Store.AppliedIndex()
	got := ts.Do("POST", "/w", "", apitest.As("eve")).Want(t, 429, "ResourceTemporaryUnavailable")
	require.Contains(t, got.Body.String(), "share/work")
	require.Equal(t, last, ts.Store.AppliedIndex(), "nothing was proposed")
}

func TestCountedBody(t *testing.T) {
	ts := newRouteServer(t, nil, func(cfg *Config) { cfg.Limits.BodiesInFlight = 4000 })
	read := func() (*Request, error) {
		r := httptest.NewRequest(http.MethodPost, "/ui/login", strings.NewReader(strings.Repeat("x", 1000)))
		req := &Request{Gin: &gin.Context{Request: r}, Node: ts.Node}
		_, err := io.ReadAll(req.CountedBody())
		return req, err
	}
	first, err := read()
	require.NoError(t, err)
	second, err := read()
	require.ErrorContains(t, err, "too many request bodies")
	first.ReleaseBody()
	second.ReleaseBody()
	require.Zero(t, ts.bodies.used.Load())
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

func TestHeavyWritesOfAnAccountTakeTurns(t *testing.T) {
	ts := newOverworkedServer(t, 0, 100*time.Millisecond)
	ts.route(Post("/w", func(req *Request) {
		defer req.ReleaseBody()
		if _, ok := req.DecodeObject(); ok {
			req.WriteCreated()
		}
	}))
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level10})
	heavy := `{"a": "` + strings.Repeat("x", heavyBody) + `"}`
	ts.Do("POST", "/w", heavy, apitest.As("eve")).Want(t, 201, "")
	for _, account := range []string{"eve", "root"} {
		free, err := ts.heavyWrites.Take(t.Context(), account)
		require.NoError(t, err)
		defer free()
	}
	got := ts.Do("POST", "/w", heavy, apitest.As("eve")).Want(t, 429, "ResourceTemporaryUnavailable")
	require.Contains(t, got.Body.String(), "share/work")
	ts.Do("POST", "/w", "{}", apitest.As("eve")).Want(t, 201, "")
	ts.Do("POST", "/w", heavy, apitest.As("ann")).Want(t, 201, "")
	ts.Do("POST", "/w", heavy, apitest.As("root")).Want(t, 201, "")
}
