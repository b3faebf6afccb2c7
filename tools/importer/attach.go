package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
)

// membership pairs a file with a dataset to which it must be attached.
type membership struct {
	dataset client.DIDName
	item    *item
}

// listMemberships returns the (dataset, file) pairs of the registered items, sorted by dataset, and
// the distinct datasets.
func listMemberships(items []*item, accepted map[*item]bool) (pairs []membership, datasets []client.DIDName) {
	for _, i := range items {
		for _, d := range i.datasets {
			if accepted[i] {
				pairs = append(pairs, membership{d, i})
			}
		}
	}
	slices.SortStableFunc(pairs, func(a, b membership) int {
		return cmp.Or(cmp.Compare(a.dataset.Scope, b.dataset.Scope), cmp.Compare(a.dataset.Name, b.dataset.Name))
	})
	for _, p := range pairs {
		if len(datasets) == 0 || datasets[len(datasets)-1] != p.dataset {
			datasets = append(datasets, p.dataset)
		}
	}
	return pairs, datasets
}

// splitMemberships splits memberships into requests that respect both the item limit most and
// batchBytes.
func splitMemberships(pairs []membership, most int) (all [][]membership) {
	first, bytes := 0, 0
	for n, p := range pairs {
		more := p.estimateBytes()
		if n-first >= most || n > first && bytes+more > batchBytes {
			all = append(all, pairs[first:n])
			first, bytes = n, 0
		}
		bytes += more
	}
	if first < len(pairs) {
		all = append(all, pairs[first:])
	}
	return all
}

// estimateBytes estimates the bytes that attaching one file to a dataset adds to a request. It always includes the
// dataset's name, because the previous file in the request may belong to another dataset.
func (m membership) estimateBytes() int {
	const keys = 50
	return keys + len(m.dataset.Scope) + len(m.dataset.Name) + len(m.item.file.Scope) + len(m.item.file.Name)
}

// refusedDatasets maps the datasets that could not be created to the server's errors.
type refusedDatasets struct {
	mu sync.Mutex
	by map[client.DIDName]error
}

// addDataset adds a dataset unless its name is taken. If the name belongs to a file or a container,
// the server refuses the attachments later.
func (r *importRun) addDataset(ctx context.Context, d client.DIDName, refused *refusedDatasets) error {
	err := r.nextClient().AddDID(ctx, d, "DATASET")
	switch {
	case err == nil:
		r.tally.datasets.Add(1)
		r.datasets.Add(d, struct{}{})
	case errors.Is(err, client.ErrConflict):
		r.datasets.Add(d, struct{}{})
	case isItemRefused(err):
		refused.mu.Lock()
		defer refused.mu.Unlock()
		refused.by[d] = err
	default:
		return fmt.Errorf("add dataset %s:%s: %w", d.Scope, d.Name, err)
	}
	return nil
}

// dropRefusedDatasets returns the memberships whose dataset exists. It reports the others as refused.
func (r *importRun) dropRefusedDatasets(pairs []membership, refused *refusedDatasets) []membership {
	return slices.DeleteFunc(pairs, func(p membership) bool {
		err := refused.by[p.dataset]
		if err != nil {
			r.refuseItem(p.item, p.describeTarget(), err)
		}
		return err != nil
	})
}

func (m membership) describeTarget() string { return "in " + m.dataset.Scope + ":" + m.dataset.Name }

// attachFiles attaches files to their datasets in one request. If the server refuses it,
// attachFiles retries each half, down to single datasets. If the request is malformed, too large or
// names a deleted file, it splits further, down to single files.
func (r *importRun) attachFiles(ctx context.Context, pairs []membership) error {
	err := r.nextClient().AttachMany(ctx, buildAttachments(pairs), true)
	oneDataset := pairs[0].dataset == pairs[len(pairs)-1].dataset
	ofFile := errors.Is(err, client.ErrInvalid) || errors.Is(err, client.ErrNotFound)
	switch {
	case err == nil:
		r.tally.attached.Add(int64(len(pairs)))
		return nil
	case !isItemRefused(err):
		return fmt.Errorf("attach files to %s:%s: %w", pairs[0].dataset.Scope, pairs[0].dataset.Name, err)
	case len(pairs) > 1 && (!oneDataset || ofFile):
		half := len(pairs) / 2
		if err := r.attachFiles(ctx, pairs[:half]); err != nil {
			return err
		}
		return r.attachFiles(ctx, pairs[half:])
	}
	if errors.Is(err, client.ErrConflict) && r.isClosed(ctx, pairs[0].dataset) {
		return r.refuseUnattached(ctx, pairs, fmt.Errorf("%w: %s", err, adviceClosed))
	}
	for _, p := range pairs {
		r.refuseItem(p.item, p.describeTarget(), err)
	}
	return nil
}

// isClosed reports whether a DID is known to be a closed collection.
func (r *importRun) isClosed(ctx context.Context, name client.DIDName) bool {
	found, err := r.nextClient().GetDID(ctx, name)
	return err == nil && found.Type != "FILE" && !found.Open
}

const adviceClosed = "to add files, open it with dapple did reopen, import again, and close it"

// refuseUnattached handles the server's refusal to attach files to a closed dataset. It reports only those files as
// refused that the dataset does not already contain.
func (r *importRun) refuseUnattached(ctx context.Context, pairs []membership, why error) error {
	dataset := pairs[0].dataset
	query := client.ReplicaQuery{AllStates: true, Parents: true, OnlyOwn: true}
	for _, p := range pairs {
		query.DIDs = append(query.DIDs, client.DIDName{Scope: p.item.file.Scope, Name: p.item.file.Name})
	}
	there := map[client.DIDName]bool{}
	for file, err := range r.nextClient().ListReplicas(ctx, query) {
		// The server refuses to list the replicas if none of the files exists any more. Treat all the files as not
		// in the dataset.
		if isItemRefused(err) {
			break
		}
		if err != nil {
			return fmt.Errorf("find out what is in %s:%s: %w", dataset.Scope, dataset.Name, err)
		}
		there[client.DIDName{Scope: file.Scope, Name: file.Name}] = slices.Contains(file.Parents, dataset.Scope+":"+dataset.Name)
	}
	for i, p := range pairs {
		if there[query.DIDs[i]] {
			r.tally.attached.Add(1)
		} else {
			r.refuseItem(p.item, p.describeTarget(), why)
		}
	}
	return nil
}

// buildAttachments converts memberships, which must be sorted by dataset, to the items of a
// request.
func buildAttachments(pairs []membership) (all []client.Attachment) {
	for _, p := range pairs {
		if n := len(all); n == 0 || all[n-1].Scope != p.dataset.Scope || all[n-1].Name != p.dataset.Name {
			all = append(all, client.Attachment{Scope: p.dataset.Scope, Name: p.dataset.Name})
		}
		last := &all[len(all)-1]
		last.Children = append(last.Children, client.DIDName{Scope: p.item.file.Scope, Name: p.item.file.Name})
	}
	return all
}
