package addcmd

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// uncopied counts, by cause, the skipped files that later runs may skip too, so that they never get a copy.
type uncopied struct {
	mu      sync.Mutex
	byCause map[string]skippedFiles
}

type skippedFiles struct {
	count int64
	// first is the path that sorts first.
	first string
}

// The causes of uncopied that fail a run, with their remedies.
const (
	causeOpen = "open for writing; close it, leave it out with --exclude, or give its writer time with --min-age"
	causeLink = "a " + filetree.LinkLeadsOut + "; add its target too, and leave the link out with --exclude"
)

// The causes of uncopied that only cause a warning, because the file is young, and a later run usually adds it.
const (
	causeYoungOpen = "young and open for writing; if its program never closes it, leave it out with --exclude"
	causeChanged   = "old, but its change time is younger than --min-age; if a script runs chmod or chown, move that after dapple add"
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

// noteUnfinished notes a new file that was skipped as unfinished, unless it is closed and was just modified.
func (r *run) noteUnfinished(path string, info fs.FileInfo) {
	u := &r.unfinished
	isOpen := u.open[r.localPath(path)]

	switch {
	case isOpen && u.isYoungFile(info):
		r.noteUncopied(causeYoungOpen, path)
	case isOpen:
		r.noteUncopied(causeOpen, path)
	case u.minAge > 0 && !u.isYoung(info.ModTime()) && info.ModTime().Before(u.began):
		r.noteUncopied(causeChanged, path)
	}
}

// report prints one line per cause. It returns an error if a cause fails the run, unless the user ignores those.
func (u *uncopied) report(to io.Writer, ignoreSkipped bool) error {
	var failed int64
	for _, cause := range slices.Sorted(maps.Keys(u.byCause)) {
		files, label := u.byCause[cause], "warning: "
		if isFailure := cause == causeOpen || cause == causeLink; isFailure && !ignoreSkipped {
			failed += files.count
			label = ""
		}

		fmt.Fprintf(to, "%sDapple has no copy of %s, such as %s, which is %s\n",
			label, cli.FormatNumber(files.count, "skipped file/skipped files"), filetree.Printable(files.first), cause)
	}

	if failed == 0 {
		return nil
	}
	return fmt.Errorf("%s could not be added; correct the causes, or pass --ignore-skipped", cli.FormatNumber(failed, "skipped file/skipped files"))
}
