package dids

import (
	"cmp"
	"context"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// maxGUIDScans limits the concurrent lookups of files by GUID while the index of GUIDs is not built, because each
// lookup then reads the metadata of all DIDs.
const maxGUIDScans = 1

// GUIDScans is a semaphore for the lookups by GUID that must scan all metadata.
type GUIDScans chan struct{}

// NewGUIDScans returns the semaphore of one node.
func NewGUIDScans() GUIDScans { return make(GUIDScans, maxGUIDScans) }

func (permits GUIDScans) routes() []edge.Route {
	return []edge.Route{edge.Get("/dids/:guid/guid", permits.listParentsByGUID).Long()}
}

// listParentsByGUID serves GET /dids/<guid>/guid with the parents of the file that has this GUID. Until
// the index of GUIDs is built, a lookup has a timeout, after which the status is 503, not 404.
func (permits GUIDScans) listParentsByGUID(req *edge.Request) {
	guid := req.Param("guid")
	ctx, cancel := context.WithTimeout(req.Context(), req.Limits().Wait)
	defer cancel()
	proceed := func() error {
		if ctx.Err() != nil {
			return cmp.Or[error](req.Context().Err(), errGUIDTime)
		}
		return nil
	}
	req.PageByItem()
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		indexed, err := query.HasGUIDIndex(v)
		if err != nil {
			return err
		}
		if !indexed {
			req.Ticket().Pause(0)
			select {
			case permits <- struct{}{}:
				defer func() { <-permits }()
			case <-ctx.Done():
				return cmp.Or[error](req.Context().Err(), errGUIDTime)
			}
		}
		for parent, err := range query.ParentsByGUID(v, guid, proceed) {
			if err != nil {
				return err
			}
			if err := st.Line(append(rucio.AppendDIDName(append(st.Open(), '{'), "", parent.Scope, parent.Name), '}')); err != nil {
				return err
			}
		}
		return nil
	})
}

var errGUIDTime = command.Errorf(command.CodeOverloaded,
	"the lookup by GUID took too long: the index of GUIDs is not built yet; search with the filter guid in the scope of the file")
