package replicas

import (
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// The node refuses two kinds of items of POST /replicas before the command enters the log: a PFN whose query would be
// dropped, and a path, which the command does not carry, that a deterministic RSE does not compute.

// itemRefusals holds the refusals of such items, by their positions in the request.
type itemRefusals map[int]error

// precheck returns the refused items of a registration. Without a report, it returns the first refusal as its error.
func (w *replicaWrite) precheck(req *edge.Request, add *command.AddReplicas) (itemRefusals, error) {
	refused, err := w.checkPaths(req, add)
	if err != nil {
		return nil, err
	}
	if !w.wantsReport { // Propose refuses the queries
		if len(refused) > 0 {
			return nil, refused[slices.Min(slices.Collect(maps.Keys(refused)))]
		}
		return nil, nil
	}

	dropped, err := req.DroppedQueries(add)
	if err != nil {
		return nil, err
	}
	if refused == nil {
		return dropped, nil
	}
	maps.Copy(refused, dropped)
	return refused, nil
}

// checkPaths returns the items whose path is not the one that the RSE computes.
func (w *replicaWrite) checkPaths(req *edge.Request, add *command.AddReplicas) (itemRefusals, error) {
	if len(w.body.Paths) == 0 {
		return nil, nil
	}

	return req.ReadFresh(func(v kv.View) (itemRefusals, error) {
		element, err := rse.GetShared(v, add.Rse)
		if err != nil {
			return nil, err
		}

		if element.Deterministic {
			w.body.UsePaths()
		}

		refused := itemRefusals{}
		for item, path := range w.body.Paths {
			f := add.Files[item]
			err := catalogue.CheckComputedPath(v, element, f.Scope, f.Name, path)
			if command.CodeOf(err) == command.CodeReplicaDiffers {
				refused[item] = command.Errorf(command.CodeReplicaDiffers, "%s", edge.WithAdvice(add, command.CodeReplicaDiffers, err.Error()))
			} else if err != nil {
				return nil, err
			}
		}
		return refused, nil
	})
}

// remaining returns the files that are not refused.
func (r itemRefusals) remaining(files []*command.NewFile) []*command.NewFile {
	if len(r) == 0 {
		return files
	}

	var rest []*command.NewFile
	for item, f := range files {
		if r[item] == nil {
			rest = append(rest, f)
		}
	}
	return rest
}

// merge returns the outcomes of all files of the request, given those of the remaining files.
func (r itemRefusals) merge(req *edge.Request, files []*command.NewFile, rest []itemResponse) []itemResponse {
	if len(r) == 0 {
		return rest
	}

	all := make([]itemResponse, len(files))
	for item, f := range files {
		refusal := r[item]
		if refusal == nil {
			all[item], rest = rest[0], rest[1:]
			continue
		}

		status, class := req.StatusOf(command.CodeOf(refusal))
		all[item] = itemResponse{Scope: f.Scope, Name: f.Name, Status: status, Class: class, Message: refusal.Error()}
	}
	return all
}
