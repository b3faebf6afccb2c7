// Package filetree lists the files below a local folder, and computes their checksums.
package filetree

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

// Entry is one result of Walk. It is a regular file unless Excluded, Skipped or Err is set.
type Entry struct {
	// Path is relative to the folder, with slashes. It is "." for the folder itself.
	Path string
	// Excluded is set for a file or folder that is not data: a system file, or one that matches a pattern.
	Excluded bool
	// Skipped says why the entry is left out on purpose.
	Skipped string
	// Err is set for a folder that cannot be listed, and for a name that the catalogue cannot hold.
	Err error
}

// EmptyFolder is the value of Entry.Skipped for a subfolder without entries.
const EmptyFolder = "empty folder"

// SymbolicLink is the value of Entry.Skipped for a symbolic link.
const SymbolicLink = "symbolic link"

// trashFolder is the name of Dapple's trash folder. It must equal storage.TrashFolder.
const trashFolder = ".dapple-trash"

// namesAtOnce is the number of names that are read from a folder at a time. It bounds the memory for a very large
// folder.
const namesAtOnce = 1024

// Walk lists a folder and all below it, in no order. It follows no symbolic links below the folder, and omits
// Dapple's trash and temporary files. If leave is not nil, it may return a reason to skip a subfolder.
func Walk(ctx context.Context, folder string, exclude Patterns, leave func(path string) (why string)) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		(&walk{folder, exclude, leave, yield, func(path string) func() { return watchdog.Busy(ctx, path) }}).walkFolder(".")
	}
}

type walk struct {
	top     string
	exclude Patterns
	leave   func(string) string
	yield   func(Entry) bool
	busy    func(path string) (done func())
}

// walkFolder walks a folder recursively. It returns false if the walk must stop.
func (w *walk) walkFolder(path string) bool {
	if w.leave != nil && path != "." {
		if why := w.leave(path); why != "" {
			return w.yield(Entry{Path: path, Skipped: why})
		}
	}
	below, more := w.listFolder(path)
	for _, next := range below {
		more = more && w.walkFolder(next)
	}
	return more
}

// listFolder yields the entries of one folder, and returns its subfolders for later, so that only
// one folder is open at a time.
func (w *walk) listFolder(path string) (below []string, more bool) {
	local := filepath.Join(w.top, filepath.FromSlash(path))
	done := w.busy(local)
	dir, err := os.Open(local)
	done()
	if err != nil {
		return nil, w.yield(Entry{Path: path, Err: Cause(err)})
	}
	defer dir.Close()
	prefix := strings.TrimPrefix(path+"/", "./")
	for empty := true; ; empty = false {
		done := w.busy(local)
		found, err := dir.ReadDir(namesAtOnce)
		done()
		for _, one := range found {
			e := Entry{Path: prefix + one.Name(), Err: checkName(one.Name())}
			switch {
			case isDappleFile(one.Name()):
			case isSystemFile(one.Name()) || w.exclude.Match(e.Path, one.IsDir()):
				if !w.yield(Entry{Path: e.Path, Excluded: true}) {
					return nil, false
				}
			case e.Err == nil && one.IsDir():
				below = append(below, e.Path)
			default:
				if e.Err == nil {
					e.Skipped = kindOf(one.Type())
				}
				if !w.yield(e) {
					return nil, false
				}
			}
		}
		switch {
		case err == nil:
		case !errors.Is(err, io.EOF):
			return below, w.yield(Entry{Path: path, Err: Cause(err)})
		case empty && path != ".":
			return nil, w.yield(Entry{Path: path, Skipped: EmptyFolder})
		default:
			return below, true
		}
	}
}

// isDappleFile reports whether name is that of a file or folder that Dapple itself creates: the trash folder, or a
// temporary file for a write in progress or for a test of the storage.
func isDappleFile(name string) bool {
	return name == trashFolder || strings.HasPrefix(name, ".dapple-") && strings.HasSuffix(name, ".part")
}

// ErrName is wrapped by the error for a name that the catalogue cannot hold.
var ErrName = errors.New("rename it")

func checkName(name string) error {
	switch {
	case !utf8.ValidString(name):
		return fmt.Errorf("the name is not UTF-8: %w", ErrName)
	case strings.ContainsFunc(name, unicode.IsControl):
		return fmt.Errorf("the name has a control character: %w", ErrName)
	}
	return nil
}

// kindOf describes the type of a file that is not regular. It returns "" for a regular file.
func kindOf(mode fs.FileMode) string {
	switch {
	case mode.IsRegular():
		return ""
	case mode&fs.ModeSymlink != 0:
		return SymbolicLink
	}
	return "not a regular file"
}

// Cause returns an error of the file system without the operation and the path.
func Cause(err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return failed.Err
	}
	return err
}
