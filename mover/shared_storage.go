package mover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// probeTime is the time limit for probing whether two storages are the same.
	probeTime = 20 * time.Second
	// apartFor is the time for which two storages that have proved distinct are not probed again.
	apartFor = time.Hour
)

// isShared reports whether the file of a replica is that of another one, which stays.
func (m *Mover) isShared(ctx context.Context, d *deletion) (bool, error) {
	with, err := m.sharedWith(ctx, d)
	if err != nil {
		return false, fmt.Errorf("not deleted, because it may be the file of another replica: %w", err)
	}
	for i := 0; with == "" && i < len(d.Others); i++ {
		switch err := m.compareWith(ctx, d, d.Others[i]); {
		case errors.Is(err, storage.ErrShared):
			with = d.Others[i].RSE
		case err != nil && d.Unproven: // for others, a disk that hangs alone is another disk
			return false, fmt.Errorf("not deleted, because it may be the file of %s. If this mover cannot reach that RSE, "+
				"leave it out with --storage-hosts: %w", d.Others[i].RSE, err)
		}
	}
	if with != "" {
		m.warnShared(d, with)
	}
	return with != "", nil
}

func (m *Mover) warnShared(d *deletion, other string) {
	m.cfg.Logger.Warn("the file is not deleted, because another replica has it too: correct the protocols of one RSE",
		"file", d.Scope+":"+d.Name, "rse", d.RSE, "other", other)
}

// compareWith returns storage.ErrShared if a replica is the same file as another one. A pair of RSEs that does not answer is
// left alone for a while.
func (m *Mover) compareWith(ctx context.Context, d *deletion, other client.Source) error {
	var files []storage.Replica
	for _, pfn := range other.PFNs {
		if file, err := m.replicas.Find([]string{pfn}); err == nil {
			files = append(files, file)
		}
	}
	pair := d.RSE + " " + other.RSE
	local := storage.InFolder(d.file) && storage.InFolder(files...)
	switch {
	case slices.ContainsFunc(files, func(file storage.Replica) bool { return storage.SameFile(d.file, file) }):
		return storage.ErrShared
	case len(files) == 0, !d.Unproven && !local:
		return nil
	case m.silentPairs.has(pair):
		return errSilent
	}
	var err error
	if local {
		err = m.checkLinked(ctx, d, other, files)
	}
	if err == nil && d.Unproven {
		err = m.probeShared(ctx, d.file, files)
	}
	m.silentPairs.note(ctx, pair, err)
	return err
}

// checkLinked returns storage.ErrShared if a link or a mount leads from one of the other files to the one that is deleted.
// It keeps the description of the survivor for lookAtSurvivor.
func (m *Mover) checkLinked(ctx context.Context, d *deletion, other client.Source, files []storage.Replica) error {
	ctx, cancel := context.WithTimeoutCause(ctx, min(m.cfg.Stall, probeTime), errStalled)
	defer cancel()
	var apart fs.FileInfo
	err := m.await(ctx, func() error {
		if apart = describeApart(d.pfn, other.PFNs); apart != nil {
			return nil
		}
		for _, pfn := range other.PFNs {
			if name := localPath(pfn); name != "" && d.links != nil && d.links.resolve(name) == d.links.place(localPath(d.pfn)) {
				return storage.ErrShared
			}
		}
		return storage.CheckLinked(d.file, files)
	}, append([]storage.Replica{d.file}, files...)...)
	if err == nil && apart != nil && d.Survivor != nil && d.Survivor.RSE == other.RSE {
		d.survivorInfo = &storage.Info{Size: apart.Size(), Modified: apart.ModTime()}
	}
	return err
}

// describeApart is the usual case of checkLinked, in two system calls. If another replica has a single PFN, and that
// leads to another regular file, it describes that file. Otherwise it returns nil.
func describeApart(pfn string, others []string) fs.FileInfo {
	if len(others) != 1 {
		return nil
	}
	own, err := os.Stat(localPath(pfn))
	if err != nil {
		return nil
	}
	other, err := os.Stat(localPath(others[0]))
	if err != nil || !other.Mode().IsRegular() || os.SameFile(own, other) {
		return nil
	}
	return other
}

// probeShared returns storage.ErrShared if a file is one of the others by any address.
func (m *Mover) probeShared(ctx context.Context, file storage.Replica, others []storage.Replica) error {
	ctx, cancel := context.WithTimeoutCause(ctx, min(m.cfg.Stall, probeTime), errStalled)
	defer cancel()
	return m.await(ctx, func() error { return storage.ProbeShared(ctx, file, others) }, append([]storage.Replica{file}, others...)...)
}

// checkPair returns storage.ErrShared if the survivor of a deletion is the same file by another address, such as a second
// port. It probes each pair of RSEs once in a while, and not for each file.
func (m *Mover) checkPair(ctx context.Context, d *deletion, other storage.Replica) error {
	pair := d.RSE + " " + d.Survivor.RSE
	if at, known := m.apartPairs.Load(pair); known && time.Since(at.(time.Time)) < apartFor || storage.InFolder(d.file) && storage.InFolder(other) {
		return nil
	}
	if m.silentPairs.has(pair) {
		return errSilent
	}
	err := m.probeShared(ctx, d.file, []storage.Replica{other})
	m.silentPairs.note(ctx, pair, err)
	if err == nil {
		m.apartPairs.Store(pair, time.Now())
	} else if errors.Is(err, storage.ErrShared) {
		m.warnShared(d, d.Survivor.RSE)
	}
	return err
}
