package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

const (
	// probeTime is the time limit for probing whether two storages are the same.
	probeTime = 20 * time.Second
	// apartFor is the time for which the mover trusts a probe that has shown that two RSEs do not share a storage.
	apartFor = time.Hour
	// sharedWithTrash is what the catalogue names in place of another replica if a stored file belongs to the trash.
	sharedWithTrash = "the trash"
)

// isShared reports whether the stored file to delete also belongs to another replica, and so must stay.
func (del *deleter) isShared(ctx context.Context, d *deletion) (bool, error) {
	with, err := del.findSharer(ctx, d)
	if err != nil {
		return false, fmt.Errorf("not deleted, because it may be the file of another replica: %w", err)
	}
	for i := 0; with == "" && i < len(d.Others); i++ {
		switch err := del.compareWith(ctx, d, d.Others[i]); {
		case errors.Is(err, storage.ErrShared):
			if err := del.checkMounted(ctx, d.Others[i].RSE); err != nil {
				return false, fmt.Errorf("not deleted, because it may be the file of another replica: %w", err)
			}
			with = d.Others[i].RSE
		case err != nil && d.Unproven:
			return false, fmt.Errorf("not deleted, because it may be the file of %s. If this mover cannot reach that RSE, "+
				"leave it out with --storage-hosts: %w", d.Others[i].RSE, err)
		case err != nil:
			d.doubt = fmt.Errorf("it may be the file of %s too: %w", d.Others[i].RSE, err)
		}
	}
	switch with {
	case "":
	case sharedWithTrash:
		del.warnSpared(d, errors.New("it belongs to the trash"))
	default:
		del.warnSpared(d, fmt.Errorf("%s has it too: correct the protocols of one RSE", with))
	}
	return with != "", nil
}

// findSharer returns a description of another replica that is stored in the file to delete, or "" if there is
// none. That is a replica of another DID at the same path, or any replica that reaches the file through a link or
// a mount.
func (del *deleter) findSharer(ctx context.Context, d *deletion) (string, error) {
	switch {
	case inTrash(d.pfn):
		return sharedWithTrash, nil
	case d.SharedWith != "":
		return d.SharedWith, nil
	}
	use, err := del.findLinkedUse(ctx, d.links, pathQuery{PFNs: []string{d.pfn}})
	users := slices.DeleteFunc(use.Replicas, func(u pathUser) bool { return u.Scope == d.Scope && u.Name == d.Name && u.State == "BEING_DELETED" })
	other, failed := del.findOtherUser(ctx, users, d.Job)
	if err = cmp.Or(err, failed); err != nil || other == nil {
		return "", err
	}
	return other.String(), del.checkMounted(ctx, other.RSE)
}

// checkMounted returns an error if the storage of an RSE that seems to share a file is away. Another disk may be mounted
// in its place, so the deletion must wait: sparing the file would leave it on the storage for good.
func (del *deleter) checkMounted(ctx context.Context, rse string) error {
	if err := del.markers.checkStorage(ctx, rse); errors.Is(err, marker.ErrAway) {
		return err
	}
	return nil
}

// compareWith returns storage.ErrShared if the replica to delete and the replica other are the same stored file,
// as they can be if two RSEs share a storage. The marker files that identify an RSE's storage cannot reveal this,
// because at most one of two such RSEs has a marker. If the check for a pair of RSEs times out, it is not repeated
// for a while.
func (del *deleter) compareWith(ctx context.Context, d *deletion, other client.Source) error {
	files, pair := del.findFiles(other.PFNs), d.RSE+" "+other.RSE
	local := storage.InFolder(d.file) && storage.InFolder(files...)
	probed, known := del.apartPairs.Load(pair)
	isApart := known && time.Since(probed.(time.Time)) < apartFor
	probes := d.Unproven || !local && !isApart && d.Survivor != nil && d.Survivor.RSE == other.RSE
	switch {
	case slices.ContainsFunc(files, func(file storage.Replica) bool { return storage.SameFile(d.file, file) }):
		return storage.ErrShared
	case len(files) == 0, !probes && (!local || del.silentPairs.isSilent(pair)):
		return nil
	case del.silentPairs.isSilent(pair):
		return errSilent
	}
	var err error
	if local {
		err = del.checkLinked(ctx, d, other, files)
	}
	if err == nil && probes {
		if err = del.probeShared(ctx, d.file, files); err == nil {
			del.apartPairs.Store(pair, time.Now())
		}
	}
	del.silentPairs.noteResult(ctx, pair, err)
	// Without a probe, the two replicas were only checked for symbolic links and mounts that make them one file. A
	// failure of that check does not block the deletion: if the other replica's disk hangs while this one responds,
	// they are different disks.
	if !probes && !errors.Is(err, storage.ErrShared) {
		return nil
	}
	return err
}

// checkLinked returns storage.ErrShared if a symbolic link or a mount makes a path of the replica other lead to
// the file that d is about to delete. files are the stored files at the PFNs of other.
func (del *deleter) checkLinked(ctx context.Context, d *deletion, other client.Source, files []storage.Replica) error {
	return del.awaitWithin(ctx, min(del.cfg.Stall, probeTime), func(context.Context) error {
		for _, pfn := range other.PFNs {
			if name := marker.LocalPath(pfn); name != "" && d.links != nil && d.links.resolveName(name) == d.links.resolveParent(marker.LocalPath(d.pfn)) {
				return storage.ErrShared
			}
		}
		return storage.CheckLinked(d.file, files)
	}, append([]storage.Replica{d.file}, files...)...)
}

// probeShared returns storage.ErrShared if file and one of others are the same stored file, even under different
// addresses.
func (w *worker) probeShared(ctx context.Context, file storage.Replica, others []storage.Replica) error {
	if len(others) == 0 {
		return nil
	}
	if slices.ContainsFunc(others, func(other storage.Replica) bool { return storage.SameFile(file, other) }) {
		return storage.ErrShared
	}
	probe := func(ctx context.Context) error { return storage.ProbeShared(ctx, file, others) }
	return w.awaitWithin(ctx, min(w.cfg.Stall, probeTime), probe, append(others, file)...)
}
