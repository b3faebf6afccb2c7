package movers

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// deletionsPaused reports whether the mover of a request must get nothing to delete or purge. If ok is
// false, the request has been answered with an error.
func deletionsPaused(req *edge.Request) (paused, ok bool) {
	v, ok := req.View()
	if !ok {
		return false, false
	}
	defer v.Close()
	paused, err := kv.DeletionsPaused(v)
	if err != nil {
		req.Fail(err)
	}
	return paused, err == nil
}
