package edge

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// viewsWithoutPermit has the files of the API that open a view without a request's permit, and how often.
var viewsWithoutPermit = map[string]int{
	"edge/view.go": 1, // openView itself
	// Authentication reads a few small records, mostly before the account is known.
	"auth/api_key_login.go": 1, "auth/api_key_verify.go": 1, "auth/identity_password.go": 1, "auth/login.go": 1,
	"auth/oidc_callback.go": 2, "auth/oidc_login.go": 1, "auth/oidc_token.go": 1, "auth/token_renew.go": 1,
	"auth/token_revocation_check.go": 1, "auth/token_revoke.go": 1, "auth/token_verify.go": 2, "auth/x509_login.go": 1,
	"auth/api_key_refusal.go": 2, "server/api_key_in_path.go": 1,
	// The change feed is bounded by --changes-readers, and has fewer permits of its own.
	"changes/changes.go": 2, "changes/change_events.go": 1, "changes/change_event_cache.go": 1,
	// At most four scrapes run at once.
	"changes/change_reader_limits.go": 1, "reports/replica_metrics.go": 1, "reports/transfer_metrics.go": 1,
}

// isViewOpener reports whether a selector is the method View of anything but a request: it is called without arguments, or
// belongs to a reader.
func isViewOpener(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.CallExpr:
		name := types.ExprString(n.Fun)
		return len(n.Args) == 0 && strings.HasSuffix(name, ".View") && name != "req.View"
	case *ast.SelectorExpr:
		return n.Sel.Name == "View" && strings.Contains(strings.ToLower(types.ExprString(n.X)), "reader")
	}
	return false
}

func countViewOpeners(t *testing.T, path string) (count int) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	require.NoError(t, err)

	ast.Inspect(file, func(node ast.Node) bool {
		if !isViewOpener(node) {
			return true
		}
		count++
		return false
	})
	return count
}

func TestNoNewViewBypassesThePermit(t *testing.T) {
	found := map[string]int{}
	require.NoError(t, filepath.WalkDir("..", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
			found[strings.TrimPrefix(filepath.ToSlash(path), "../")] = countViewOpeners(t, path)
		}
		return err
	}))

	maps.DeleteFunc(found, func(_ string, count int) bool { return count == 0 })
	require.Equal(t, viewsWithoutPermit, found, "a handler must use req.View, ReadJSON or ReadLocal")
}

// newPermitServer returns a server at which an account has 8 permits.
func newPermitServer(t *testing.T) *routeServer {
	t.Helper()
	s := newRouteServer(t, nil, func(c *Config) {
		c.Heap = heapgate.New(heapgate.Config{MemoryLimit: 256 << 20, StoreBytes: 64 << 20, Heap: emptyHeap{}})
		c.Limits.Wait = time.Hour
	})
	s.reader = manyReader{s.reader}
	return s
}

func TestEveryViewTakesAPermit(t *testing.T) {
	ways := map[string]func(req *Request, work func()){
		"ReadLocal": func(req *Request, work func()) {
			_, _ = req.ReadLocal(func(kv.View) (any, error) { work(); return nil, nil })
			req.WriteEmpty()
		},
		"ReadJSON": func(req *Request, work func()) {
			req.ReadJSON(func(state.View) (any, error) { work(); return nil, nil })
		},
		"View": func(req *Request, work func()) {
			v, _ := req.View()
			defer v.Close()
			work()
			req.WriteEmpty()
		},
	}
	for _, name := range slices.Sorted(maps.Keys(ways)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, end := newPermitServer(t), make(chan struct{})
				var started atomic.Int64
				slow := func(req *Request) {
					ways[name](req, func() {
						started.Add(1)
						<-end
						_, err := req.ReadLocal(func(kv.View) (any, error) { return nil, nil }) // a second view, while others queue
						assert.NoError(t, err)
					})
				}
				leaves := func(req *Request) {
					ctx, cancel := context.WithTimeout(req.Context(), time.Second)
					defer cancel()
					req.Request = req.Request.WithContext(ctx)
					_, err := req.ReadLocal(func(kv.View) (any, error) { return nil, nil })
					assert.ErrorIs(t, err, context.DeadlineExceeded)
				}
				quick := func(req *Request) { ways[name](req, func() {}) }
				s.route(Get("/slow", slow), Get("/leaves", leaves), Get("/quick", quick), Get("/status", quick).Fresh(FreshNever))

				var crowd sync.WaitGroup
				for range 50 {
					crowd.Go(func() { assert.Equal(t, 200, s.Do("GET", "/slow", "", apitest.As("ann")).Code) })
				}
				synctest.Wait()
				require.EqualValues(t, 8, started.Load())
				s.Do("GET", "/quick", "", apitest.As("bob")).Want(t, 200, "")
				s.Do("GET", "/status", "", apitest.As("ann")).Want(t, 200, "")
				s.Do("GET", "/leaves", "", apitest.As("ann"))

				close(end)
				crowd.Wait()
				require.Zero(t, s.Gate.Turns.Used(), "a turn was not given back")
			})
		})
	}
}

func TestAWaitForTheLogReleasesThePermit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPermitServer(t)
		var started atomic.Int64
		s.route(Get("/x", func(req *Request) {
			req.ReadJSON(func(state.View) (any, error) {
				started.Add(1)
				return nil, req.WaitApplied(1000)
			})
		}))

		var crowd sync.WaitGroup
		for range 50 {
			crowd.Go(func() { assert.Equal(t, 200, s.Do("GET", "/x", "", apitest.As("ann")).Code) })
		}
		synctest.Wait()
		require.EqualValues(t, 50, started.Load())
		s.Store.Advance(1000)
		crowd.Wait()
	})
}

// holdAllPermits takes all memory for turns, until release is called.
func holdAllPermits(t *testing.T, s *routeServer, routes ...Route) (release func()) {
	t.Helper()
	s.route(routes...)
	all, err := s.Gate.Turns.TryTake("others", s.Gate.Turns.Total)
	require.NoError(t, err)
	return all.Release
}

func TestProbesAndDiagnosisNeverQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPermitServer(t)
		read := func(req *Request) { req.ReadJSON(func(state.View) (any, error) { return nil, nil }) }
		defer holdAllPermits(t, s, Get("/probe", read).Public(), Get("/status", read).Fresh(FreshNever), Get("/login", read).Fresh(FreshIfPossible))()

		for _, path := range []string{"/probe", "/status", "/login"} {
			s.Do("GET", path, "", apitest.As("ann")).Want(t, 200, "")
		}
	})
}

// Some checks have no error to return.
func TestARequestThatMissedACheckProposesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPermitServer(t)
		s.level.Store(kv.NewestFeatureLevel) // its views have no level
		s.Store.Fakes = apitest.Fakes{command.TypeAddScope: func(changes.Tx, kv.Stamp, []byte) ([]byte, error) { return nil, nil }}
		var release func()
		propose := func(req *Request) {
			if _, ok := req.Propose(command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"}); ok {
				req.WriteEmpty()
			}
		}
		missCheckAndPropose := func(req *Request) {
			ctx, cancel := context.WithTimeout(req.Context(), time.Second)
			defer cancel()
			connected := req.Request
			req.Request = connected.WithContext(ctx)
			_, _ = req.ReadLocal(func(kv.View) (any, error) { return nil, nil })
			assert.Error(t, ctx.Err(), "the check did not wait")

			release()
			req.Request = connected
			propose(req)
		}
		release = holdAllPermits(t, s, Post("/missed", missCheckAndPropose), Post("/write", propose))

		before := s.Store.AppliedIndex()
		s.Do("POST", "/missed", "")
		require.Equal(t, before, s.Store.AppliedIndex())

		s.Do("POST", "/write", "").Want(t, 200, "")
		require.Greater(t, s.Store.AppliedIndex(), before)
	})
}
