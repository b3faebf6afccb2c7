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
	"syscall"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/addcmd"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/inode"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

var (
	errOpen       = errors.New("another program has it open; run the command again when that program has finished")
	errModified   = errors.New("it was modified during the check; run the command again when its writer has finished")
	errChanged    = errors.New("it differs from the catalogue; if you have edited it, first run dapple add with --accept")
	errNotRegular = errors.New("it is no longer a regular file; put the file back, or run dapple did delete")
	errStalled    = errors.New("its storage sends no data")
	errInMemory   = errors.New("it is on a file system in memory, such as tmpfs, which a restart empties")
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
		if err := r.API.DeleteGoneReplicas(ctx, r.place.Name, []client.Versioned{{Scope: f.did.Scope, Name: f.did.Name}}); err != nil {
			return fmt.Errorf("%s is removed, but the catalogue still lists it at %s, so run the command again: %w", f.path, r.place.Name, err)
		}
		r.freed.Add(1)
	}
	return nil
}

// removeOriginal unlinks a file if a kept copy equals it, and otherwise returns why the file stays. It first renames
// the file. No program can then open it by its name, and a copy that is only another way to this file is missing.
func (m *remover) removeOriginal(ctx context.Context, f *original) error {
	aside := addcmd.Aside(f.path)
	if err := m.renameUnlessTaken(f.path, aside); storage.IsFull(err) {
		return errors.New("its folder has no space for the longer name that it gets for the check; free or delete any other file first")
	} else if err != nil {
		return fmt.Errorf("it cannot be renamed for the check: %w", err)
	}
	err := m.checkAside(ctx, f)
	if err == nil {
		err = m.root.Remove(aside)
	}
	if errors.Is(err, errOpen) && m.renameUnlessTaken(aside, f.path) == nil {
		return err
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

// renameUnlessTaken renames a file so that the programs that have it open follow it. storage.RenameNew does not do
// that on NFS and FUSE, where it makes a hard link, and the search for writers would then miss them.
func (r *run) renameUnlessTaken(from, to string) error {
	switch _, err := r.root.Lstat(to); {
	case err == nil:
		return storage.ErrExists
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	return r.root.Rename(from, to)
}

// renameBack gives a file that lies aside its name back. It overwrites no other file.
func (r *run) renameBack(f *original) error {
	aside := addcmd.Aside(f.path)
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
	aside := addcmd.Aside(f.path)
	before, err := m.root.Lstat(aside)
	if err != nil {
		return err
	}
	if !before.Mode().IsRegular() {
		return errNotRegular
	}
	content, err := m.readContent(ctx, f.Sums, func(context.Context) (io.ReadCloser, error) {
		file, err := m.root.Open(aside)
		if err == nil && addcmd.InUse(file, m.localPath(aside)) {
			return nil, cmp.Or(file.Close(), errOpen)
		}
		return file, err
	})
	if errors.Is(err, storage.ErrDamaged) {
		return errChanged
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
		!inode.ChangeTime(after).Equal(inode.ChangeTime(before)) {
		return errModified
	}
	return ctx.Err()
}

// confirmCopy returns nil if it has read a copy that is intact, and if rules still keep it and enough others after
// the read. It tries to read as many copies as the rules ask for. A copy that is out of reach counts on the catalogue's
// word, and one that it finds faulty does not. own is nil if the original is gone already.
func (m *remover) confirmCopy(ctx context.Context, f *original, own *inspected) error {
	var intact, faulty, faults []string
	for _, rse := range f.kept.rses {
		if len(intact) == f.kept.needed {
			break
		}
		err := m.readCopy(ctx, f, rse, own)
		if err == nil {
			intact = append(intact, rse)
			continue
		}
		if faults = append(faults, explainFault(f, rse, err)); isFaulty(err) {
			faulty = append(faulty, rse)
		}
	}
	if len(intact) == 0 {
		return errors.New(strings.Join(faults, "\n"))
	}
	all, err := m.findKeptCopies(ctx, []*original{f})
	if err != nil {
		return fmt.Errorf("%w: %w", errCatalogue, err)
	}
	now := all[f.did]
	counting := slices.DeleteFunc(now.rses, func(rse string) bool { return slices.Contains(faulty, rse) })
	switch {
	case now.whyNone != nil:
		return now.whyNone
	case !slices.ContainsFunc(intact, func(rse string) bool { return slices.Contains(counting, rse) }):
		return errors.New("its copy at " + intact[0] + " has just stopped counting; run the command again")
	case len(counting) < now.needed:
		return fmt.Errorf("it has only %d of the %d copies that its rule asks for: %s", len(counting), now.needed, strings.Join(faults, "\n"))
	}
	for _, fault := range faults {
		m.printMessage("warning: %s is intact at %s, but %s", f.path, intact[0], fault)
	}
	return nil
}

// isFaulty reports whether a failed read has shown that a copy is none.
func isFaulty(err error) bool {
	return errors.Is(err, storage.ErrShared) || errors.Is(err, removal.ErrLink) || errors.Is(err, storage.ErrDamaged) || errors.Is(err, storage.ErrMissing) ||
		errors.Is(err, syscall.EIO) || errors.Is(err, errInMemory)
}

func explainFault(f *original, rse string, err error) string {
	switch {
	case errors.Is(err, storage.ErrShared):
		return "its copy at " + rse + " is the same file under another address; keep a copy at another RSE with dapple rule add"
	case errors.Is(err, syscall.EIO):
		return "its copy at " + rse + " has an I/O error; first run: " + f.verifyCommand()
	case errors.Is(err, removal.ErrLink), errors.Is(err, errInMemory):
		return "its copy at " + rse + " does not count: " + err.Error()
	case errors.Is(err, storage.ErrDamaged):
		return "its copy at " + rse + " differs; first run: " + f.verifyCommand()
	case errors.Is(err, storage.ErrMissing):
		return "its copy at " + rse + " is missing, or is only a link to this file; first run: " + f.verifyCommand()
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
		if own != nil && m.isLessDurable(f, pfns) {
			return nil, errInMemory
		}
		if own != nil && m.showsAside(ctx, f, pfns) {
			return nil, storage.ErrShared
		}
		body, err := replica.Open(ctx, true)
		if file, local := body.(*os.File); err == nil && local && own != nil {
			if info, err := file.Stat(); err != nil || os.SameFile(info, own.info) {
				return nil, cmp.Or(err, file.Close(), storage.ErrShared)
			}
			if err := storage.Sync(replica); err != nil { // a power cut must not undo a copy that was just made
				return nil, errors.Join(fmt.Errorf("it cannot be written to its disk: %w", err), file.Close())
			}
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

// isLessDurable reports whether a copy is on a file system in memory, and the original is not.
func (m *remover) isLessDurable(f *original, pfns []string) bool {
	inMemory := slices.ContainsFunc(pfns, func(pfn string) bool { return isInMemory(marker.LocalPath(pfn)) })
	return inMemory && !isInMemory(m.localPath(addcmd.Aside(f.path)))
}

// showsAside reports whether a storage has the renamed original beside its copy. It then serves or mounts the catalogued
// folder itself, and a cache may still return the file under its old name.
func (m *remover) showsAside(ctx context.Context, f *original, pfns []string) bool {
	var beside []string
	for _, pfn := range pfns {
		beside = append(beside, addcmd.Aside(pfn))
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
