package rules

import (
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// diracRoutes returns the routes for DIRAC, whose file names are paths.
func diracRoutes() []edge.Route {
	return []edge.Route{edge.Post("/dirac/addfiles", addPathFiles)}
}

// addPathFiles serves the DIRAC request that registers files whose names are paths. It also creates the missing
// datasets and containers that the directories of those paths name, and rules for the new files and datasets.
func addPathFiles(req *edge.Request) {
	body, ok := req.DecodeFields()
	if !ok {
		return
	}
	add, err := body.PathFiles(req.Limits().Items)
	if err != nil {
		req.Fail(err)
		return
	}
	if len(add.Replicas) == 0 {
		req.WriteCreated()
		return
	}
	add.Seed = newIDs(1)
	if req.ProposeFiles(command.TypeAddFilesWithParents, add) {
		req.WriteCreated()
	}
}
