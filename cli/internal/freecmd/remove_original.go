package freecmd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/cli/internal/originals"
	"github.com/dapple-catalogue/dapple/cli/internal/removal"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/checksum"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
	"github.com/dapple-catalogue/dapple/internal/files/watchdog"
	"github.com/dapple-catalogue/dapple/mover"
	"github.com/dapple-catalogue/dapple/storage"
)

var (
	errOpen       = errors.New("another program has it open; run the command again when that program has finished")
	errModified   = errors.New("it was modified during the check; run the command again when its writer has finished")
	errNotRegular = errors.New("it is no longer a regular file; put the file back, or run dapple did delete")
	errStalled    = errors.New("its storage sends no data")
	// errCatalogue marks a failed request to the catalogue, which ends the run.
	errCatalogue = errors.New("the catalogue cannot confirm the copy")
)

// digest is the SHA-256 of a content. It shows that two contents are equal, whatever checksums the catalogue has.
type digest [sha256.Size]byte

// remover frees files one at a time.
type remover struct {
	*run
	stored *storage.Replicas
	// usable removes the PFNs that the command may not use.
	usable func(rse string, pfns []string) []string
}

func (r *run) freeAll(ctx context.Context, files []*original) error {
	stored, err := storage.OpenReplicas(r.folders, r.Web)
	if err != nil {
		return err
	}
	defer stored.Close()
	access := mover.Config{Client: r.API, Hosts: r.Hosts, Web: r.Web, Logger: slog.New(slog.DiscardHandler)}
	usable, err := access.UsablePFNs(ctx)
	if err != nil {
		return err
	}
	m := &remover{r, stored, usable}
	for _, f := range files {
		var why error
		if f.isGone {
			why = m.confirmCopy(ctx, f, nil)
		} else {
			why = m.removeOriginal(ctx, f)
		}
		if why != nil {
			r.keep(f, why)
			if errors.Is(why, errCatalogue) || ctx.Err() != nil {
				return cmp.Or(ctx.Err(), why)
			}
			continue
		}
		if err := r.API.DeleteReplicas(ctx, r.place.Name, []client.DIDName{f.did}); err != nil {
			return fmt.Errorf("%s is removed, but the catalogue still lists it at %s, so run the command again: %w", f.path, r.place.Name, err)
		}
		r.freed.Add(1)
	}
	return nil
}

// removeOriginal unlinks a file if a kept copy equals it, and otherwise returns why the file stays. It first renames
// the file. No program can then open it by its name, and a copy that is only another way to this file is missing.
func (m *remover) removeOriginal(ctx context.Context, f *original) error {
	aside := originals.Aside(f.path)
	if err := storage.RenameNew(m.root, f.path, aside); err != nil {
		return fmt.Errorf("it cannot be renamed for the check: %w", err)
	}
	err := m.checkAside(ctx, f)
	if err == nil {
		err = m.root.Remove(aside)
	}
	if err != nil {
		if failure := m.renameBack(f); failure != nil {
			return failure
		}
		return err
	}
	m.bytes.Add(int64(f.Bytes))
	return nil
}

// renameBack gives a file that lies aside its name back. It overwrites no other file.
func (r *run) renameBack(f *original) error {
	aside := originals.Aside(f.path)
	err := storage.RenameNew(r.root, aside, f.path)
	if !errors.Is(err, storage.ErrExists) {
		return err
	}
	// On NFS, a rename makes a hard link first. A kill can then leave both names.
	one, noOne := r.root.Lstat(aside)
	other, noOther := r.root.Lstat(f.path)
	if noOne == nil && noOther == nil && os.SameFile(one, other) {
		return r.root.Remove(aside)
	}
	return fmt.Errorf("another file has taken its name, so the original stays at %s; rename that other file, and run the command again", r.localPath(aside))
}

// inspected is an original that lies aside, and was read in full.
type inspected struct {
	info    fs.FileInfo
	content digest
}

// checkAside returns nil only if a file that lies aside may be unlinked now.
func (m *remover) checkAside(ctx context.Context, f *original) error {
	aside := originals.Aside(f.path)
	before, err := m.root.Lstat(aside)
	if err != nil {
		return err
	}
	if !before.Mode().IsRegular() {
		return errNotRegular
	}
	content, err := m.readContent(ctx, f.Sums, func(context.Context) (io.ReadCloser, error) {
		file, err := m.root.Open(aside)
		if err == nil && originals.InUse(file, m.localPath(aside)) {
			return nil, cmp.Or(file.Close(), errOpen)
		}
		return file, err
	})
	if errors.Is(err, storage.ErrDamaged) {
		return m.explainChanged()
	} else if err != nil {
		return filetree.Cause(err)
	}
	if err := m.confirmCopy(ctx, f, &inspected{before, content}); err != nil {
		return err
	}
	// A writer that opens its file for each write has made a new file by now, and needs the beginning too.
	if _, err := m.root.Lstat(f.path); !errors.Is(err, fs.ErrNotExist) {
		return errModified
	}
	after, err := m.root.Lstat(aside)
	if err != nil {
		return err
	}
	if !os.SameFile(before, after) || after.Size() != before.Size() || !after.ModTime().Equal(before.ModTime()) ||
		!originals.ChangeTime(after).Equal(originals.ChangeTime(before)) {
		return errModified
	}
	return ctx.Err()
}

// confirmCopy returns nil if it has read a copy that is intact, and that a rule still keeps after the read. own is
// nil if the original is gone already.
func (m *remover) confirmCopy(ctx context.Context, f *original, own *inspected) error {
	var faults []string
	for _, rse := range f.keptAt {
		if err := m.readCopy(ctx, f, rse, own); err != nil {
			faults = append(faults, explainFault(f, rse, err))
			continue
		}
		now, err := m.findKeptCopies(ctx, []*original{f})
		if err != nil {
			return fmt.Errorf("%w: %w", errCatalogue, err)
		}
		if len(now[f.did].rses) == 0 {
			return now[f.did].whyNone
		}
		if !slices.Contains(now[f.did].rses, rse) {
			faults = append(faults, "its copy at "+rse+" has just stopped counting; run the command again")
			continue
		}
		for _, fault := range faults {
			m.printMessage("warning: %s is intact at %s, but %s", f.path, rse, fault)
		}
		return nil
	}
	return errors.New(strings.Join(faults, "\n"))
}

func explainFault(f *original, rse string, err error) string {
	switch {
	case errors.Is(err, storage.ErrShared):
		return "its copy at " + rse + " is the same file under another address; keep a copy at another RSE with dapple rule add"
	case errors.Is(err, removal.ErrLink):
		return "its copy at " + rse + " does not count: " + err.Error()
	case errors.Is(err, storage.ErrDamaged):
		return "its copy at " + rse + " differs; first run: dapple verify " + f.quotedDID()
	case errors.Is(err, storage.ErrMissing):
		return "its copy at " + rse + " is missing, or is only a link to this file; first run: dapple verify " + f.quotedDID()
	}
	return fmt.Sprintf("its copy at %s is out of reach: %v", rse, err)
}

// readCopy returns nil if the copy at an RSE is another file than the original, has the same content, and matches
// the catalogue.
func (m *remover) readCopy(ctx context.Context, f *original, rse string, own *inspected) error {
	if err := m.unreached[rse]; err != nil {
		return err
	}
	pfns := m.usable(rse, f.pfns[rse])
	if len(pfns) == 0 {
		return errors.New("it has no address that this command may use: see the protocols of the RSE, --storage-hosts, and the keys for S3")
	}
	replica, err := m.stored.Find(pfns)
	if err != nil {
		return err
	}
	content, err := m.readContent(ctx, f.Sums, func(ctx context.Context) (io.ReadCloser, error) {
		if err := removal.CheckNoLink(pfns, nil); err != nil {
			return nil, err
		}
		if own != nil && m.showsAside(ctx, f, pfns) {
			return nil, storage.ErrShared
		}
		body, err := replica.Open(ctx, true)
		if file, local := body.(*os.File); err == nil && local && own != nil {
			if info, err := file.Stat(); err != nil || os.SameFile(info, own.info) {
				return nil, cmp.Or(err, file.Close(), storage.ErrShared)
			}
			storage.SyncNames([]storage.Replica{replica}) // a power cut must not undo a copy that was just made
		}
		return body, err
	})
	if errors.Is(err, errStalled) { // do not wait for this storage again
		m.unreached[rse] = err
	}
	if err == nil && own != nil && content != own.content {
		return storage.ErrDamaged
	}
	return err
}

// showsAside reports whether a storage has the renamed original beside its copy. It then serves or mounts the catalogued
// folder itself, and a cache may still return the file under its old name.
func (m *remover) showsAside(ctx context.Context, f *original, pfns []string) bool {
	var beside []string
	for _, pfn := range pfns {
		beside = append(beside, originals.Aside(pfn))
	}
	file, err := m.stored.Find(beside)
	if err != nil {
		return false
	}
	info, err := file.(storage.Stored).Stat(ctx)
	return err == nil && uint64(info.Size) == f.Bytes
}

// readContent reads a file to its end. The error is storage.ErrDamaged if the file differs from want.
func (r *run) readContent(ctx context.Context, want checksum.Sums, open func(context.Context) (io.ReadCloser, error)) (digest, error) {
	ctx, dog := watchdog.Start(ctx, r.stall, errStalled)
	defer dog.Stop()
	hash := sha256.New()
	err := dog.Await(watchdog.EndingTime, func() error {
		body, err := open(ctx)
		if err != nil {
			return err
		}
		defer body.Close()
		return checksum.Check(io.TeeReader(dog.Reader(body), hash), want, storage.ErrDamaged)
	})
	if err != nil { // do not read hash: an abandoned read may still write it
		return digest{}, cmp.Or(dog.Err(), err)
	}
	return digest(hash.Sum(nil)), nil
}
