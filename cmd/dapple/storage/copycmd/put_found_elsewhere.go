package copycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// mayBeSource reports whether the copy of a file at an RSE may be the very file that is being uploaded. Users delete that
// file after the upload, so it cannot take the place of the upload. In doubt, the result is true.
func (u *upload) mayBeSource(ctx context.Context, f *localFile, rse string) bool {
	source, err := filetree.Await(ctx, f.path, func() (fs.FileInfo, error) { return os.Stat(f.path) })
	if err != nil {
		return true
	}

	var copies []fs.FileInfo
	for _, pfn := range filterLocal(f.known.RSEs[rse]) {
		stored, err := u.sources.statCopy(rse, marker.LocalPath(pfn))
		if errors.Is(err, filetree.ErrNoAnswer) {
			return true
		}
		if err == nil {
			copies = append(copies, stored)
		}
	}
	if len(copies) > 0 {
		return slices.ContainsFunc(copies, func(stored fs.FileInfo) bool { return os.SameFile(source, stored) })
	}

	return u.isInStorageOf(ctx, f, rse)
}

func filterLocal(pfns []string) []string {
	return slices.DeleteFunc(slices.Clone(pfns), func(pfn string) bool { return !isLocal(pfn) })
}

// isInStorageOf reports whether a local file lies below the marker of an RSE. That reveals a folder that a server exports,
// or that this host mounts at another path. In doubt, the result is true.
func (u *upload) isInStorageOf(ctx context.Context, f *localFile, rse string) bool {
	above, err := filetree.Await(ctx, f.path, func() ([]string, error) { return u.sources.markersAbove(f.path) })
	if err != nil {
		return true
	}
	if len(above) == 0 {
		return false
	}

	id, known := u.sources.markerOfRSE.Load(rse)
	if !known {
		attributes, err := u.api.RSEAttributes(ctx, rse)
		if err != nil {
			return true
		}
		id, _ = attributes[marker.Attribute].(string)
		u.sources.markerOfRSE.Store(rse, id)
	}
	return slices.Contains(above, id.(string))
}

// sourceSearch has the results of mayBeSource that hold for many files. It is safe for concurrent use.
type sourceSearch struct {
	// markerOfRSE and markerOfFolder map to the id of a marker, or to "".
	markerOfRSE, markerOfFolder sync.Map
	// hung has the RSEs whose disk has not responded.
	hung sync.Map
}

// statCopy is os.Stat for a file at an RSE. After one timeout there, it fails at once.
func (s *sourceSearch) statCopy(rse, path string) (fs.FileInfo, error) {
	if _, hangs := s.hung.Load(rse); hangs {
		return nil, filetree.ErrNoAnswer
	}

	info, err := filetree.Ask(path, func() (fs.FileInfo, error) { return os.Stat(path) })
	if errors.Is(err, filetree.ErrNoAnswer) {
		s.hung.Store(rse, true)
	}
	return info, err
}

// markersAbove returns the ids of the readable markers in the folders above a file.
func (s *sourceSearch) markersAbove(file string) (ids []string, err error) {
	if file, err = filepath.Abs(file); err != nil {
		return nil, err
	}
	if file, err = filepath.EvalSymlinks(file); err != nil {
		return nil, err
	}

	for at := file; at != filepath.Dir(at); {
		at = filepath.Dir(at)
		id, known := s.markerOfFolder.Load(at)
		if !known {
			id, _ = marker.ReadFolder(at)
			s.markerOfFolder.Store(at, id)
		}
		if id != "" {
			ids = append(ids, id.(string))
		}
	}
	return ids, nil
}

// printFoundElsewhere names the other RSEs that have the files which the summary counts as already there.
func (u *upload) printFoundElsewhere() {
	var counts map[string]int64
	u.report.updateSummary(func(s *summary) { counts = maps.Clone(s.presentAt) })

	for _, rse := range slices.Sorted(maps.Keys(counts)) {
		u.report.printMessage(fmt.Sprintf("skipped %s that %s already has; for a copy at %s too, add --rse %[3]s",
			formatFiles(counts[rse]), rse, u.to.RSE.RSE))
	}
}
