package storage

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// folder is a local folder below which files may be read, written and deleted. os.Root keeps names and symbolic links
// inside it. The folder may be missing for a while, such as when its disk is not mounted.
type folder struct {
	path string // absolute, without a slash at its end
	// parts caches, for each subfolder, a function that lists the partial files that interrupted writes have left there.
	parts sync.Map

	mu   sync.Mutex
	root *Root // nil while the folder is missing
	// looking is set while a goroutine checks that the folder exists. hangs is set if that check has timed out.
	looking, hangs bool
}

// answerTime is the maximum time that a disk may take to report whether a folder exists.
const answerTime = 5 * time.Second

var errNoAnswer = errors.New("its disk does not answer")

func newFolder(name string) (*folder, error) {
	name, err := filepath.Abs(name)
	return &folder{path: strings.TrimSuffix(filepath.ToSlash(name), "/")}, err
}

// checkPresent returns an error while the folder is missing or its disk hangs. It opens the folder if it is new,
// or if another one has taken its place.
func (f *folder) checkPresent(ctx context.Context) error {
	if !f.setLooking(true) {
		return f.noAnswer()
	}
	looked := make(chan error, 1)
	// Check the folder in a goroutine, because a hanging disk blocks the check. The goroutine ends when the disk
	// responds, which may be after this function has returned.
	go func() {
		err := f.reopenIfReplaced()
		// Mark the folder check as finished before sending its result, because the caller may start the next check
		// at once.
		f.setLooking(false)
		looked <- err
	}()
	select {
	case err := <-looked:
		return err
	case <-ctx.Done():
		return f.noAnswer()
	}
}

func (f *folder) noAnswer() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hangs = f.looking // blame the disk only if the check that the folder exists is still blocked
	return errNoAnswer
}

// setLooking records whether a goroutine is checking that the folder exists. It reports whether the recorded value
// has changed.
func (f *folder) setLooking(now bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	changed := f.looking != now
	f.looking, f.hangs = now, f.hangs && now
	return changed
}

// isHanging reports whether the last check of the folder has timed out and is still blocked.
func (f *folder) isHanging() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.hangs
}

func (f *folder) reopenIfReplaced() error {
	now, err := NewRoot(os.OpenRoot(f.path + "/"))
	if err != nil {
		f.replaceRoot(nil)
		return err
	}
	if same, err := sameRoot(f.currentRoot(), now); err != nil || same {
		return errors.Join(err, now.Close())
	}
	f.replaceRoot(now)
	return nil
}

func (f *folder) currentRoot() *Root {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.root
}

// replaceRoot sets the handle through which the folder's files are accessed. It does not close the old handle:
// files in it may be in use, and the runtime closes it after them.
func (f *folder) replaceRoot(root *Root) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.root = root
}

func sameRoot(a, b *Root) (bool, error) {
	if a == nil {
		return false, nil
	}
	one, err := a.Stat(".")
	if err != nil {
		return false, nil //nolint:nilerr // it is gone
	}
	other, err := b.Stat(".")
	return err == nil && os.SameFile(one, other), err
}

func (f *folder) close() {
	if root := f.currentRoot(); root != nil {
		_ = root.Close()
	}
}

// InFolder reports whether one of the files is in a local folder rather than on a server. Only operations on local
// files may keep running after their context ends, because a system call on a hanging disk cannot be cancelled.
func InFolder(files ...Replica) bool {
	return slices.ContainsFunc(files, func(file Replica) bool {
		_, is := file.(*folderReplica)
		return is
	})
}

// Folders returns the configured local folders that are accessible now for file:// URLs, and an error for each of
// the others. Only one goroutine may call it at a time.
func (r *Replicas) Folders(ctx context.Context) (there []string, missing map[string]error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	errs := make([]error, len(r.folders))
	var looks sync.WaitGroup
	// Check the folders concurrently, so that one hanging disk does not use up the timeout of the others.
	for i, f := range r.folders {
		looks.Go(func() { errs[i] = f.checkPresent(ctx) })
	}
	looks.Wait()
	missing = map[string]error{}
	for i, f := range r.folders {
		if errs[i] != nil {
			missing[f.path] = errs[i]
		} else {
			there = append(there, cmp.Or(f.path, "/"))
		}
	}
	return there, missing
}
