package node

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/node/backup/segment"
)

var errArchiveGone = errors.New("its backups and archive are gone: mount its share again or, if the files were deleted, make a backup there")

// continueArchive stores the pending entries if the location still holds the archive that they continue. Otherwise it
// finds the archive's end again. A successful write is no proof, because an unmounted share leaves a writable folder.
func (a *logArchive) continueArchive(ctx context.Context, now time.Time) error {
	same, err := a.endsAsKnown(ctx)
	if err != nil {
		return err
	}
	if same {
		return a.writeSegment(ctx)
	}
	a.log.Warn("the archive's files have changed, so its end is looked up again", "location", a.place.Locate(""), "expected", a.newest)
	a.reset()
	return a.findArchiveEnd(ctx, now)
}

// endsAsKnown reports whether the location still has the newest known file, or a backup that has made it expire.
// A location that has lost all its files has an outage, so the Raft log keeps the entries.
func (a *logArchive) endsAsKnown(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, segmentTimeout)
	defer cancel()
	if err := storage.CheckFolder(a.place.Locate("")); err != nil {
		return false, err
	}
	if a.newest != "" {
		file, err := a.place.Open(ctx, a.newest)
		if err == nil {
			return true, file.Close()
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return false, err
		}
	}
	names, err := a.place.List(ctx)
	if err != nil {
		return false, err
	}
	switch kept := backup.Of(a.header.Cluster, names); {
	case len(segment.Of(a.header.Cluster, names)) > 0:
		return false, nil
	case len(kept) > 0:
		return kept[len(kept)-1].Index >= a.held, nil
	case a.newest != "":
		return false, errArchiveGone
	default:
		return true, nil
	}
}

// storedEnd returns the last index that the location is known to have had. It returns 0 if there is none, or a is nil.
func (a *logArchive) storedEnd() uint64 {
	if a == nil {
		return 0
	}
	return a.stored.Load()
}

// reportRestart counts a gap, once, if the archive starts again in a location that has lost it. names are the files
// that the location had before, and end is storedEnd from before then. Segments that a backup has made expire are no
// loss.
func (a *logArchive) reportRestart(cluster string, names []string, end uint64) {
	reaches := func(b backup.Named) bool { return b.Index >= end }
	if end == 0 || len(segment.Of(cluster, names)) > 0 || slices.ContainsFunc(backup.Of(cluster, names), reaches) {
		return
	}
	if a.missed.Swap(end) == end {
		return
	}
	a.gaps.Inc()
	a.log.Error("the archive starts again, because its location lacks the earlier files: check that every node has mounted the share",
		"location", a.place.Locate(""), "earlier_end_index", end)
}
