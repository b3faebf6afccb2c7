package edge

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// Denied writes of an account are eventually refused before they reach the log. Writes of other
// accounts still succeed.
func TestRefusedWritesDoNotFillTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newRouteServer(t, apitest.Fakes{command.TypeAddScope: func(_ changes.Tx, at kv.Stamp, _ []byte) ([]byte, error) {
			if at.Issuer != "root" {
				return nil, command.Errorf(command.CodeAccessDenied, "not for %s", at.Issuer)
			}
			return nil, nil
		}})
		ts.route(Post("/w", func(req *Request) {
			if _, ok := req.Propose(command.TypeAddScope, &command.AddScope{}); ok {
				req.WriteCreated()
			}
		}))
		write := func(account string) apitest.Answer { return ts.Do("POST", "/w", "", apitest.As(account)) }
		for range 100 {
			write("joe").Want(t, 401, "AccessDenied")
		}
		last := ts.Store.AppliedIndex()
		for range 20 {
			got := write("joe").Want(t, 429, "ResourceTemporaryUnavailable")
			require.Contains(t, got.Body.String(), "the limit is 100 in a row, then one per 1s")
			require.Equal(t, "1", got.Header().Get("Retry-After"))
		}
		require.Equal(t, last, ts.Store.AppliedIndex(), "nothing was proposed")
		require.EqualValues(t, 20, apitest.CounterValue(t, ts.registry, "dapple_http_limit_refusals_total", "limit", "refused_writes"))
		write("root").Want(t, 201, "")
		time.Sleep(time.Second)
		write("joe").Want(t, 401, "AccessDenied")
		write("joe").Want(t, 429, "ResourceTemporaryUnavailable")
	})
}
