package edge

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// A proxy may give many requests the same id, so only Idempotency-Key makes a write one that takes
// effect once.
func TestRequestIDIsNotAnIdempotencyKey(t *testing.T) {
	var proposed []command.Type
	note := func(number command.Type) func(changes.Tx, kv.Stamp, []byte) ([]byte, error) {
		return func(changes.Tx, kv.Stamp, []byte) ([]byte, error) {
			proposed = append(proposed, number)
			return nil, nil
		}
	}
	ts := newRouteServer(t, apitest.Fakes{command.TypeAddScope: note(command.TypeAddScope), command.TypeOnce: note(command.TypeOnce)})
	ts.route(Post("/w", func(req *Request) {
		if _, ok := req.Propose(command.TypeAddScope, &command.AddScope{}); ok {
			req.WriteCreated()
		}
	}))
	for _, header := range []string{HeaderRequestID, headerKey} {
		ts.Do("POST", "/w", "", func(r *http.Request) { r.Header.Set(header, "one") }).Want(t, 201, "")
	}
	require.Equal(t, []command.Type{command.TypeAddScope, command.TypeOnce}, proposed)
}
