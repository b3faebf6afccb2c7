package movers

import (
	"github.com/dapple-catalogue/dapple/catalogue/job"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func storageRoutes() []edge.Route {
	return []edge.Route{edge.Get("/deletions/storages", listStorages)}
}

// storageAnswer describes a storage whose free space a mover should query.
type storageAnswer struct {
	RSE    string   `json:"rse"`
	PFNs   []string `json:"pfns"`
	Stored uint64   `json:"stored"`
}

// markedAnswer describes a storage whose marker a mover should check.
type markedAnswer struct {
	RSE       string   `json:"rse"`
	PFNs      []string `json:"pfns"`
	Marker    string   `json:"marker"`
	Away      bool     `json:"away"`
	MayReport bool     `json:"may_report"`
	Due       bool     `json:"due"`
	HasFiles  bool     `json:"has_files"`
}

func listMarked(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		marked, err := job.MarkedStorages(v, req.Issuer())
		all := make([]markedAnswer, len(marked))
		for i, s := range marked {
			all[i] = markedAnswer(s)
		}
		return all, err
	})
}

// listStorages handles GET /deletions/storages.
func listStorages(req *edge.Request) {
	switch markers := req.Query("markers"); {
	case markers == "true" && req.Query("rse_expression") == "":
		listMarked(req)
		return
	case markers != "" && markers != "false":
		req.Fail(command.Errorf(command.CodeInvalidValue, "'markers' must be true or false, and true does not go with 'rse_expression'"))
		return
	}
	req.ReadJSON(func(v state.View) (any, error) {
		due, err := job.DueStoragesOf(v, req.Issuer(), req.Query("rse_expression"))
		all := make([]storageAnswer, len(due))
		for i, s := range due {
			all[i] = storageAnswer(s)
		}
		return all, err
	})
}
