// Package logfile appends to log files that are rotated. A file that blocks or fails drops lines
// and reports that; it never blocks the caller.
package logfile

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"gopkg.in/natefinch/lumberjack.v2"

	"github.com/dapple-catalogue/dapple/internal/logqueue"
)

const (
	// queueBytes is the maximum total size of the log lines that wait to be written to one file.
	queueBytes = 16 << 20
	// closeTimeout is the maximum time that Close and ReopenAll wait for a file.
	closeTimeout = 2 * time.Second
	// confirmTimeout is the maximum time that a writer from File.Confirmed waits until its log line is written to
	// the file.
	confirmTimeout = time.Second
)

// openFiles has a key for each open *File. It is global because SIGHUP addresses the process.
var openFiles sync.Map

// File is a log file behind a queue. It is safe for concurrent use.
type File struct {
	*logqueue.Queue
	out      *output
	logger   *slog.Logger
	dropping atomic.Bool // set once a warning has been logged that this file is dropping lines
}

// Checker says whether the folder of a log may still be written.
type Checker interface{ Check() error }

// Open opens a file to append to, and fails if it cannot be written. At 100 MiB the file is renamed
// and compressed; the ten latest are kept. If path is a link, its target is rotated, and the link stays.
//
// A named pipe or a device is not rotated, and is opened with the first line, because that may block.
// Nor is a link to the process's own output, such as /dev/stdout.
//
// If check is not nil, it is asked before each write. If it fails, so does the write.
//
// The logger is told when the file starts and stops dropping lines. If dropped is not nil, it is
// called with each number of dropped lines.
func Open(path string, check Checker, logger *slog.Logger, dropped func(lines int)) (*File, error) {
	f := &File{out: &output{path: path, target: path, check: check}, logger: logger.With("file", path)}
	if IsStream(path) {
		f.out.WriteCloser = &stream{path: path}
	} else {
		f.out.WriteCloser, f.out.regular = rotated(path), true
		f.out.stale.Store(true)                     // the first write follows links
		if _, err := f.out.Write(nil); err != nil { // an empty write opens the file
			return nil, fmt.Errorf("log file %s: %w", path, err)
		}
	}
	f.Queue = logqueue.New(logqueue.Config{
		Out: f.out, Bytes: queueBytes,
		Dropped: func(lines int, cause error) {
			if dropped != nil {
				dropped(lines)
			}
			if !f.dropping.Swap(true) {
				f.logger.Error("a log file drops lines", "error", cause)
			}
		},
		Resumed: func(lines int) {
			f.dropping.Store(false)
			f.logger.Warn("a log file accepts lines again", "dropped", lines)
		},
	})
	openFiles.Store(f, nil)
	return f, nil
}

// Confirmed returns a writer for lines that must not get lost unnoticed. Its Write waits up to 1 s
// for the file, and returns an error unless the line was written. A line that timed out stays queued.
func (f *File) Confirmed() io.Writer { return confirmedWriter{f} }

type confirmedWriter struct{ file *File }

func (c confirmedWriter) Write(p []byte) (int, error) {
	if err := c.file.WriteWait(p, confirmTimeout); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Close writes the queued lines and closes the file. If the file is blocked, Close gives up after
// 2 s and logs that; it is no error.
func (f *File) Close() error {
	openFiles.Delete(f)
	err := f.Do(f.out.Close, closeTimeout)
	if errors.Is(err, logqueue.ErrBlocked) || errors.Is(err, logqueue.ErrFull) {
		f.logger.Error("a log file is blocked and loses its last lines", "queued", f.Pending())
		return nil
	}
	return err
}

// ReopenAll makes every regular log file of the process open its path again, as needed after
// another program has renamed it. It logs the outcome for each. A blocked file reopens once it
// continues.
func ReopenAll() {
	var all sync.WaitGroup
	for key := range openFiles.Range {
		f := key.(*File)
		if !f.out.regular {
			continue // the reader of a pipe would see the close as EOF
		}
		f.out.stale.Store(true)
		all.Go(func() {
			if err := f.WriteWait(nil, closeTimeout); err != nil {
				f.logger.Error("a log file is not reopened yet; the next line tries again", "error", err)
				return
			}
			f.logger.Info("a log file was reopened")
		})
	}
	all.Wait()
}

// output is a file that opens itself on the first write after Close.
type output struct {
	io.WriteCloser
	path    string
	target  string // where path led when it was last opened
	regular bool
	check   Checker // may be nil
	// whole is set while the file is known to end with a complete line. A full disk leaves part of a line.
	whole bool
	stale atomic.Bool // if set, the next write reopens the log file, which may have been renamed
}

func rotated(path string) io.WriteCloser {
	return &lumberjack.Logger{Filename: path, MaxSize: 100, MaxBackups: 10, Compress: true}
}

// reopen closes a regular file, and directs the next write to where the path leads now.
func (o *output) reopen() error {
	_ = o.Close() // nothing is buffered
	if err := CheckRegular(o.path); err != nil {
		return err
	}
	target, err := linkTarget(o.path)
	if err != nil {
		return err
	}

	switch {
	case IsStream(o.path): // it has become a link to the process's own output
		o.WriteCloser = &stream{path: target}
	case target != o.target: // only then, because each lumberjack.Logger keeps a goroutine
		o.WriteCloser, o.whole = rotated(target), false
	}
	o.target = target
	return nil
}

func (o *output) Write(p []byte) (int, error) {
	if o.check != nil {
		if err := o.check.Check(); err != nil {
			return 0, err
		}
	}
	if o.stale.Swap(false) {
		if err := o.reopen(); err != nil {
			o.stale.Store(true)
			return 0, err
		}
	}
	// lumberjack renames whatever it finds at the path if it cannot append to it, and when it rotates.
	if o.regular {
		if err := CheckRegular(o.target); err != nil {
			return 0, err
		}
	}
	if len(p) == 0 {
		return o.WriteCloser.Write(p)
	}
	if o.regular && !o.whole && endsInsideLine(o.target) {
		if _, err := o.WriteCloser.Write([]byte{'\n'}); err != nil {
			return 0, err
		}
	}
	n, err := o.WriteCloser.Write(p)
	o.whole = err == nil
	return n, err
}

// endsInsideLine reports whether a file has a last byte that can be read, and is no line break.
func endsInsideLine(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	if _, err := file.Seek(-1, io.SeekEnd); err != nil {
		return false
	}
	var last [1]byte
	if _, err := file.Read(last[:]); err != nil {
		return false
	}
	return last[0] != '\n'
}

// stream is a log destination that is a named pipe or a device, and so is not rotated.
type stream struct {
	path string
	file *os.File // the open pipe or device, or nil while it is closed
}

func (s *stream) Write(p []byte) (n int, err error) {
	if s.file == nil {
		if s.file, err = os.OpenFile(s.path, os.O_WRONLY|os.O_APPEND, 0); err != nil {
			return 0, err
		}
	}
	if n, err = s.file.Write(p); err != nil {
		_ = s.Close() // reopen on the next write, because a new reader may have recreated the pipe
	}
	return n, err
}

func (s *stream) Close() error {
	if s.file == nil {
		return nil
	}
	file := s.file
	s.file = nil
	return file.Close()
}
