package copycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// maxAttempts is the maximum number of attempts to read one replica. An attempt that makes no progress is not
// retried.
const maxAttempts = 4

// busyPauses are the pauses before the further attempts at a busy server. They are short, because each file waits.
var busyPauses = []time.Duration{100 * time.Millisecond, 400 * time.Millisecond, 1500 * time.Millisecond}

const errOtherFile = conflictError("the folder has another file of that name: add --overwrite to replace it")

var errNotHere = errors.New("missing on this host: mount its disk, or ask for a copy on a server")

// targetError is an error in the target folder, so trying another replica does not help.
type targetError struct{ error }

func (e targetError) Unwrap() error { return e.error }

// source is one PFN from which a file can be read, with its RSE.
type source struct {
	rse, pfn string
	// retries counts the attempts that have found the server busy.
	retries int
}

// subfolder is an open folder below the target. It stays open for the next file, which is usually in the same folder.
type subfolder struct {
	name string
	root *storage.Root
}

func (s *subfolder) close() {
	if s.root != nil {
		_ = s.root.Close() // closing a folder handle cannot lose data
	}
}

// fetchFile downloads a file unless the target folder has it already, and reports whether it has downloaded the file.
// last caches the open subfolder between calls.
func (d *download) fetchFile(ctx context.Context, f *client.Replicas, last *subfolder) (copied bool, err error) {
	sources, err := d.sourcesOf(f)
	if err != nil {
		return false, err
	}
	name, err := targetPath(f.Name)
	if err != nil {
		return false, err
	}
	if last.root == nil || last.name != path.Dir(name) {
		last.close()
		last.name = path.Dir(name)
		if last.root, err = d.openFolder(last.name); err != nil {
			return false, err
		}
	}
	folder, name := last.root, path.Base(name)

	p, err := d.lockPart(ctx, folder, name, func() (bool, error) { return d.isNeeded(ctx, folder, name, f) })
	if p == nil {
		return false, err
	}
	got, err := d.readAny(ctx, f, sources, p)
	if err != nil {
		p.abandonFile(hasChecksum(f))
		return false, err
	}
	// If the catalogue has no checksum, only a comparison with the downloaded content shows whether an existing
	// file in the target folder is the right one.
	if !hasChecksum(f) {
		if same, _, err := d.hasContent(ctx, folder, name, got); same || err != nil {
			p.abandonFile(false)
			return false, err
		}
	}
	return true, p.renameToFinal(d.Overwrite)
}

// sourcesOf returns the usable PFNs of a file in the catalogue's order of priority, except that unresponsive RSEs
// come last.
func (d *download) sourcesOf(f *client.Replicas) (all []source, err error) {
	for rse, pfns := range f.RSEs {
		for _, pfn := range d.usable(rse, pfns) {
			all = append(all, source{rse: rse, pfn: pfn})
		}
	}
	silences := make(map[string]int, len(f.RSEs))
	for rse := range f.RSEs {
		silences[rse] = d.storages.healthOf(rse).silences
	}
	slices.SortFunc(all, func(a, b source) int {
		return cmp.Or(cmp.Compare(silences[a.rse], silences[b.rse]), cmp.Compare(f.PFNs[a.pfn].Priority, f.PFNs[b.pfn].Priority), cmp.Compare(a.pfn, b.pfn))
	})
	switch {
	case len(all) > 0:
		return all, nil
	case len(f.PFNs) > 0:
		return nil, errors.New("it has no replica at the servers of --storage-hosts")
	case len(f.States) > 0:
		return nil, fmt.Errorf("no RSE with a replica can be read by file, %s", strings.Join(storage.Schemes[:], ", "))
	case d.RSEs != "":
		return nil, errors.New("it has no available replica at the RSEs of --rses")
	}
	return nil, errors.New("it has no available replica at an RSE that is open for reading")
}

// openFolder opens a folder below the download's target folder, and makes it if it is missing. os.Root refuses
// symbolic links that lead out of the target.
func (d *download) openFolder(name string) (*storage.Root, error) {
	defer d.busy()()
	folder, err := d.target.OpenRoot(name + "/.") // with the dot, a named pipe is refused instead of opened
	if errors.Is(err, fs.ErrNotExist) {
		if err = d.target.MkdirAll(name, os.ModePerm); err == nil {
			folder, err = d.target.OpenRoot(name)
		}
	}
	switch {
	case err == nil:
		return storage.NewRoot(folder, nil)
	case errors.Is(err, syscall.ENOTDIR):
		return nil, conflictError("it needs the folder " + name + ", and a file is in the way")
	case !errors.As(err, new(syscall.Errno)):
		return nil, conflictError("it needs the folder " + name + ", and a symbolic link on the way may lead out of the target")
	}
	return nil, targetError{err}
}

// isNeeded reports whether a file has to be downloaded. It returns an error if another file is in the way.
func (d *download) isNeeded(ctx context.Context, folder *storage.Root, name string, f *client.Replicas) (bool, error) {
	same, exists, err := d.hasContent(ctx, folder, name, locations.SumsOf(f))
	switch {
	case err != nil:
		return false, err
	case same:
		return !hasChecksum(f), nil
	case exists && !d.Overwrite:
		return false, errOtherFile
	}
	return true, nil
}

// hasContent reports whether a file in the target folder has the size and checksums of want, and whether it
// exists. It returns an error if the name is not a regular file.
func (d *download) hasContent(ctx context.Context, folder *storage.Root, name string, want checksum.Sums) (same, exists bool, err error) {
	info, err := filetree.Await(ctx, d.target.Name(), func() (fs.FileInfo, error) { return folder.Lstat(name) })
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, false, nil
	case err != nil:
		return false, false, err
	case !info.Mode().IsRegular():
		return false, true, conflictError("a folder, symbolic link or special file has its path in the target: move that away")
	case uint64(info.Size()) != want.Bytes:
		return false, true, nil
	}
	opened, err := filetree.Await(ctx, d.target.Name(), func() (*os.File, error) { return folder.Open(name) })
	if err != nil {
		return false, true, err
	}
	file := filetree.Guarded(ctx, d.target.Name(), opened)
	defer file.Close()
	defer context.AfterFunc(ctx, func() { _ = file.Close() })()
	got, err := checksum.NewHasherFor(want).Add(file, want.Bytes+1)
	return err == nil && compareSums(got, want) == nil, true, err
}

// readAny downloads a file into the temporary file p from the first source that works, and returns the checksums
// of the content. It returns to a busy server after the other sources.
func (d *download) readAny(ctx context.Context, f *client.Replicas, sources []source, p *part) (checksum.Sums, error) {
	var failures []error
	for n := 0; n < len(sources); n++ {
		from := sources[n]
		if from.retries > 0 {
			_ = timing.Sleep(ctx, busyPauses[from.retries-1]) // the read reports a cancellation
		}
		got, err := d.readFrom(ctx, f, from, p)
		d.reportIfFaulty(f, from, err)
		if err == nil && len(failures) > 0 && !d.isKnownAbsent(sources[0].rse, failures) {
			d.report.printNote("warning: %s:%s came from %s after a failure %v", f.Scope, f.Name, from.rse, errors.Join(failures...))
		}
		if errors.Is(err, storage.ErrMissing) && isLocal(from.pfn) {
			err = fmt.Errorf("%s is %w", from.pfn, errNotHere)
		}
		if err == nil || ctx.Err() != nil || errors.As(err, new(targetError)) {
			return got, err
		}
		if from.retries == 0 || !isBusy(err) {
			failures = append(failures, fmt.Errorf("at %s: %w", from.rse, err))
		}
		if isBusy(err) && from.retries < len(busyPauses) {
			from.retries++
			sources = append(sources, from)
		}
	}
	return checksum.Sums{}, errors.Join(failures...)
}

// reportIfFaulty tells the catalogue of a replica that the result of a read shows to be missing, damaged or unreadable.
func (d *download) reportIfFaulty(f *client.Replicas, from source, err error) {
	if errors.Is(err, storage.ErrMissing) || errors.Is(err, storage.ErrDamaged) {
		d.reportFault(f, from.rse, from.pfn, missingOrDamaged)
	} else if errors.Is(err, syscall.EIO) && !errors.As(err, new(targetError)) {
		d.reportFault(f, from.rse, from.pfn, command.ReasonUnreadable)
	}
}

// isBusy reports whether a web server has responded with a temporary failure. The library for S3 retries by itself.
func isBusy(err error) bool {
	var response interface{ Busy() bool }
	return errors.As(err, &response) && response.Busy()
}

// isKnownAbsent reports whether the warning for a failed download can be skipped: all failures say that the file
// is missing on this host, and an earlier file of the same RSE was missing too. The RSE's folder may be on
// another computer, so one warning per RSE is enough.
func (d *download) isKnownAbsent(rse string, failures []error) bool {
	if slices.ContainsFunc(failures, func(err error) bool { return !errors.Is(err, errNotHere) }) {
		return false
	}
	_, known := d.absent.LoadOrStore(rse, true)
	return known
}

// findReplica returns the replica of a PFN. The catalogue could name any file of this host, so findReplica allows a
// file outside the local folders that the user has allowed only if the catalogue has a checksum to verify it with.
func (d *download) findReplica(f *client.Replicas, pfn string) (storage.Replica, error) {
	replica, err := d.named.Find([]string{pfn})
	switch {
	case err == nil || !isLocal(pfn):
		return replica, err
	case hasChecksum(f):
		return d.anywhere.Find([]string{pfn})
	}
	return nil, fmt.Errorf("%s has no checksum, and is in no folder that you have named: add --folder PATH", pfn)
}

// readFrom downloads one replica into the temporary file p. It retries after a broken connection. It also retries
// after a checksum mismatch if the attempt has resumed earlier bytes, because those may be the damaged ones.
func (d *download) readFrom(ctx context.Context, f *client.Replicas, from source, p *part) (checksum.Sums, error) {
	replica, err := d.findReplica(f, from.pfn)
	if err != nil {
		return checksum.Sums{}, err
	}

	want := locations.SumsOf(f)
	for attempt := 1; ; attempt++ {
		had := p.size
		if !hasChecksum(f) || had > int64(f.Bytes) {
			had = 0
		}
		sum := hasherFor(want)
		err := d.storages.runTransfer(ctx, from.rse, replica, func(ctx context.Context, w *watchdog.Watchdog) error {
			return d.readReplica(ctx, w, replica, p, had, want, sum)
		})
		if err == nil {
			d.addTrace(ctx, map[string]string{"eventType": "download", "clientState": "DONE", "scope": f.Scope, "filename": f.Name, "remoteSite": from.rse})
			return sum.Sums(), nil
		}
		damaged := errors.Is(err, storage.ErrDamaged)
		if failed := p.updateSize(damaged); failed != nil {
			return checksum.Sums{}, targetError{failed}
		}
		final := ctx.Err() != nil || errors.Is(err, errStalled) || errors.As(err, new(targetError)) || attempt == maxAttempts
		if helps := damaged && had > 0 || p.size > had; final || !helps {
			return checksum.Sums{}, err
		}
	}
}

// readReplica downloads a replica into the temporary file p, and compares the whole content with want. had is the
// number of bytes that p already holds; the download resumes after them.
func (d *download) readReplica(ctx context.Context, w *watchdog.Watchdog, replica storage.Replica, p *part, had int64, want checksum.Sums, sum *checksum.Hasher) error {
	if had > 0 {
		if _, err := storage.Copy(sum, w.Reader(filetree.Guarded(ctx, d.target.Name(), io.NopCloser(io.NewSectionReader(p.file, 0, had))))); err != nil {
			return targetError{err}
		}
		if sum.Sums().Bytes == want.Bytes {
			return compareSums(sum.Sums(), want)
		}
	}
	body, start, err := openSource(ctx, replica, had, want)
	if err != nil {
		return err
	}
	defer body.Close()
	// Stop if the watchdog gave up while the replica was being opened. The caller may already be downloading
	// another replica into the same temporary file.
	if err := w.Err(); err != nil {
		return err
	}
	p.takeAttributes(body, storage.AllowedRights(replica))
	if start < had {
		*sum = *hasherFor(want)
	}
	to, err := p.writerAt(start, &d.report.moved)
	if err != nil {
		return targetError{err}
	}
	if _, err := storage.Copy(io.MultiWriter(to, sum), w.Reader(io.LimitReader(body, int64(want.Bytes)-start+1))); err != nil {
		return err
	}
	return compareSums(sum.Sums(), want)
}

// openSource opens a replica at an offset, and returns the offset at which the content really starts. It follows
// redirects to other paths only if want has a checksum, which will show whether they led to the right file.
func openSource(ctx context.Context, replica storage.Replica, offset int64, want checksum.Sums) (io.ReadCloser, int64, error) {
	if !want.HasChecksum() {
		body, err := replica.Open(ctx, true)
		return body, 0, err
	}
	return storage.OpenAt(ctx, replica, offset)
}
