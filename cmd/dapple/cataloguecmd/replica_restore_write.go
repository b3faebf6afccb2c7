package cataloguecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// restoreBytes bounds the metadata and paths in one registration.
const restoreBytes = 1 << 20

// maxDatedMetadata leaves room for created_at, which a registration counts against the size of a file's metadata.
const maxDatedMetadata = did.MaxMetadataBytes - 64

// restorer carries out a restorePlan, and collects the refusals as problems. Its methods return only errors that end the run.
type restorer struct {
	api      *client.Client
	plan     *restorePlan
	problems []restoreProblem
	// joined has the files that have got a replica and no metadata, because they existed. The value is their record then.
	joined               map[*deletedFile]*deletedRecord
	registered, attached int
	// isAdmin is set if the user may set creation times.
	isAdmin bool
}

func (r *restorer) run(ctx context.Context) (err error) {
	if r.isAdmin, err = actsAsAdmin(ctx, r.api); err != nil {
		return err
	}

	// Each replica of a new file brings the metadata, so that the file never exists without it.
	ctx = client.HandlingKept(ctx, "meta")
	r.joined = map[*deletedFile]*deletedRecord{}

	for _, batch := range batchReplicas(r.plan.replicas) {
		if err := r.register(ctx, batch); err != nil {
			return err
		}
	}

	if r.registered > 0 {
		if err := r.catchUp(ctx); err != nil {
			return err
		}
	}

	for _, d := range r.plan.datasets {
		if err := r.restoreDataset(ctx, d); err != nil {
			return err
		}
	}
	return nil
}

func actsAsAdmin(ctx context.Context, api *client.Client) (bool, error) {
	me, err := api.Whoami(ctx)
	if err != nil {
		return false, err
	}
	if me.Type == client.AccountConfined {
		return false, nil
	}
	return api.IsAdmin(ctx, me.Account)
}

// catchUp plans again. Until their registration, the cluster may have gone on removing files, from further datasets or
// altogether.
func (r *restorer) catchUp(ctx context.Context) error {
	plan, err := planRestore(ctx, r.api, r.plan.history)
	if err != nil {
		return err
	}
	r.plan = plan

	for f, record := range r.joined {
		if f.record == record {
			continue
		}
		if err := r.report(r.setMetadata(ctx, f), "the metadata of "+cli.DIDName(f.name).String()); err != nil {
			return err
		}
	}
	return nil
}

// setMetadata gives a file the metadata of its deleted record, unless the name has other content.
func (r *restorer) setMetadata(ctx context.Context, f *deletedFile) error {
	present := r.plan.found[f.name]
	if f.record == nil || present == nil || !present.content.equals(f.content) {
		return nil
	}
	if f.record.isIncomplete {
		r.problems = append(r.problems, f.lackOfMetadata())
	}

	meta, err := r.metadataOf(f.record)
	if err != nil {
		return err
	}
	if len(meta) == 0 {
		return nil
	}
	return r.api.SetMetadata(ctx, f.name, meta)
}

// batchReplicas groups replicas by RSE and scope, which decide the permission, into batches that fit one request.
func batchReplicas(replicas []*deletedReplica) (batches [][]*deletedReplica) {
	compare := func(a, b *deletedReplica) int {
		return cmp.Or(cmp.Compare(a.site.name, b.site.name), cmp.Compare(a.file.name.Scope, b.file.name.Scope))
	}

	size := 0
	for _, r := range slices.SortedStableFunc(slices.Values(replicas), compare) {
		last := len(batches) - 1
		if last < 0 || compare(batches[last][0], r) != 0 || len(batches[last]) == filesAtOnce || size >= restoreBytes {
			batches, last, size = append(batches, nil), last+1, 0
		}

		batches[last] = append(batches[last], r)
		size += len(r.path)
		if r.file.record != nil {
			size += len(r.file.record.meta)
		}
	}
	return batches
}

// refusalOf returns the node's response if it concerns only the request's items, so that other requests can follow.
func refusalOf(err error) (*client.Error, bool) {
	refusal, isResponse := errors.AsType[*client.Error](err)
	isTemporary := errors.Is(err, client.ErrBusy) && !errors.Is(err, client.ErrBlocked)
	endsRun := isTemporary || errors.Is(err, client.ErrUnauthenticated) || errors.Is(err, client.ErrUnknownOutcome)
	return refusal, isResponse && !endsRun
}

// report records a refusal as the problem of some items, and returns any other error.
func (r *restorer) report(err error, items ...string) error {
	refusal, isRefusal := refusalOf(err)
	if !isRefusal {
		return err
	}

	for _, item := range items {
		r.problems = append(r.problems, restoreProblem{item, refusal.Message, errors.Is(err, client.ErrDenied)})
	}
	return nil
}

// register registers a batch of batchReplicas.
func (r *restorer) register(ctx context.Context, batch []*deletedReplica) error {
	results, err := r.sendReplicas(ctx, batch)
	if refusal, isRefusal := refusalOf(err); isRefusal && refusal.Status == http.StatusRequestEntityTooLarge && len(batch) > 1 {
		half := len(batch) / 2
		return errors.Join(r.register(ctx, batch[:half]), r.register(ctx, batch[half:]))
	}
	if err != nil {
		items := make([]string, len(batch))
		for i, replica := range batch {
			items[i] = replica.describe()
		}
		return r.report(err, items...)
	}

	var permanent []client.DIDName
	for i, result := range results {
		replica := batch[i]
		if result.Status != http.StatusCreated {
			r.problems = append(r.problems, restoreProblem{replica.describe(), result.Message, result.Status == http.StatusUnauthorized})
			continue
		}

		r.registered++
		if r.plan.found[replica.file.name] != nil {
			r.joined[replica.file] = replica.file.record
		}
		if !replica.tombstone.After(r.plan.history.now()) && !result.TombstoneKept {
			permanent = append(permanent, replica.file.name)
		}
	}
	return r.report(r.removeTombstones(ctx, batch[0].site.name, permanent), "the absence of tombstones at "+batch[0].site.name)
}

func (r *restorer) sendReplicas(ctx context.Context, batch []*deletedReplica) ([]client.Added, error) {
	element, err := r.api.GetRSE(ctx, batch[0].site.name)
	if err != nil {
		return nil, err
	}

	files := make([]client.NewFile, len(batch))
	for i, replica := range batch {
		if files[i], err = r.newFile(replica); err != nil {
			return nil, err
		}
		files[i].PFN = pfnOfPath(element.Protocols, replica.path)
	}

	results, err := r.api.AddExistingReplicas(ctx, batch[0].site.name, files)
	if err == nil && len(results) != len(files) {
		return nil, fmt.Errorf("the node has reported on %d of %d replicas", len(results), len(files))
	}
	return results, err
}

// newFile returns the registration of a replica, without its PFN. It changes nothing in a file that exists.
func (r *restorer) newFile(replica *deletedReplica) (file client.NewFile, err error) {
	f, now := replica.file, r.plan.history.now()
	if r.plan.found[f.name] == nil {
		if file.Meta, err = r.metadataOf(f.record); err != nil {
			return file, fmt.Errorf("the metadata of %s: %w", cli.DIDName(f.name), err)
		}
	}

	content := r.plan.contentOf(f)
	file.Scope, file.Name, file.State = f.name.Scope, f.name.Name, replica.state
	file.Bytes, file.Adler32, file.MD5, file.SHA256 = content.bytes, content.adler32, content.md5, content.sha256
	if replica.tombstone.After(now) {
		file.Tombstone = replica.tombstone.Format(time.RFC3339Nano)
	}
	return file, nil
}

// metadataOf returns the metadata to register now. A lifetime keeps its end, unless that has passed.
func (r *restorer) metadataOf(d *deletedRecord) (map[string]any, error) {
	var values map[string]json.RawMessage
	if len(d.meta) > 0 {
		if err := json.Unmarshal(d.meta, &values); err != nil {
			return nil, err
		}
	}

	meta, now := make(map[string]any, len(values)), r.plan.history.now()
	isSettable := !d.created.IsZero() && !d.created.After(now) && len(d.meta) <= maxDatedMetadata
	if r.isAdmin && isSettable {
		meta[did.MetaCreated] = d.created.UTC()
	}

	for key, value := range values {
		if key != "expired_at" {
			meta[key] = value
			continue
		}

		var end time.Time
		if err := json.Unmarshal(value, &end); err != nil {
			return nil, err
		}
		if end.After(now) {
			meta["lifetime"] = float64(end.UnixMicro()-now.UnixMicro()) / 1e6
		}
	}
	return meta, nil
}

// pfnOfPath returns a PFN from which a node derives the path, or "" if there is none. The node cuts off the longest
// prefix that matches, so only the protocol with the longest prefix is certain to keep the path.
func pfnOfPath(protocols []client.Protocol, path string) string {
	if path == "" || len(protocols) == 0 {
		return ""
	}

	p := slices.MaxFunc(protocols, func(a, b client.Protocol) int { return cmp.Compare(len(a.Prefix), len(b.Prefix)) })
	return (&rse.Protocol{Scheme: p.Scheme, Hostname: p.Hostname, Port: p.Port, Prefix: p.Prefix, Impl: p.Impl}).PFN(path)
}

// removeTombstones removes the tombstones that an RSE gives each new replica. A mover would delete the restored files.
func (r *restorer) removeTombstones(ctx context.Context, site string, files []client.DIDName) error {
	if len(files) == 0 {
		return nil
	}

	type fileReplicas struct {
		client.DIDName
		Replicas []struct {
			RSE       string
			Tombstone *string
		}
	}

	var doomed []map[string]any
	body := map[string]any{"dids": files, "details": true}
	for file, err := range client.Lines[fileReplicas](ctx, r.api, []string{"replicas", "exists"}, nil, body) {
		if err != nil {
			return err
		}
		for _, replica := range file.Replicas {
			if replica.RSE == site && replica.Tombstone != nil {
				doomed = append(doomed, map[string]any{"scope": file.Scope, "name": file.Name, "rse": site, "tombstone": nil})
			}
		}
	}

	if len(doomed) == 0 {
		return nil
	}
	return r.api.Call(ctx, http.MethodPut, []string{"replicas", "tombstone"}, map[string]any{"replicas": doomed}, nil)
}

// restoreDataset attaches those files of a dataset that the catalogue has now.
func (r *restorer) restoreDataset(ctx context.Context, d *datasetRestore) error {
	d.files = slices.DeleteFunc(d.files, func(f *deletedFile) bool { return r.plan.found[f.name] == nil })
	if len(d.files) == 0 {
		return nil
	}
	if d.isDeleted {
		r.problems = append(r.problems, restoreProblem{item: d.describe(), reason: "the dataset was deleted later"})
		return nil
	}

	if err := r.reviveDataset(ctx, d.formerDataset); err != nil {
		return r.report(err, d.describe())
	}
	for some := range slices.Chunk(d.files, filesAtOnce) {
		if err := r.attach(ctx, &datasetRestore{d.formerDataset, some}); err != nil {
			return err
		}
	}
	return nil
}

// reviveDataset returns nil if a dataset exists and has not expired. It restores one that has ended with its last file.
func (r *restorer) reviveDataset(ctx context.Context, d *formerDataset) error {
	found, err := r.api.GetDID(ctx, d.name)
	hasEnded := errors.Is(err, client.ErrNotFound)
	if err == nil && found.ExpiredAt != nil {
		end, invalid := time.Parse(time.RFC1123, *found.ExpiredAt)
		hasEnded = invalid == nil && !end.After(r.plan.history.now())
	}
	if !hasEnded || !d.isEmptied {
		return err
	}

	if err := r.api.Resurrect(ctx, []client.DIDName{d.name}); err != nil {
		return err
	}

	// A dataset with many parents comes back in steps.
	for deadline := time.Now().Add(restorePatience); ; {
		_, err := r.api.GetDID(ctx, d.name)
		if !errors.Is(err, client.ErrNotFound) || time.Now().After(deadline) {
			return err
		}
		if err := timing.Sleep(ctx, restorePause); err != nil {
			return err
		}
	}
}

// attach attaches files in one request, or in smaller ones if some file may be the cause of a refusal. It names their
// content, so that it attaches no file that has taken a name meanwhile.
func (r *restorer) attach(ctx context.Context, d *datasetRestore) error {
	children := make([]client.AttachedFile, len(d.files))
	for i, f := range d.files {
		content := r.plan.contentOf(f)
		children[i] = client.AttachedFile{
			Scope: f.name.Scope, Name: f.name.Name, Bytes: &content.bytes, Adler32: content.adler32, MD5: content.md5, SHA256: content.sha256,
		}
	}

	attachment := map[string]any{"scope": d.name.Scope, "name": d.name.Name, "dids": children}
	body := map[string]any{"attachments": []any{attachment}, "ignore_duplicate": true, "into_closed": true}
	err := r.api.Call(ctx, http.MethodPost, []string{"dids", "attachments"}, body, nil)
	if err == nil {
		r.attached += len(children)
		return nil
	}

	_, isRefusal := refusalOf(err)
	if half := len(children) / 2; isRefusal && half > 0 && !errors.Is(err, client.ErrDenied) {
		first, second := &datasetRestore{d.formerDataset, d.files[:half]}, &datasetRestore{d.formerDataset, d.files[half:]}
		return errors.Join(r.attach(ctx, first), r.attach(ctx, second))
	}
	return r.report(err, d.describe())
}
