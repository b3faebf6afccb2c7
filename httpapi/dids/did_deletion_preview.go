package dids

import (
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// fileGroup is the JSON form of a query.FileGroup.
type fileGroup struct {
	Files uint64   `json:"files"`
	Bytes uint64   `json:"bytes"`
	Names []string `json:"names"`
	RSEs  []string `json:"rses"`
}

func newFileGroup(group *query.FileGroup) fileGroup {
	answer := fileGroup{Names: []string{}, RSEs: []string{}}
	if group == nil {
		return answer
	}

	answer.Files, answer.Bytes, answer.RSEs = group.Files, group.Bytes, append(answer.RSEs, group.RSEs...)
	for _, name := range group.Names {
		answer.Names = append(answer.Names, name.Scope+":"+name.Name)
	}
	return answer
}

// previewDeletion serves POST /dids/deletion_preview.
func previewDeletion(req *edge.Request) {
	body := req.BodyFields()
	dids, err := body.DIDs(req.Limits().Items, true)
	body.Check(err)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}

	req.ReadJSON(func(v state.View) (any, error) {
		preview, err := query.PreviewDeletion(v, req.Issuer(), dids)
		if err != nil {
			return nil, err
		}

		return map[string]any{
			"deleted":     newFileGroup(preview.ByHold[custody.NotHeld]),
			"foreign":     newFileGroup(preview.ByHold[custody.HeldByOwner]),
			"shared":      newFileGroup(preview.ByHold[custody.HeldByDataset]),
			"own_rules":   newFileGroup(preview.ByHold[custody.HeldByOwnRule]),
			"permanent":   newFileGroup(preview.ByHold[custody.HeldByReplica]),
			"special":     newFileGroup(preview.ByHold[custody.HeldByContent]),
			"cached":      newFileGroup(preview.ByHold[custody.HeldAsCache]),
			"trashed":     newFileGroup(&preview.Trashed),
			"collections": preview.Collections,
		}, nil
	})
}
