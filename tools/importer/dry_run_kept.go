package importer

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// A registration never moves a replica. The functions of this file let a dry run report that, as the import does.

// lookUpMovedFiles caches the RSEs of the known files that an item places at a path which is not theirs.
func (h *rehearsal) lookUpMovedFiles(ctx context.Context, items []*item) error {
	dids := map[client.DIDName]bool{}
	for _, i := range items {
		d, _ := h.earlier.Peek(i.didName())
		if d.Type == "FILE" && slices.ContainsFunc(i.replicas, func(one replica) bool { return h.isNewPath(i, &one) }) {
			dids[i.didName()] = true
		}
	}

	listed := map[client.DIDName]knownDID{}
	if err := h.run.lookUpReplicas(ctx, slices.Collect(maps.Keys(dids)), listed); err != nil && !isItemRefused(err) {
		return err
	}
	for name, file := range listed {
		if d, found := h.earlier.Peek(name); found {
			d.addRSEs(file.rses...)
			h.earlier.Add(name, d)
		}
	}
	return nil
}

// isNewPath reports whether a replica has a path of its own, at which its file is not registered.
func (h *rehearsal) isNewPath(i *item, one *replica) bool {
	path, ok := storedPath(one)
	owner, _ := h.paths.Peek([2]string{one.rse, path})
	return ok && owner != i.didName()
}

// keepsOtherPath reports whether the file already has a replica at the RSE, at another path.
func (h *rehearsal) keepsOtherPath(i *item, one *replica) bool {
	d, _ := h.earlier.Peek(i.didName())
	return slices.Contains(d.rses, one.rse) && h.isNewPath(i, one)
}

// reportKept reports the files that would keep another PFN, by RSE.
func (h *rehearsal) reportKept(ctx context.Context, kept map[string][]client.DIDName) {
	if h.run.cfg.OnIgnored == nil {
		return
	}
	for _, rse := range slices.Sorted(maps.Keys(kept)) {
		h.run.cfg.OnIgnored(ctx, client.Ignored{Method: http.MethodPost, Path: "/replicas", Key: "pfn", RSE: rse, Files: kept[rse]})
	}
}

// addRSEs records that the file has replicas at these RSEs.
func (d *knownDID) addRSEs(rses ...string) {
	for _, rse := range rses {
		if !slices.Contains(d.rses, rse) {
			d.rses = append(d.rses, rse)
		}
	}
}
