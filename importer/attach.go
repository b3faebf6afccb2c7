package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
)

// membership is a file that is to be in a dataset.
type membership struct {
	dataset client.DIDName
	item    *item
}

// memberships returns the (dataset, file) pairs of the registered items, sorted by dataset, and the
// distinct datasets.
func memberships(items []*item, there map[*item]bool) (pairs []membership, datasets []client.DIDName) {
	for _, i := range items {
		for _, d := range i.datasets {
			if there[i] {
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

// batches splits memberships into requests that respect both the item limit most and batchBytes.
func batches(pairs []membership, most int) (all [][]membership) {
	first, bytes := 0, 0
	for n, p := range pairs {
		more := p.bytes()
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

// bytes estimates the size of a membership in a request. The dataset counts each time, because it may differ
// from the last one.
func (m membership) bytes() int {
	const keys = 50
	return keys + len(m.dataset.Scope) + len(m.dataset.Name) + len(m.item.file.Scope) + len(m.item.file.Name)
}

// refusals maps the datasets that could not be created to the server's errors.
type refusals struct {
	mu sync.Mutex
	by map[client.DIDName]error
}

// addDataset adds a dataset unless that name is taken. If files cannot be attached to it, the server refuses
// them later.
func (r *importRun) addDataset(ctx context.Context, d client.DIDName, refused *refusals) error {
	err := r.client().AddDID(ctx, d, "DATASET")
	switch {
	case err == nil:
		r.tally.datasets.Add(1)
		r.datasets.Add(d, struct{}{})
	case errors.Is(err, client.ErrConflict):
		r.datasets.Add(d, struct{}{})
	case isRefusal(err):
		refused.mu.Lock()
		defer refused.mu.Unlock()
		refused.by[d] = err
	default:
		return fmt.Errorf("add dataset %s:%s: %w", d.Scope, d.Name, err)
	}
	return nil
}

// taken returns the memberships whose dataset exists. It reports the others as refused.
func (r *importRun) taken(pairs []membership, refused *refusals) []membership {
	return slices.DeleteFunc(pairs, func(p membership) bool {
		err := refused.by[p.dataset]
		if err != nil {
			r.refuse(p.item, p.where(), err)
		}
		return err != nil
	})
}

func (m membership) where() string { return "in " + m.dataset.Scope + ":" + m.dataset.Name }

// attach attaches files to their datasets in one request. A refused request is split in halves down to one
// dataset. If it is malformed, too large or names a file that is gone, it is split down to one file.
func (r *importRun) attach(ctx context.Context, pairs []membership) error {
	err := r.client().AttachMany(ctx, attachments(pairs), true)
	oneDataset := pairs[0].dataset == pairs[len(pairs)-1].dataset
	ofFile := errors.Is(err, client.ErrInvalid) || errors.Is(err, client.ErrNotFound)
	switch {
	case err == nil:
		r.tally.attached.Add(int64(len(pairs)))
		return nil
	case !isRefusal(err):
		return fmt.Errorf("attach files to %s:%s: %w", pairs[0].dataset.Scope, pairs[0].dataset.Name, err)
	case len(pairs) > 1 && (!oneDataset || ofFile):
		half := len(pairs) / 2
		if err := r.attach(ctx, pairs[:half]); err != nil {
			return err
		}
		return r.attach(ctx, pairs[half:])
	}
	if strings.HasSuffix(err.Error(), " is closed") {
		return r.refuseNew(ctx, pairs, fmt.Errorf("%w: %s", err, adviceClosed))
	}
	for _, p := range pairs {
		r.refuse(p.item, p.where(), err)
	}
	return nil
}

const adviceClosed = "to add files, open it with dapple did reopen, import again, and close it"

// refuseNew handles a refusal by a closed dataset: it reports only those files as refused that the dataset
// does not already contain.
func (r *importRun) refuseNew(ctx context.Context, pairs []membership, why error) error {
	dataset := pairs[0].dataset
	query := client.ReplicaQuery{AllStates: true, Parents: true, OnlyOwn: true}
	for _, p := range pairs {
		query.DIDs = append(query.DIDs, client.DIDName{Scope: p.item.file.Scope, Name: p.item.file.Name})
	}
	there := map[client.DIDName]bool{}
	for file, err := range r.client().ListReplicas(ctx, query) {
		if isRefusal(err) { // none of the files is there any more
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
			r.refuse(p.item, p.where(), why)
		}
	}
	return nil
}

// attachments makes the items of a request; the pairs of a dataset follow each other.
func attachments(pairs []membership) (all []client.Attachment) {
	for _, p := range pairs {
		if n := len(all); n == 0 || all[n-1].Scope != p.dataset.Scope || all[n-1].Name != p.dataset.Name {
			all = append(all, client.Attachment{Scope: p.dataset.Scope, Name: p.dataset.Name})
		}
		last := &all[len(all)-1]
		last.Children = append(last.Children, client.DIDName{Scope: p.item.file.Scope, Name: p.item.file.Name})
	}
	return all
}
