package copycmd

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	// keptPart is the minimum size of an unfinished download that is kept, so that the next run can resume it.
	keptPart = 1 << 20
	// partMode is the initial permission bits of a downloaded file. The umask and the permissions of a local source
	// file may reduce them.
	partMode = 0o644
	// lockPause is the interval at which a download checks whether another process has finished the same file.
	lockPause = 50 * time.Millisecond
)

// part is the temporary file that holds a download until it is complete and verified. Its name is derived from the
// final name, so the next run can resume it. It is locked, so two runs never write it at the same time.
type part struct {
	folder      *storage.Root
	name, final string
	file        *os.File
	size        int64 // the file's size in bytes when it was opened or last measured
	busy        func() (done func())
	// modified is the modification time of the file that is downloaded, or the zero time if that file is not local.
	modified time.Time
}

// lockPart opens and locks the temporary file of a download, waiting while another process holds the lock. It
// returns nil if the function needed reports that there is nothing to download.
func (d *download) lockPart(ctx context.Context, folder *storage.Root, final string, needed func() (bool, error)) (*part, error) {
	sum := sha256.Sum256([]byte(final))
	p := &part{folder: folder, name: fmt.Sprintf(".dapple-%x.part", sum[:16]), final: final, busy: d.busy}
	for began := time.Now(); ; {
		if need, err := needed(); !need {
			if err == nil {
				p.removeStale()
			}
			return nil, err
		}
		if locked, err := p.lockFile(); err != nil {
			return nil, targetError{err}
		} else if locked {
			return p, nil
		}
		if time.Since(began) > d.Options.Stall {
			return nil, errors.New("another process is downloading it into the same folder")
		}
		if err := timing.Sleep(ctx, lockPause); err != nil {
			return nil, err
		}
	}
}

// lockFile opens or creates the temporary file, and reports whether this process got the lock on it.
func (p *part) lockFile() (locked bool, err error) {
	defer p.busy()()
	// With O_NONBLOCK, package os needs four fewer system calls to open the file.
	p.file, err = p.folder.OpenFile(p.name, os.O_RDWR|os.O_CREATE|os.O_EXCL|syscall.O_NONBLOCK, partMode)
	if errors.Is(err, fs.ErrExist) {
		if info, err := p.folder.Lstat(p.name); err == nil && !info.Mode().IsRegular() { // never write through a symbolic link
			return false, p.folder.Remove(p.name)
		}
		if p.file, err = p.folder.OpenFile(p.name, os.O_RDWR, 0); errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
	}
	if err != nil {
		return false, err
	}
	// The previous holder of the lock may have renamed the file, so check that the name still refers to it.
	if tryLock(p.file) {
		opened, err := p.file.Stat()
		named, gone := p.folder.Lstat(p.name)
		if err == nil && gone == nil && os.SameFile(opened, named) {
			p.size = opened.Size()
			return true, nil
		}
	}
	return false, p.file.Close()
}

// removeStale deletes the temporary file if a killed run has left it beside the finished file.
func (p *part) removeStale() {
	defer p.busy()()
	if _, err := p.folder.Lstat(p.name); err != nil {
		return
	}
	if locked, _ := p.lockFile(); locked {
		p.abandonFile(false)
	}
}

// takeAttributes records the modification time of a local source, and restricts the temporary file's mode to that
// of the source, within rights. It ignores a source on a server, which reports only the time of the upload. It also ignores
// errors, because some file systems, such as those of USB sticks, have no modes or times.
func (p *part) takeAttributes(source io.Reader, rights fs.FileMode) {
	p.modified = time.Time{}
	file, isLocal := source.(*os.File)
	if !isLocal {
		return
	}
	from, err := file.Stat()
	if err != nil {
		return
	}
	p.modified = from.ModTime()
	if allowed := from.Mode()&rights | 0o600; allowed&partMode != partMode {
		defer p.busy()()
		if own, err := p.file.Stat(); err == nil {
			_ = p.file.Chmod(own.Mode() & allowed)
		}
	}
}

// writerAt truncates the temporary file to offset, and returns a writer that continues there. The writer adds the
// bytes that it writes to count.
func (p *part) writerAt(offset int64, count *atomic.Int64) (io.Writer, error) {
	defer p.busy()()
	if p.size > offset {
		if err := p.file.Truncate(offset); err != nil {
			return nil, err
		}
	}
	return partWriter{io.NewOffsetWriter(p.file, offset), count, p.busy}, nil
}

type partWriter struct {
	to    io.Writer
	count *atomic.Int64
	busy  func() (done func())
}

func (w partWriter) Write(b []byte) (int, error) {
	defer w.busy()()
	n, err := w.to.Write(b)
	w.count.Add(int64(n))
	if err != nil {
		return n, targetError{err}
	}
	return n, nil
}

// updateSize measures the temporary file after a failed download attempt, so that the next attempt can resume at
// its end. If damaged is set, it empties the file instead.
func (p *part) updateSize(damaged bool) error {
	defer p.busy()()
	if damaged {
		p.size = 0
		return p.file.Truncate(0)
	}
	info, err := p.file.Stat()
	if err == nil {
		p.size = info.Size()
	}
	return err
}

// abandonFile closes the temporary file. It also deletes the file, unless resumable is set and the file has at least
// keptPart bytes.
func (p *part) abandonFile(resumable bool) {
	defer p.busy()()
	if !resumable || p.size < keptPart {
		_ = p.folder.Remove(p.name) // if this fails, the next run removes or reuses the file
	}
	_ = p.file.Close()
}

// isTaken reports whether the download's final name exists already.
func (p *part) isTaken() bool {
	defer p.busy()()
	_, err := p.folder.Lstat(p.final)
	return err == nil
}

// renameToFinal renames the temporary file to its final name while it is still locked, and closes it. It syncs the file
// only if it replaces another one. A new file needs no sync: if a power failure damages it, the next run notices
// the wrong checksum.
func (p *part) renameToFinal(overwrite bool) error {
	if overwrite && p.isTaken() {
		// A healthy disk may need minutes to sync a large file, so this time does not count as a stalled download.
		if err := p.file.Sync(); err != nil {
			p.abandonFile(false)
			return targetError{err}
		}
	}
	defer p.busy()()
	p.folder.SetModified(p.file, p.name, p.modified)
	err := p.folder.RenameNew(p.name, p.final)
	if errors.Is(err, storage.ErrExists) {
		if !overwrite {
			p.abandonFile(false)
			return errOtherFile
		}
		if err = p.file.Sync(); err == nil {
			err = p.folder.Rename(p.name, p.final)
		}
	}
	if err != nil {
		p.abandonFile(false)
		return targetError{err}
	}
	if err := p.file.Close(); err != nil { // NFS reports failed writes only now
		return targetError{errors.Join(err, p.folder.Remove(p.final))}
	}
	return nil
}
