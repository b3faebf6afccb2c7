package addcmd

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/locations"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// uncopied counts, by cause, the skipped files that later runs may skip too, so that they never get a copy. Skipping
// does not change the exit code, so only a warning tells a nightly job about them.
type uncopied struct {
	mu      sync.Mutex
	byCause map[string]skippedFiles
}

type skippedFiles struct {
	count int64
	// first is the path that sorts first.
	first string
}

// The causes of uncopied, with their remedies.
const (
	causeOpen    = "open for writing; close it, or leave it out with --exclude"
	causeChanged = "old, but its change time is younger than --min-age; if a script runs chmod or chown, move that after dapple add"
	causeLink    = "a symbolic link that leads out of the folder; add its target too, and leave the link out with --exclude"
)

func (r *run) noteUncopied(cause, path string) {
	if r.differences != nil { // the second scan of --accept meets the file again
		return
	}
	u := &r.uncopied
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.byCause == nil {
		u.byCause = map[string]skippedFiles{}
	}
	if before := u.byCause[cause]; before.count > 0 {
		path = min(path, before.first)
	}
	u.byCause[cause] = skippedFiles{u.byCause[cause].count + 1, path}
}

// noteUnfinished notes a new file that was skipped as unfinished, unless it was just modified.
func (r *run) noteUnfinished(path string, info fs.FileInfo) {
	switch u := &r.unfinished; {
	case u.open[r.localPath(path)]:
		r.noteUncopied(causeOpen, path)
	case u.minAge > 0 && !u.isYoung(info.ModTime()) && info.ModTime().Before(u.began):
		r.noteUncopied(causeChanged, path)
	}
}

// noteLink notes a skipped entry if it is a symbolic link to a path outside the RSE's folder. That path need not
// exist, because its disk may be unmounted.
func (r *run) noteLink(ctx context.Context, path string) {
	local := r.localPath(path)
	leadsOut, _ := filetree.Await(ctx, local, func() (bool, error) {
		target, err := os.Readlink(local)
		if err != nil {
			return false, err
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(local), target)
		}
		// The target is not resolved further, because its disk may hang. A link within the folder is noted itself.
		return !locations.Within(filepath.Clean(target), r.root), nil
	})
	if leadsOut {
		r.noteUncopied(causeLink, path)
	}
}

// warn prints one line per cause.
func (u *uncopied) warn(to io.Writer) {
	for _, cause := range slices.Sorted(maps.Keys(u.byCause)) {
		files := u.byCause[cause]
		fmt.Fprintf(to, "warning: Dapple has no copy of %s, such as %s, which is %s\n",
			cli.FormatNumber(files.count, "skipped file/skipped files"), filetree.Printable(files.first), cause)
	}
}
