package mover

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

const (
	// surveyInterval is the interval at which the mover looks for the marker files that identify its storages.
	surveyInterval = time.Minute
	// witnesses is the number of an RSE's replicas that the mover looks for on a storage, to confirm that it is
	// the right storage before writing a marker file there.
	witnesses = 10
	// recentSighting is the time for which deletions skip the check of a remote storage's marker file, which
	// proves that the right storage is mounted, after the mover has last seen it. A check for each file would slow
	// down evictions. The look at a remaining copy skips it for folders too.
	recentSighting = time.Second
)

// surveyor checks and writes marker files on the storages that the mover can reach. A marker file identifies the
// storage of an RSE, so that an unmounted or wrong disk is detected. It is safe for concurrent use.
type surveyor struct {
	*worker

	mu    sync.Mutex
	known map[string]*knownStorage
	// away has, by RSE, the error for each storage that lacks its marker file, as an unmounted disk does.
	away map[string]error
	// unmarkable holds the RSEs at which the mover recently failed to write a marker file. It does not retry them
	// for a while.
	unmarkable silences
}

// knownStorage is a storage that the mover can reach. PFNs[0] is the root through which the mover accesses it.
type knownStorage struct {
	client.MarkedStorage
	// seen is the time at which the mover last saw the marker file that identifies the storage, in nanoseconds
	// since the epoch.
	seen atomic.Int64
	// surveyed ensures that a verification run checks this storage's marker file only once. cause is the error of
	// that check, or nil.
	surveyed sync.Once
	cause    error
}

// wasJustSeen reports whether the mover has seen the storage's marker within recentSighting.
func (s *knownStorage) wasJustSeen() bool {
	return time.Since(time.Unix(0, s.seen.Load())).Abs() < recentSighting
}

func (sv *surveyor) findStorage(rse string) *knownStorage {
	sv.mu.Lock()
	defer sv.mu.Unlock()
	return sv.known[rse]
}

// hasMarker reports whether the mover can reach the storage of an RSE, and that RSE has a marker.
func (sv *surveyor) hasMarker(rse string) bool {
	s := sv.findStorage(rse)
	return s != nil && s.Marker != ""
}

// noteAway records the error for a storage that lacks its marker file, or clears it if away is nil. It reports
// whether the state has changed.
func (sv *surveyor) noteAway(rse string, away error) bool {
	sv.mu.Lock()
	defer sv.mu.Unlock()
	changed := (sv.away[rse] == nil) != (away == nil)
	if delete(sv.away, rse); away != nil {
		sv.away[rse] = away
	}
	return changed
}

// awayRSEs returns up to mostExcluded RSEs whose storage lacks the marker file that identifies it, as an unmounted
// disk does. The mover takes no jobs there.
func (sv *surveyor) awayRSEs() []string {
	sv.mu.Lock()
	defer sv.mu.Unlock()
	return slices.Sorted(maps.Keys(sv.away))[:min(len(sv.away), mostExcluded)]
}

// watchMarkers checks the marker files of the storages every surveyInterval, until the context ends.
func (sv *surveyor) watchMarkers(ctx context.Context) {
	for sleep(ctx, surveyInterval) {
		if err := sv.surveyStorages(ctx); err != nil && ctx.Err() == nil {
			sv.cfg.Logger.Warn("the mover does not know the markers of its storages; it asks again", "error", err)
		}
	}
}

// loadStorages asks the catalogue for the RSEs' storage roots and marker file ids. It caches and returns, by RSE,
// those that the mover can reach.
func (sv *surveyor) loadStorages(ctx context.Context) (map[string]*knownStorage, error) {
	all, err := sv.cfg.Client.MarkedStorages(ctx)
	if err != nil {
		return nil, err
	}
	sv.addFences(all)
	sv.refreshFolders(ctx) // reopens folders that were missing and have reappeared
	usable, err := sv.cfg.UsablePFNs(ctx)
	if err != nil {
		return nil, err
	}
	known := map[string]*knownStorage{}
	for _, s := range all {
		if s.PFNs = sv.reachableRoots(usable(s.RSE, s.PFNs)); len(s.PFNs) > 0 {
			known[s.RSE] = &knownStorage{MarkedStorage: s}
		}
	}
	sv.mu.Lock()
	defer sv.mu.Unlock()
	sv.known = known
	maps.DeleteFunc(sv.away, func(rse string, _ error) bool { return known[rse] == nil || known[rse].Marker == "" })
	return known, nil
}

// surveyStorages checks the marker files, which identify each RSE's storage, at the mover's RSEs, and writes one
// for an RSE that has none. A mover that deletes also checks other RSEs whose marker no mover has seen recently,
// because the catalogue needs that confirmation before it purges files from the trash.
func (sv *surveyor) surveyStorages(ctx context.Context) error {
	known, err := sv.loadStorages(ctx)
	if err != nil || len(known) == 0 {
		return err
	}
	own, err := sv.cfg.selectRSEs(ctx, sv.cfg.RSEExpression)
	if err != nil {
		return err
	}
	var work errgroup.Group
	work.SetLimit(spacesAtOnce)
	for rse, s := range known {
		switch {
		case s.Marker == "" && s.MayReport && s.HasFiles && own[rse] && (sv.cfg.Copy || sv.cfg.Delete) && !sv.unmarkable.isSilent(rse):
			work.Go(func() error { sv.markStorage(ctx, s); return nil })
		case s.Marker == "":
		case marker.LocalPath(s.PFNs[0]) != "", s.MayReport && (own[rse] || s.Due && sv.cfg.Delete):
			work.Go(func() error { return sv.surveyStorage(ctx, s, own[rse]) })
		}
	}
	// Ignore the errors of the marker checks: a job that uses a faulty storage reports the fault itself.
	_ = work.Wait()
	return nil
}

// reachableRoots filters the root URLs of an RSE down to those that the mover can access. Local paths inside the
// mover's configured folders come first, then URLs of remote servers.
func (sv *surveyor) reachableRoots(pfns []string) []string {
	var local, remote []string
	for _, pfn := range pfns {
		root := marker.LocalPath(pfn)
		if _, err := sv.replicas.Find([]string{pfn + marker.Path}); root == "" && err == nil {
			remote = append(remote, pfn)
		} else if root != "" && sv.isInFolders(root) {
			local = append(local, pfn)
		}
	}
	return append(local, remote...)
}

// isInFolders reports whether a local path is in one of the mover's configured folders.
func (w *worker) isInFolders(name string) bool {
	return slices.ContainsFunc(w.cfg.Folders, func(folder string) bool {
		folder, err := filepath.Abs(folder)
		return err == nil && strings.HasPrefix(name+"/", strings.TrimSuffix(filepath.ToSlash(folder), "/")+"/")
	})
}

// surveyStorage checks that a storage has its marker file, and reports the result to the catalogue. own is set if
// the mover serves the RSE. Otherwise a missing marker is not reported, because the RSE's folder may be on another
// host.
func (sv *surveyor) surveyStorage(ctx context.Context, s *knownStorage, own bool) error {
	seen, err := sv.checkMarker(ctx, s, "")
	// Treat a timeout like an unmounted storage: a host that is switched off does not respond at all.
	if errors.Is(err, errStalled) {
		err = fmt.Errorf("%w: %s does not respond: %w", marker.ErrAway, s.RSE, err)
	}
	away := errors.Is(err, marker.ErrAway)
	if !seen && (!away || !own) {
		sv.cfg.Logger.Debug("the marker cannot be read", "rse", s.RSE, "error", err)
		return err
	}
	// A one-shot mover (Once) returns this error when it exits, so it logs no warning.
	if sv.noteAway(s.RSE, err) && away && !sv.cfg.Once {
		sv.cfg.Logger.Warn("the mover takes no jobs at an RSE", "rse", s.RSE, "error", err)
	}
	if s.MayReport && (away != s.Away || !away && s.Due) {
		if err := sv.cfg.Client.ReportMarker(ctx, s.RSE, s.Marker, away); err != nil && ctx.Err() == nil {
			sv.cfg.Logger.Warn("the marker is not reported", "rse", s.RSE, "error", err)
		}
	}
	return err
}

// useMarker calls a function that reads or writes the marker file that identifies a storage, and gives up if the
// storage hangs.
func (sv *surveyor) useMarker(ctx context.Context, s *knownStorage, use func(context.Context, *marker.Storage) error) error {
	// Ignore a failure to resolve the marker file's URL: the callback use then fails at once with the same error.
	file, _ := sv.replicas.Find([]string{s.PFNs[0] + marker.Path})
	return sv.awaitWithin(ctx, min(sv.cfg.Stall, spaceTimeout), func(ctx context.Context) error {
		return use(ctx, &marker.Storage{RSE: s.RSE, Root: s.PFNs[0], ID: s.Marker, Files: sv.replicas, HasFiles: func() bool { return s.HasFiles }})
	}, file)
}

// readMarker returns the id in the marker file that lies on the storage of an RSE, or "" if the mover can read none.
func (sv *surveyor) readMarker(ctx context.Context, rse string) string {
	var id string
	read := func(ctx context.Context, at *marker.Storage) (err error) {
		id, err = at.Read(ctx)
		return err
	}
	if s := sv.findStorage(rse); s == nil || sv.useMarker(ctx, s, read) != nil {
		return ""
	}
	return id
}

// checkMarker reports whether a storage has its marker file, and gives up if the storage hangs. missing is the
// path of a file that should exist and was not found, or "". See marker.Storage.Check for the errors.
func (sv *surveyor) checkMarker(ctx context.Context, s *knownStorage, missing string) (bool, error) {
	var seen atomic.Bool
	err := sv.useMarker(ctx, s, func(ctx context.Context, at *marker.Storage) error {
		found, err := at.Check(ctx, missing)
		seen.Store(found)
		return err
	})
	if err != nil || !seen.Load() {
		return false, err
	}
	s.seen.Store(time.Now().UnixNano())
	return true, nil
}

// checkStorage returns an error if the storage of an RSE must not be used now, for example because its marker file
// is missing, as on an unmounted disk. Every job calls it.
func (sv *surveyor) checkStorage(ctx context.Context, rse string) error {
	s := sv.findStorage(rse)
	if s == nil {
		return nil
	}
	_, err := sv.checkMarker(ctx, s, "")
	if errors.Is(err, marker.ErrAway) && sv.noteAway(rse, err) && sv.surveyStorages(ctx) == nil {
		if now := sv.findStorage(rse); now == nil || now.Marker != s.Marker || now.PFNs[0] != s.PFNs[0] {
			return fmt.Errorf("the location or the marker of %s has changed during the job", rse)
		}
	}
	// The storage looks like an empty mount point, although the cached data says that the RSE has files. Its last
	// file may have been deleted since, so ask the catalogue again.
	if errors.Is(err, marker.ErrEmpty) {
		if now, _ := sv.loadStorages(ctx); now[rse] != nil && !now[rse].HasFiles {
			return nil
		}
	}
	return err
}

// checkStorageForDeletion returns an error if the storage of an RSE must not be used now, for example because the
// marker file that identifies it is missing. For a remote storage, it skips the check if the mover has seen that
// file within recentSighting.
func (sv *surveyor) checkStorageForDeletion(ctx context.Context, rse string) error {
	if s := sv.findStorage(rse); s != nil && marker.LocalPath(s.PFNs[0]) == "" && s.wasJustSeen() {
		return nil
	}
	return sv.checkStorage(ctx, rse)
}

// markStorage writes a marker file to the storage of an RSE, if findWitnesses confirms that it is the right
// storage. After a failure, the mover does not try that RSE again for a while.
func (sv *surveyor) markStorage(ctx context.Context, s *knownStorage) {
	err := sv.checkMayRecordMarker(ctx)
	if err == nil {
		err = sv.findWitnesses(ctx, s)
	}
	if err == nil {
		err = sv.useMarker(ctx, s, func(ctx context.Context, at *marker.Storage) error {
			id, err := sv.chooseMarkerID(ctx, s)
			if err == nil {
				id, err = at.Ensure(ctx, id)
			}
			if err != nil {
				return err
			}
			return sv.cfg.Client.ReportMarker(ctx, s.RSE, id, false)
		})
	}
	// Writing a marker file can fail for harmless reasons, such as a read-only storage, so log only at debug
	// level.
	if err != nil {
		sv.cfg.Logger.Debug("the storage gets no marker", "rse", s.RSE, "error", err)
		sv.unmarkable.avoidRSE(s.RSE)
	}
}

// checkMayRecordMarker refuses a read-only API key. A marker is the only file that a mover writes without a lease, which the
// catalogue would refuse such a key.
func (sv *surveyor) checkMayRecordMarker(ctx context.Context) error {
	login, err := sv.cfg.Client.LogIn(ctx)
	if err != nil {
		return err
	}
	if login.APIKey != nil && login.APIKey.ReadOnly {
		return fmt.Errorf("the API key %s is read-only", login.APIKey.Name)
	}
	return nil
}

// chooseMarkerID returns the id to write into the first marker file of a storage. A remote storage gets the id of
// the RSE, so that concurrent movers write the same content. A local folder gets a random id, because another host
// may have a clone of the folder at the same path, and the two must be distinguishable.
func (sv *surveyor) chooseMarkerID(ctx context.Context, s *knownStorage) (string, error) {
	if marker.LocalPath(s.PFNs[0]) != "" {
		return marker.RandomID(), nil
	}
	element, err := sv.cfg.Client.GetRSE(ctx, s.RSE)
	return element.ID, err
}

// findWitnesses confirms that a storage is the right one for its RSE. It samples the first replicas that the
// catalogue lists there, and returns an error unless the storage has more than half of them.
//
// It also returns an error for a redirector. The marker would be on only one of the servers behind it, and the
// loss of that server would stop the work at all others.
func (sv *surveyor) findWitnesses(ctx context.Context, s *knownStorage) error {
	files, _, err := sv.listPage(ctx, s.RSE, "", witnesses)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, spaceTimeout, errStalled)
	defer cancel()
	found := 0
	for i := range files {
		file, _, err := sv.findFile(slices.DeleteFunc(files[i].PFNs, func(pfn string) bool { return !strings.HasPrefix(pfn, s.PFNs[0]) }))
		if err != nil {
			return err
		}
		if info, err := sv.describeOwnFile(ctx, file); err != nil || uint64(info.Size) != files[i].Bytes {
			continue
		}
		if found++; found == 1 && storage.IsRedirected(ctx, file) {
			return errors.New("the storage is a redirector")
		}
		if 2*found > len(files) {
			return nil
		}
	}
	return fmt.Errorf("the storage has only %d of the RSE's first %d files", found, len(files))
}

// awayError returns an error with one line for each of the mover's RSEs whose storage is away, and one for each
// missing folder that holds none of those RSEs.
func (sv *surveyor) awayError(ctx context.Context) error {
	missing := sv.missing.cloneErrors()
	if len(sv.awayRSEs())+len(missing) == 0 {
		return nil
	}
	own, err := sv.cfg.selectRSEs(ctx, sv.cfg.RSEExpression)
	sv.mu.Lock()
	defer sv.mu.Unlock()
	for _, rse := range slices.Sorted(maps.Keys(own)) {
		err = errors.Join(err, sv.away[rse])
		if s := sv.known[rse]; s != nil && sv.away[rse] != nil {
			maps.DeleteFunc(missing, func(folder string, _ error) bool {
				return strings.HasPrefix(marker.LocalPath(s.PFNs[0])+"/", folder+"/")
			})
		}
	}
	for _, folder := range slices.Sorted(maps.Keys(missing)) {
		err = errors.Join(err, fmt.Errorf("the folder %s is missing: %w", folder, missing[folder]))
	}
	return err
}

// confirmMissing is called after a file was not found. It returns an error if the cause may be an unmounted disk,
// in which case the file must not count as missing. path is the end of the file's PFN below the prefix of the RSE,
// or "" if that is unknown.
func (sv *surveyor) confirmMissing(ctx context.Context, rse, pfn, path string) error {
	s := sv.findStorage(rse)
	if s == nil || s.Marker == "" {
		root, known := strings.CutSuffix(pfn, strings.TrimLeft(path, "/"))
		if path == "" || !known {
			return nil
		}
		s = &knownStorage{RSE: rse, PFNs: []string{root}}
	}
	_, err := sv.checkMarker(ctx, s, path)
	return err
}
