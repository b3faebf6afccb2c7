package movers

import (
	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func storageRoutes() []edge.Route {
	return []edge.Route{edge.Get("/deletions/storages", listStorages)}
}

// storageResponse describes a storage whose free space a mover should query.
type storageResponse struct {
	RSE    string   `json:"rse"`
	PFNs   []string `json:"pfns"`
	Stored uint64   `json:"stored"`
}

// markedStorageResponse describes a storage whose marker file a mover should check, to detect an unmounted disk.
type markedStorageResponse struct {
	RSE       string   `json:"rse"`
	PFNs      []string `json:"pfns"`
	Marker    string   `json:"marker"`
	Away      bool     `json:"away"`
	MayReport bool     `json:"may_report"`
	Due       bool     `json:"due"`
	HasFiles  bool     `json:"has_files"`
}

// fencedStorageResponse adds the folders that no symbolic link may lead out of.
type fencedStorageResponse struct {
	markedStorageResponse
	ConfinedFolders []string `json:"confined_folders,omitempty"`
}

func listMarkedStorages(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		marked, err := job.MarkedStorages(v, req.Issuer())
		var folders map[string][]string
		if err == nil && !req.Confined { // the folders name other scopes
			folders, err = confine.LocalFolders(v)
		}
		all := make([]fencedStorageResponse, len(marked))
		for i, s := range marked {
			all[i] = fencedStorageResponse{markedStorageResponse(s), folders[s.RSE]}
		}
		return all, err
	})
}

// listStorages handles GET /deletions/storages.
func listStorages(req *edge.Request) {
	switch markers := req.Query("markers"); {
	case markers == "true" && req.Query("rse_expression") == "":
		listMarkedStorages(req)
		return
	case markers != "" && markers != "false":
		req.Fail(command.Errorf(command.CodeInvalidValue, "'markers' must be true or false, and true does not go with 'rse_expression'"))
		return
	}
	req.ReadJSON(func(v state.View) (any, error) {
		due, err := job.DueStoragesOf(v, req.Issuer(), req.Query("rse_expression"))
		all := make([]storageResponse, len(due))
		for i, s := range due {
			all[i] = storageResponse(s)
		}
		return all, err
	})
}
