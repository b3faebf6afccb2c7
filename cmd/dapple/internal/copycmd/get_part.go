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

	"github.com/dapple-catalogue/dapple/internal/process/timing"
	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// keptPart is the size from which an unfinished download stays for the next run.
	keptPart = 1 << 20
	// partMode is the mode of a download, before the umask and the mode of its source reduce it.
	partMode = 0o644
	// lockPause is the interval at which a download checks whether another process has finished the same file.
	lockPause = 50 * time.Millisecond
)

// part is a file in the target until it is complete and checked. Its name follows from that of the file, so
// the next run finds it. It is locked, so two runs never write it at the same time.
type part struct {
	folder      *storage.Root
	name, final string
	file        *os.File
	size        int64 // when it was opened or last measured
	busy        func() (done func())
	// resumed is set once an attempt has continued earlier bytes. It stays set, so that no later attempt accepts
	// content whose MD5 was wrong.
	resumed bool
	// modified is the modification time of the source, or the zero time if that is no file of this host.
	modified time.Time
}

// lockPart returns the part of a file, or nil if needed says that there is nothing to download.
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
		if locked, err := p.lock(); err != nil {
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

// lock opens the part, and reports whether this process has it.
func (p *part) lock() (locked bool, err error) {
	defer p.busy()()
	p.file, err = p.folder.OpenFile(p.name, os.O_RDWR|os.O_CREATE|os.O_EXCL|syscall.O_NONBLOCK, partMode) // O_NONBLOCK saves package os four calls
	if errors.Is(err, fs.ErrExist) {
		if info, err := p.folder.Lstat(p.name); err == nil && !info.Mode().IsRegular() { // a link would lead to another file
			return false, p.folder.Remove(p.name)
		}
		if p.file, err = p.folder.OpenFile(p.name, os.O_RDWR, 0); errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
	}
	if err != nil {
		return false, err
	}
	if tryLock(p.file) { // the last owner may have renamed the file before it let go
		opened, err := p.file.Stat()
		named, gone := p.folder.Lstat(p.name)
		if err == nil && gone == nil && os.SameFile(opened, named) {
			p.size = opened.Size()
			return true, nil
		}
	}
	return false, p.file.Close()
}

// removeStale deletes a part that a killed run has left beside a finished file.
func (p *part) removeStale() {
	defer p.busy()()
	if _, err := p.folder.Lstat(p.name); err != nil {
		return
	}
	if locked, _ := p.lock(); locked {
		p.leave(false)
	}
}

// takeAttributes notes the modification time of a source in a folder, and makes the part as private as that source. A server
// tells only the time of the upload. A file system without modes or times, such as that of a USB stick, fails no download.
func (p *part) takeAttributes(source io.Reader) {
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
	if allowed := from.Mode().Perm() | 0o600; allowed&partMode != partMode {
		defer p.busy()()
		if own, err := p.file.Stat(); err == nil {
			_ = p.file.Chmod(own.Mode() & allowed)
		}
	}
}

// writerAt cuts the part at an offset, and returns a writer that continues there and counts its bytes.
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

// measure updates the size after a failed attempt. It drops content that is damaged.
func (p *part) measure(damaged bool) error {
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

// leave closes the part. It deletes it unless the next run can resume a large one.
func (p *part) leave(resumable bool) {
	defer p.busy()()
	if !resumable || p.size < keptPart {
		_ = p.folder.Remove(p.name) // the next run tries again
	}
	_ = p.file.Close()
}

// isTaken reports whether something has the final name of the part.
func (p *part) isTaken() bool {
	defer p.busy()()
	_, err := p.folder.Lstat(p.final)
	return err == nil
}

// publish gives the part its name while it is still locked. Only a file that may replace another one is
// synced: after a power failure, the next run finds any other damage by its checksum.
func (p *part) publish(overwrite bool) error {
	if overwrite && p.isTaken() {
		// A healthy disk may need minutes for a large file, so this does not count as a stall.
		if err := p.file.Sync(); err != nil {
			p.leave(false)
			return targetError{err}
		}
	}
	defer p.busy()()
	p.folder.SetModified(p.file, p.name, p.modified)
	err := p.folder.RenameNew(p.name, p.final)
	if errors.Is(err, storage.ErrExists) {
		if !overwrite {
			p.leave(false)
			return errOtherFile
		}
		if err = p.file.Sync(); err == nil {
			err = p.folder.Rename(p.name, p.final)
		}
	}
	if err != nil {
		p.leave(false)
		return targetError{err}
	}
	if err := p.file.Close(); err != nil { // NFS reports failed writes only now
		return targetError{errors.Join(err, p.folder.Remove(p.final))}
	}
	return nil
}
