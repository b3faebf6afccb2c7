package migration

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	kindFile    = "file"
	kindReplica = "replica"

	typeFile = "FILE"
)

// fileCopier compares and copies files with their metadata and replicas.
type fileCopier struct{ *run }

// compareFiles compares the files of a scope with their metadata and replicas.
func (r *fileCopier) compareFiles(ctx context.Context, scope string) error {
	return r.compareDIDs(ctx, scope, "file", r.compareFileBatch, r.removeFiles)
}

// compareDIDs calls compare with batches of the DIDs of one type and scope at the migration's source. It then calls
// remove with those that only the target still has.
func (r *run) compareDIDs(ctx context.Context, scope, kind string, compare, remove func(context.Context, []client.DIDName) error) error {
	list, err := listNames(ctx, r.source, scope, kind)
	if err != nil {
		return sourceError(err)
	}
	defer list.close()
	if err := r.eachBatch(ctx, list, scope, batchSize, compare); err != nil {
		return err
	}
	return r.findGone(ctx, scope, kind, list, remove)
}

// eachBatch calls compare with the DIDs of a list, several batches at the same time.
func (r *run) eachBatch(
	ctx context.Context, list *nameList, scope string, size int, compare func(context.Context, []client.DIDName) error,
) error {
	g, working := errgroup.WithContext(ctx)
	g.SetLimit(r.cfg.Clients)
	for names, err := range list.inBatches(size) {
		g.Go(func() error {
			if err != nil {
				return err
			}
			return compare(working, didNames(scope, names))
		})
	}
	return g.Wait()
}

// findGone calls remove with batches of the DIDs that the migration's target has, but its source no longer has. The
// parameter there lists the DID names at the source.
func (r *run) findGone(ctx context.Context, scope, kind string, there *nameList, remove func(context.Context, []client.DIDName) error) error {
	var missing []string
	check := func() error {
		// Look up each name at the source before treating it as deleted. The source's listing omits DIDs that were
		// created after it was read, and DIDs with the flag suppressed.
		found, err := r.readMetadata(ctx, r.source, didNames(scope, missing), false)
		if err != nil {
			return sourceError(err)
		}
		gone := slices.DeleteFunc(missing, func(name string) bool { return found.fixed[name] != nil })
		missing = nil
		if len(gone) == 0 {
			return nil
		}
		return remove(ctx, didNames(scope, gone))
	}
	for here, err := range r.target.SearchDIDs(ctx, client.DIDSearch{Scope: scope, Type: kind}) {
		if err != nil {
			if isItemRefused(err) { // the target lacks the scope, for example because nothing has been migrated yet
				return nil
			}
			return targetError(err)
		}
		if there.has(here.Name) {
			continue
		}
		if missing = append(missing, here.Name); len(missing) == batchSize {
			if err := check(); err != nil {
				return err
			}
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return check()
}

// fileData holds the metadata and replicas of some files, as read from either the migration's source or its
// target.
type fileData struct {
	metadata
	replicas replicasByFile
}

// readFiles reads the metadata and replicas of files from one server, omitting files that it lacks. If own is
// set, it also reads user-defined metadata.
func (r *run) readFiles(ctx context.Context, api *client.Client, files []client.DIDName, own bool) (f fileData, err error) {
	for range readAttempts {
		if f.metadata, err = r.readMetadata(ctx, api, files, own); err != nil {
			return f, err
		}
		known := make([]client.DIDName, 0, len(files))
		for _, file := range files {
			if f.fixed[file.Name] != nil {
				known = append(known, file)
			}
		}
		if len(known) == 0 {
			return f, nil
		}
		// Listing replicas fails if one of the files was just deleted.
		if f.replicas, err = r.readReplicas(ctx, api, known); err == nil && r.readsSHA256(api) {
			err = f.readSHA256(ctx, api, known)
		}
		if !errors.Is(err, client.ErrNotFound) {
			return f, err
		}
	}
	return f, err
}

// readAttempts limits how often readFiles starts again because a file was deleted while it read.
const readAttempts = 10

// fileBatch collects the changes that a batch of files needs at the migration's target. The maps of replicas to
// add (add) and of replica state changes (states) are keyed by RSE name.
type fileBatch struct {
	add    map[string][]client.NewFile
	states map[string][]client.NewState
	meta   []*metadataChange
	added  map[string]bool
	// arrived are replicas that are COPYING at the target, and that the source has meanwhile finished.
	arrived []replicaID
	// lost are the files to create at the target with the availability LOST. They are created before the batch's
	// replicas are added.
	lost []client.NewFile
	// pending counts, by file name, the replicas to add that the target has not refused. left holds, by file name,
	// the reason why a file is not migrated.
	pending map[string]int
	left    map[string]string
}

func newFileBatch() *fileBatch {
	return &fileBatch{
		add: map[string][]client.NewFile{}, states: map[string][]client.NewState{}, added: map[string]bool{},
		pending: map[string]int{}, left: map[string]string{},
	}
}

// setState queues a state change for a replica of the target.
func (b *fileBatch) setState(at replicaID, is replica, change client.NewState) {
	b.states[at.rse] = append(b.states[at.rse], change)
	if is.state == stateCopying {
		b.arrived = append(b.arrived, at)
	}
}

func (r *fileCopier) changeFiles(ctx context.Context, b *fileBatch) error {
	if err := r.addLost(ctx, b); err != nil {
		return err
	}
	for _, at := range b.arrived {
		// Only a target Rucio needs its transfers of these replicas stopped. Dapple cancels a transfer itself when
		// the replica becomes available.
		if !r.system.rucio {
			break
		}
		stopped, err := r.stopTransfers(ctx, at.file)
		if err != nil {
			return err
		}
		if !stopped {
			b.states[at.rse] = slices.DeleteFunc(b.states[at.rse], func(s client.NewState) bool { return s.Name == at.file.Name })
		}
	}
	return r.changeReplicas(ctx, b)
}

func (r *fileCopier) compareFileBatch(ctx context.Context, files []client.DIDName) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (fileData, error) {
		return r.readFiles(ctx, api, files, !r.cfg.FixedMetadata)
	})
	if err != nil {
		return err
	}
	b := newFileBatch()
	for _, file := range files {
		r.compareFile(b, file, &there, &here)
	}
	r.countCompared(kindFile, len(files))
	if r.isMigratingBack() {
		if err := r.requestPinsForChanged(ctx, files, &there, &here); err != nil {
			return err
		}
	}
	if r.copies {
		if err := r.changeFiles(ctx, b); err != nil {
			return targetError(err)
		}
	}
	for _, file := range files {
		switch {
		case !b.added[file.Name]:
		case !r.copies:
			b.left[file.Name] = whyMissing
		case b.pending[file.Name] == 0:
			b.left[file.Name] = whyRefused
			r.leaveOut(kindFile, nameOf(file), whyRefused)
		}
		r.countUserMetadata(file, there.metadata, b.left[file.Name])
	}
	b.meta = slices.DeleteFunc(b.meta, func(c *metadataChange) bool { return b.left[c.Name] != "" })
	return targetError(r.setMetadata(ctx, kindFile, b.added, b.meta))
}

func (r *fileCopier) compareFile(b *fileBatch, file client.DIDName, there, here *fileData) {
	from, to := there.fixed[file.Name], here.fixed[file.Name]
	replicas, listed := there.replicas[file.Name]
	present := here.replicas[file.Name]
	leave := func(reason string) {
		b.left[file.Name] = reason
		for rse, one := range replicas {
			r.countSkipped(kindReplica, replicaID{file, rse}.String(), cmp.Or(r.whyNotAdded(rse, one), "its file is left out"))
		}
	}
	switch {
	case from == nil:
		r.leaveOut(kindFile, nameOf(file), whyDeleted)
		return
	// The source's replica listing lacks the file. Either the file was just deleted or the response is
	// incomplete, so do not remove the target's replicas.
	case !listed && len(present) > 0:
		r.leaveOutUnplaced(nameOf(file), whyDeleted)
		return
	case to == nil:
		if why := r.addFile(b, file, from, replicas); why != "" {
			r.leaveOutUnplaced(nameOf(file), why)
			leave(why)
			return
		}
	case !sameContent(from, to):
		// The source now has different content under this name. Remove the target's old file: the new one can be
		// added only after that.
		const why = "the target has another file with this name, which must go first"
		if r.system.rucio {
			present = r.protectRewrittenFile(b, file, from, replicas, present)
		}
		r.removeFile(file, present)
		r.leaveOut(kindFile, nameOf(file), why)
		leave(why)
		return
	}
	r.countCompared(kindReplica, len(replicas))
	r.noteUnchangeable(kindFile, file, from, to)
	r.compareSHA256(b, file, from, to, replicas, present)
	if to != nil && r.isNewlyLost(from, to, replicas, present) {
		r.queueLoss(file, from, replicas, present)
	} else {
		if to != nil && r.system.rucio {
			r.requestPinsIfRevived(file, from, to, replicas)
		}
		r.compareReplicas(b, file, from, replicas, present)
	}
	if change := r.compareMetadata(file, there.metadata, here.metadata, r.historyOfFile(from, to)); change != nil {
		r.keepUpdateTime(change, from)
		b.meta = append(b.meta, change)
	}
}

// addFile plans to add a file that the target lacks, or returns why the file is left out.
func (r *fileCopier) addFile(b *fileBatch, file client.DIDName, from fields, replicas map[string]replica) (why string) {
	if len(replicas) == 0 || isGivenUp(from, replicas) {
		return r.compareLost(b, file, from)
	}
	for rse, one := range replicas {
		if r.whyNotAdded(rse, one) == "" {
			b.added[file.Name] = true
			r.reportDifference(Difference{Kind: kindFile, Item: nameOf(file), Change: Add})
			return ""
		}
	}
	return "none of its replicas can be copied, as while it is being uploaded"
}

func (r *fileCopier) compareReplicas(b *fileBatch, file client.DIDName, from fields, replicas, present map[string]replica) {
	for _, rse := range slices.Sorted(maps.Keys(replicas)) {
		r.compareReplica(b, replicaID{file, rse}, from, replicas[rse], present)
	}
	gone := map[string]replica{}
	for rse, one := range present {
		want, kept := replicas[rse]
		// Keep a replica that a rule at the target is waiting for, even if the source lacks it. The same rule may
		// choose different RSEs in the two catalogues.
		waits := one.state == stateCopying || one.state == stateUnavailable && one.locked
		if !waits && (!kept || want.state == stateBeingDeleted && r.system.rucio) {
			gone[rse] = one
		}
	}
	r.removeReplicas(kindReplica, file, gone)
}

// sameContent reports whether two files have the same size and checksums. A SHA-256 counts only if both have one.
func sameContent(a, b fields) bool {
	if one, other := a.text(keySHA256), b.text(keySHA256); one != "" && other != "" && !strings.EqualFold(one, other) {
		return false
	}
	return a.size() == b.size() && a.adler32() == b.adler32() && strings.EqualFold(a.text("md5"), b.text("md5"))
}

// removeFiles queues the removal from the migration's target of files that its source no longer has. A file is
// removed with its last replica, unless it is marked as lost.
func (r *fileCopier) removeFiles(ctx context.Context, files []client.DIDName) error {
	here, err := r.readFiles(ctx, r.target, files, false)
	if err != nil {
		return targetError(err)
	}
	for _, file := range files {
		if replicas := here.replicas[file.Name]; len(replicas) > 0 {
			r.removeFile(file, replicas)
		} else if here.fixed[file.Name] != nil && !r.system.rucio {
			r.removeLostFile(file)
		} else if here.fixed[file.Name] != nil && r.system.rucio {
			r.noteInexact(kindFile, nameOf(file), whyStays)
		}
	}
	return nil
}

const whyStays = "only Rucio has it, and it stays: it may never have been copied"

// removeFile queues the removal of a file's replicas from the target. If the target is Rucio, it keeps COPYING
// replicas: they are uploads in progress there, which did not come from the migration.
func (r *fileCopier) removeFile(file client.DIDName, replicas map[string]replica) {
	if r.system.rucio {
		maps.DeleteFunc(replicas, func(_ string, one replica) bool { return one.state == stateCopying })
		if len(replicas) == 0 {
			r.noteInexact(kindFile, nameOf(file), whyStays)
		}
	}
	r.removeReplicas(kindFile, file, replicas)
}
