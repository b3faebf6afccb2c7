package movers

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// deletionsPaused reports whether deletions and purges are paused. If ok is false, it has already written
// an error response.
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
