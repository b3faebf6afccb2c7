package storage

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"
)

// Fence forbids symbolic links that lead out of a local folder, for the files that Find returns from now on. The
// folder is an absolute and clean path, and need not exist.
func (r *Replicas) Fence(folder string) { r.fences.LoadOrStore(folder, true) }

// withFences returns the root of a folder, with all fences at or above the absolute path name.
func (r *Replicas) withFences(f *folder, root *Root, name string) fencedRoot {
	for ; len(name) > len(f.path)+1; name = path.Dir(name) {
		if _, found := r.fences.Load(name); found {
			around := r.withFences(f, root, path.Dir(name))
			return fencedRoot{outer: root, fence: name[len(f.path)+1:], around: &around}
		}
	}
	return fencedRoot{outer: root}
}

// fencedRoot is a Root that resolves the names below its fence from there, so that no link leads out of the fence. It
// does not embed the Root, whose other methods would ignore the fence.
type fencedRoot struct {
	outer *Root
	fence string // "" for none
	// around resolves the fence itself, which may lie within another one. It is nil without a fence.
	around *fencedRoot
}

// within calls use with the root from which a name must be resolved, and the name relative to that root.
func within[T any](r fencedRoot, name string, use func(*os.Root, string) (T, error)) (none T, _ error) {
	if r.fence == "" {
		return use(r.outer.Root, name)
	}
	below, fenced := strings.CutPrefix(name, r.fence+"/")
	if !fenced {
		return within(*r.around, name, use)
	}
	inner, err := within(*r.around, r.fence, (*os.Root).OpenRoot)
	if err != nil {
		return none, err
	}
	defer func() { _ = inner.Close() }() // a folder handle has nothing to flush
	return use(inner, below)
}

func (r fencedRoot) change(name string, do func(*os.Root, string) error) error {
	_, err := within(r, name, func(root *os.Root, name string) (any, error) { return nil, do(root, name) })
	return err
}

func (r fencedRoot) Stat(name string) (fs.FileInfo, error) { return within(r, name, (*os.Root).Stat) }

func (r fencedRoot) Lstat(name string) (fs.FileInfo, error) { return within(r, name, (*os.Root).Lstat) }

func (r fencedRoot) Open(name string) (*os.File, error) { return within(r, name, (*os.Root).Open) }

func (r fencedRoot) Remove(name string) error { return r.change(name, (*os.Root).Remove) }

func (r fencedRoot) Readlink(name string) (string, error) {
	return within(r, name, (*os.Root).Readlink)
}

func (r fencedRoot) OpenFile(name string, flag int, mode fs.FileMode) (*os.File, error) {
	if file, err := r.outer.openAtOnce(name, flag, mode); err == nil { // it follows no link at all
		return file, nil
	}
	return within(r, name, func(root *os.Root, name string) (*os.File, error) { return root.OpenFile(name, flag, mode) })
}

func (r fencedRoot) Chmod(name string, mode fs.FileMode) error {
	return r.change(name, func(root *os.Root, name string) error { return root.Chmod(name, mode) })
}

func (r fencedRoot) setModified(name string, modified time.Time) error {
	return r.change(name, func(root *os.Root, name string) error { return root.Chtimes(name, time.Time{}, modified) })
}

func (r fencedRoot) MkdirAll(name string, mode fs.FileMode) error {
	if r.fence != "" {
		if err := r.around.MkdirAll(r.fence, mode); err != nil {
			return err
		}
	}
	return r.change(name, func(root *os.Root, name string) error { return root.MkdirAll(name, mode) })
}

// renameBeside renames a file within its folder, with the function rename.
func (r fencedRoot) renameBeside(from, to string, rename func(root *os.Root, from, to string) error) error {
	return r.change(to, func(root *os.Root, to string) error {
		return rename(root, path.Join(path.Dir(to), path.Base(from)), to)
	})
}

// RenameNew renames a file within its folder. It returns ErrExists if the new name is in use.
func (r fencedRoot) RenameNew(from, to string) error {
	if r.fence == "" {
		return r.outer.RenameNew(from, to)
	}
	return r.renameBeside(from, to, RenameNew)
}

// moveNew renames a file to another name below the same outer root, each name within its own fence. It returns
// ErrExists if the new name is in use.
func (r *folderReplica) moveNew(to *folderReplica) error {
	source, err := r.openParent()
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := to.openParent()
	if err != nil {
		return err
	}
	defer target.Close()
	if err = renameBetween(source, target, r.name, to.name); errors.Is(err, errors.ErrUnsupported) {
		err = renameByLink(r.root.outer.Root, r.name, to.name) // resolves the names again, without the fences
	}
	return wrapExists(err)
}

func (r *folderReplica) openParent() (*os.File, error) {
	return within(r.root, path.Dir(r.name), openFolder)
}
