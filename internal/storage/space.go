package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"strconv"
	"strings"
)

// Space holds the used and free space that a storage reports, in bytes.
type Space struct{ Used, Free uint64 }

// ErrSpaceUnknown means that a storage does not report its used and free space.
var ErrSpaceUnknown = errors.New("the storage does not report its space")

// Space returns the used and free space of a storage folder. pfns address that folder by different protocols, and the
// first that responds counts. Set holds if the folder should contain files: an empty local folder is then an error,
// because its disk is not mounted.
func (r *Replicas) Space(ctx context.Context, pfns []string, holds bool) (Space, error) {
	failed := ErrSpaceUnknown
	for _, pfn := range pfns {
		u, err := parsePFN(pfn)
		var s Space
		switch {
		case err != nil:
		case u.Scheme == "file":
			s, err = r.folderSpace(ctx, u, holds)
		case u.Scheme == "http" || u.Scheme == "https" || u.Scheme == "dav" || u.Scheme == "davs":
			s, err = r.web.askForSpace(ctx, u)
		default:
			continue
		}
		if err == nil {
			return s, nil
		}
		failed = err
	}
	return Space{}, failed
}

// folderSpace returns the used and free space of a local folder's file system. It does not query a hung file system
// again until the earlier query returns.
func (r *Replicas) folderSpace(ctx context.Context, u *url.URL, holds bool) (Space, error) {
	clean := path.Clean("/" + u.Path)
	if _, busy := r.asked.LoadOrStore(clean, true); busy {
		return Space{}, fmt.Errorf("the file system of %s does not answer", clean)
	}
	type answer struct {
		Space
		err error
	}
	answers := make(chan answer, 1)
	go func() { // query in a goroutine, because a context cannot interrupt a system call on a hung disk
		defer r.asked.Delete(clean)
		s, err := spaceIn(r.folders, clean, holds)
		answers <- answer{s, err}
	}()
	select {
	case a := <-answers:
		return a.Space, a.err
	case <-ctx.Done():
		return Space{}, context.Cause(ctx)
	}
}

func spaceIn(folders []*folder, clean string, holds bool) (Space, error) {
	for _, f := range folders {
		name, below := strings.CutPrefix(clean+"/", f.path+"/")
		if !below {
			continue
		}
		root := f.currentRoot()
		if root == nil {
			return Space{}, fmt.Errorf("the mover's folder %s is missing", f.path)
		}
		folder, err := root.Open(path.Clean(name))
		if err != nil {
			return Space{}, err
		}
		defer folder.Close()
		if holds && isEmpty(fencedRoot{outer: root}, path.Clean(name)) {
			return Space{}, fmt.Errorf("nothing is in %s, as if its disk were not mounted: %w", clean, fs.ErrNotExist)
		}
		s, err := diskSpace(folder)
		if err != nil {
			return Space{}, fmt.Errorf("free space of %s: %w", clean, err)
		}
		return s, nil
	}
	return Space{}, fmt.Errorf("%w: %s is in none of the mover's folders", ErrSpaceUnknown, clean)
}

// quotaPropfindBody asks for the properties of RFC 4331.
const quotaPropfindBody = `<?xml version="1.0" encoding="utf-8"?><propfind xmlns="DAV:"><prop><quota-available-bytes/><quota-used-bytes/></prop></propfind>`

// askForSpace returns the used and free space that a WebDAV server reports. Some servers send a negative number for
// "unknown".
func (w *web) askForSpace(ctx context.Context, u *url.URL) (Space, error) {
	found, err := w.sendPropfind(ctx, u, "0", quotaPropfindBody)
	if err != nil {
		return Space{}, err
	}
	for _, p := range found {
		for _, stat := range p.Stat {
			free, noFree := strconv.ParseInt(strings.TrimSpace(stat.Free), 10, 64)
			used, noUsed := strconv.ParseInt(strings.TrimSpace(stat.Used), 10, 64)
			if noFree == nil && noUsed == nil && free >= 0 && used >= 0 {
				return Space{Used: uint64(used), Free: uint64(free)}, nil
			}
		}
	}
	return Space{}, ErrSpaceUnknown
}
