package copycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// localFile holds the state of one file during an upload. A step that fails only for this file sets err.
type localFile struct {
	filetree.Sums
	path string
	did  client.DIDName
	pfn  string
	at   storage.Stored
	// known is the catalogue's file of this name, or nil.
	known *client.Replicas
	// held has, by RSE, the replicas that the catalogue listed for this file's name before the upload began.
	held map[string]locations.Replica
	// foundAt is an RSE that already has an available replica of this file, so that no upload is needed, or "".
	foundAt string
	// vanished is set if the catalogue lists an available replica at the destination RSE, but that RSE's storage
	// lacks the file.
	vanished bool
	// available is set once the catalogue has an available replica. resumed is set if the destination had an
	// unfinished replica. stored is set if the destination's storage has the content already.
	available, resumed, stored bool
	// mayBeCut is set if a shorter file at the destination path may be left over from an interrupted upload.
	mayBeCut bool
	// copied is set if this run has written the file. unwritten is set if the write failed and left nothing in the
	// storage.
	copied, unwritten bool
	// replaces is the version of the destination's replica that is to get this content, or 0.
	replaces uint64
	// hasMeta is set once a registration has given the file the upload's metadata.
	hasMeta bool
	err     error
}

// registeredSums returns those checksums of a file with unchanged content that the catalogue can compare.
func (f *localFile) registeredSums() filetree.Sums {
	if f.known == nil {
		return f.Sums
	}
	return locations.SumsOf(f.known)
}

func didsOf(batch []*localFile) []client.DIDName {
	dids := make([]client.DIDName, len(batch))
	for i, f := range batch {
		dids[i] = f.did
	}
	return dids
}

func filterFiles(batch []*localFile, keep func(*localFile) bool) []*localFile {
	return slices.DeleteFunc(slices.Clone(batch), func(f *localFile) bool { return !keep(f) })
}

// uploadBatch takes the batch through the steps of an upload. Each step can be repeated, and their order makes a
// kill harmless: the catalogue reserves the name and checks the quota before any byte is written, a replica
// becomes available after its bytes, and the dataset gets only available files.
func (u *upload) uploadBatch(ctx context.Context) error {
	batch := u.batch
	u.batch, u.bytes = nil, 0
	clear(u.names)
	if err := runSteps(ctx, batch, u.inParallel(readLocal), u.lookUpFiles, u.assignPFNs, u.inParallel(u.inspectDestination), u.checkTrashSpace); err != nil {
		return err
	}
	added := filterFiles(batch, func(f *localFile) bool { return f.replaces == 0 })
	if err := u.addReplicas(ctx, added); err != nil {
		return err
	}
	changed := filterFiles(batch, func(f *localFile) bool { return f.replaces != 0 })
	if err := runSteps(ctx, changed, u.rehearseSwitch, u.keepFiles, u.inParallel(u.writeFile), u.switchContent); err != nil {
		return err
	}
	if err := u.setMetadata(ctx, batch); err != nil {
		return err
	}
	if err := u.attachFiles(ctx, batch); err != nil {
		return err
	}

	for _, f := range batch {
		if f.err != nil {
			u.report.addFailure(didText(f.did), f.err)
			continue
		}
		u.report.countFile(f.copied, f.Bytes)
		if rse := u.holderOf(f); rse != u.to.RSE.RSE {
			u.report.updateSummary(func(s *summary) { s.presentAt[rse]++ })
		}
	}
	u.withdrawReplicas(ctx, added)
	if err := u.storages.checkResponsive(u.to.RSE.RSE); err != nil {
		return fmt.Errorf("%s is %w", u.to.RSE.RSE, err)
	}
	return nil
}

// addReplicas gives each file an available replica at the destination.
func (u *upload) addReplicas(ctx context.Context, batch []*localFile) error {
	err := runSteps(ctx, batch, u.registerReplicas, u.inspectAgain, u.removeParts, u.inParallel(u.writeFile), u.keepFiles, u.makeAvailable)
	if err != nil {
		return err
	}

	err = runSteps(ctx, takeWithdrawn(batch), u.registerReplicas, u.inParallel(u.confirmUpload), u.keepFiles, u.makeAvailable)
	if err != nil {
		return err
	}

	return runSteps(ctx, batch, u.inParallel(u.writeIfRemoved))
}

// attachFiles adds the files to the dataset, and then makes sure that their copies are available and will stay.
func (u *upload) attachFiles(ctx context.Context, batch []*localFile) error {
	hasNotFailed := func(f *localFile) bool { return f.err == nil }
	err := eachHalf(filterFiles(batch, hasNotFailed), func(some []*localFile) error {
		return u.api.AttachMany(ctx, []client.Attachment{{Scope: u.dataset.Scope, Name: u.dataset.Name, Children: didsOf(some)}}, true)
	})
	if err != nil {
		return err
	}

	if err := u.keepBesideStrangers(ctx, filterFiles(batch, hasNotFailed)); err != nil {
		return err
	}
	return u.recheckReplicas(ctx, filterFiles(batch, hasNotFailed))
}

// holderOf returns the RSE with the copy of a file on which the upload relies.
func (u *upload) holderOf(f *localFile) string { return cmp.Or(f.foundAt, u.to.RSE.RSE) }

// takeWithdrawn returns the stored files whose replica has vanished during the upload, and clears their errors. Two runs
// of the same upload share that replica, and the first one withdraws it if its own write fails.
func takeWithdrawn(batch []*localFile) []*localFile {
	withdrawn := filterFiles(batch, func(f *localFile) bool { return (f.stored || f.copied) && errors.Is(f.err, client.ErrNotFound) })
	for _, f := range withdrawn {
		f.err = nil
	}
	return withdrawn
}

// runSteps calls each step with the files that still need an upload.
func runSteps(ctx context.Context, batch []*localFile, steps ...func(context.Context, []*localFile) error) error {
	for _, step := range steps {
		if pending := filterFiles(batch, func(f *localFile) bool { return f.err == nil && !f.available }); len(pending) > 0 {
			if err := step(ctx, pending); err != nil {
				return err
			}
		}
	}
	return nil
}

// inParallel returns an upload step that calls work concurrently for the files of a batch, and stores each error
// in its file.
func (u *upload) inParallel(work func(context.Context, *localFile) error) func(context.Context, []*localFile) error {
	return func(ctx context.Context, batch []*localFile) error {
		var group errgroup.Group
		group.SetLimit(u.Options.Parallel)
		for _, f := range batch {
			group.Go(func() error {
				if ctx.Err() == nil {
					f.err = work(ctx, f)
				}
				return ctx.Err()
			})
		}
		return group.Wait()
	}
}

// eachHalf calls request, which the catalogue accepts either for all files or for none. After a refusal, it
// retries each half of the batch recursively, so that only the refused files fail.
func eachHalf(batch []*localFile, request func([]*localFile) error) error {
	if len(batch) == 0 {
		return nil
	}
	err := request(batch)
	switch {
	case !apicheck.IsRefusal(err):
		return err
	case len(batch) == 1:
		batch[0].err = err
		return nil
	}
	if err := eachHalf(batch[:len(batch)/2], request); err != nil {
		return err
	}
	return eachHalf(batch[len(batch)/2:], request)
}

// lookUpFiles compares the files with those that the catalogue has under their names.
func (u *upload) lookUpFiles(ctx context.Context, batch []*localFile) error {
	var names []client.DIDName
	for one, err := range u.api.Exists(ctx, didsOf(batch), "") {
		if err != nil {
			return err
		}
		// Skip collections: listing their replicas would return all their files.
		if one.Exists && one.Type == "FILE" {
			names = append(names, client.DIDName{Scope: one.Scope, Name: one.Name})
		}
	}
	if len(names) == 0 {
		return nil
	}
	known, err := u.listFiles(ctx, names)
	if err != nil {
		return err
	}
	expiring, err := keeping.Expiring(ctx, u.api, names)
	if err != nil {
		return err
	}
	held, err := locations.Replicas(ctx, u.api, names)
	if err != nil {
		return err
	}
	for _, f := range batch {
		if other := known[f.did]; other != nil {
			f.known, f.held, f.err = other, held[f.did], cmp.Or(u.adoptKnownFile(f, other), expiring[f.did])
		}
	}
	return u.confirmStored(ctx, batch)
}

func (u *upload) listFiles(ctx context.Context, names []client.DIDName) (map[client.DIDName]*client.Replicas, error) {
	return replicasOf(ctx, u.api, client.ReplicaQuery{
		DIDs: names, AllStates: true, IgnoreAvailability: true, Verdicts: true, Versions: u.Replace, Parents: u.Replace,
	})
}

func isUnfinished(state string) bool { return state == "COPYING" || state == "UNAVAILABLE" }

func (u *upload) adoptKnownFile(f *localFile, known *client.Replicas) error {
	differs := !hasContent(known, f.Sums)
	if u.Replace && (differs || known.MD5 == "" && known.SHA256 == "") { // an Adler-32 alone misses small edits
		return u.planReplacement(f, known)
	}
	if differs {
		return conflictError("the catalogue has this name with other content: choose other names with --prefix, add --replace, " +
			"or free the name of an interrupted upload with dapple replica delete")
	}
	if !hasChecksum(known) {
		return conflictError("the catalogue has this name without a checksum to compare: record one with dapple verify, or choose other names with --prefix")
	}
	for rse, state := range known.States {
		here := rse == u.to.RSE.RSE
		f.available = f.available || state == "AVAILABLE" && (here || u.RSE == "")
		f.resumed = f.resumed || here && isUnfinished(state)
	}
	return nil
}

// registerReplicas registers a replica of each file at the destination RSE, in the state COPYING, before the upload
// writes the file.
func (u *upload) registerReplicas(ctx context.Context, batch []*localFile) error {
	err := u.addItems(ctx, u.to.RSE.RSE, batch, u.newReplica, func(f *localFile, result client.Added) error {
		item := u.newReplica(f)
		f.hasMeta = item.SetMeta != nil || item.Meta != nil && !result.MetaKept
		switch {
		case result.PathKept && f.known == nil:
			return errOtherWriter
		case result.Status == http.StatusConflict:
			return conflictError(result.Message)
		case result.Status != http.StatusCreated:
			return errors.New(result.Message)
		case result.PathKept:
			return conflictError("its replica at " + u.to.RSE.RSE + " has another path: upload it to another RSE with --rse")
		}
		return nil
	})
	if errors.Is(err, client.ErrDenied) {
		return fmt.Errorf("%w; to upload, the account must own the scope %s and have enough quota at %s: see %s",
			err, u.dataset.Scope, u.to.RSE.RSE, shell.Command("dapple usage %s", u.account))
	}
	return err
}

// newReplica returns the item with which registerReplicas registers a file.
func (u *upload) newReplica(f *localFile) client.NewFile {
	item := client.NewFile{Scope: f.did.Scope, Name: f.did.Name, Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5, State: "C"}
	if f.known == nil || f.known.SHA256 != "" {
		item.SHA256 = f.SHA256
	}
	if f.known == nil {
		item.Meta = u.meta
	} else if !slices.Contains(slices.Collect(maps.Values(f.known.States)), "AVAILABLE") { // otherwise, setMetadata compares first
		item.SetMeta = u.meta
	}
	if !u.to.Deterministic {
		item.PFN = f.pfn
	}
	return item
}

// removeParts deletes the temporary files that a killed run has left in the storage.
func (u *upload) removeParts(ctx context.Context, batch []*localFile) error {
	var resumed []storage.Replica
	for _, f := range batch {
		if f.resumed || f.vanished {
			resumed = append(resumed, f.at)
		}
	}
	if len(resumed) == 0 {
		return nil
	}
	err := u.storages.runTransfer(ctx, u.to.RSE.RSE, resumed[0], func(ctx context.Context, w *watchdog.Watchdog) error {
		return storage.RemoveParts(ctx, resumed, w.Step)
	})
	// Only warn if the leftover temporary files cannot be removed: finding them needs a directory listing, which
	// some servers lack.
	if err != nil && ctx.Err() == nil {
		u.report.printNote("warning: temporary files of an earlier upload may be left at %s: %v", u.to.RSE.RSE, err)
	}
	return ctx.Err()
}

// makeAvailable completes the uploads. It names their content and fresh path, because another writer may have
// replaced an unfinished file.
func (u *upload) makeAvailable(ctx context.Context, batch []*localFile) error {
	err := eachHalf(batch, func(some []*localFile) error {
		states := make([]client.NewState, len(some))
		for i, f := range some {
			sums := f.registeredSums()
			states[i] = client.NewState{Scope: f.did.Scope, Name: f.did.Name, State: "A", Adler32: sums.Adler32, MD5: sums.MD5, SHA256: sums.SHA256}
			if isFresh(f.pfn) {
				states[i].PFN = f.pfn
			}
		}
		return u.api.UpdateStates(ctx, u.to.RSE.RSE, states)
	})
	for _, f := range batch {
		if hasClass(f.err, "DataIdentifierAlreadyExists") { // the class for other content or another path
			f.err = fmt.Errorf("%w; the upload may stay unregistered at %s", errOtherWriter, f.pfn)
		}
	}
	return err
}

// withdrawReplicas deletes the replicas that this upload has registered in the catalogue but certainly not written
// to storage, so that the files' names can be used again. It ignores errors: most accounts may not delete replicas,
// and their unfinished uploads expire after a day.
func (u *upload) withdrawReplicas(ctx context.Context, batch []*localFile) {
	failed := filterFiles(batch, func(f *localFile) bool { return f.unwritten && !f.resumed && !f.vanished })
	if len(failed) == 0 {
		return
	}
	known, _ := replicasOf(ctx, u.api, client.ReplicaQuery{DIDs: didsOf(failed), AllStates: true, Versions: true})
	var unfinished []client.Versioned
	for did, f := range known {
		if f.States[u.to.RSE.RSE] == "COPYING" {
			unfinished = append(unfinished, client.Versioned{Scope: did.Scope, Name: did.Name, IfVersion: f.Versions[u.to.RSE.RSE]})
		}
	}
	if len(unfinished) > 0 {
		_ = u.api.DeleteGoneReplicas(ctx, u.to.RSE.RSE, unfinished)
	}
}

func readLocal(ctx context.Context, f *localFile) error {
	if slices.ContainsFunc(strings.Split(f.did.Name, "/"), isOwnName) {
		return errors.New("its name is reserved for Dapple's temporary files and trash")
	}
	read, err := filetree.Read(ctx, f.path, nil)
	f.Sums = read.Sums
	return err
}
