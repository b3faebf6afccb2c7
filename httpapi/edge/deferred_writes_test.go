package edge

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// deferringLog defers each command once, and takes a second to run it when it returns unchanged.
type deferringLog struct {
	state.Proposer
	deferred sync.Map
}

func (l *deferringLog) Propose(_ context.Context, _ command.Type, _ string, payload []byte) (command.Result, error) {
	if _, returns := l.deferred.LoadOrStore(string(payload), true); !returns {
		return command.Result{Code: command.CodeQueueFull, Index: 1}, nil
	}
	time.Sleep(time.Second)
	return command.Result{Index: 2}, nil
}

func TestDeferredWritesReturnOldestFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRouteServer(t, nil, func(c *Config) { c.Proposer = &deferringLog{Proposer: c.Proposer} })
		handle := func(req *Request) { req.ProposeEmpty(command.TypeAddScope, &command.AddScope{Name: req.Query("name")}) }
		s.route(Post("/flood", handle), Post("/lease", handle))
		write := func(account, target string, seconds int) {
			began := time.Now()
			assert.Equal(t, 200, s.Do("POST", target, "", apitest.As(account)).Code)
			assert.Equal(t, time.Duration(seconds)*time.Second, time.Since(began), target)
		}
		var flood sync.WaitGroup
		for i := range 100 {
			flood.Go(func() { write("root", fmt.Sprint("/flood?name=n", i), 1+i/4) })
			synctest.Wait()
		}
		write("root", "/lease?name=lease", 1)
		write("ann", "/flood?name=ann", 1)
		require.False(t, s.Gate.IsSlowed("root"))
		flood.Wait()
	})
}
