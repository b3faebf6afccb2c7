package movers

import (
	"github.com/dapple-catalogue/dapple/catalogue/job"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func storageRoutes() []edge.Route {
	return []edge.Route{edge.Get("/deletions/storages", listStorages)}
}

// storageAnswer is a storage to ask for its free space.
type storageAnswer struct {
	RSE    string   `json:"rse"`
	PFNs   []string `json:"pfns"`
	Stored uint64   `json:"stored"`
}

// listStorages answers GET /deletions/storages.
func listStorages(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		due, err := job.DueStoragesOf(v, req.Issuer(), req.Query("rse_expression"))
		all := make([]storageAnswer, len(due))
		for i, s := range due {
			all[i] = storageAnswer(s)
		}
		return all, err
	})
}
