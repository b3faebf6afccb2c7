package mover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/marker"
	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// surveyInterval is the interval at which the mover looks for the markers of its storages.
	surveyInterval = time.Minute
	// witnesses is the number of replicas that the mover looks for before it gives a folder a marker.
	witnesses = 10
)

// markers has the storages with a marker that the mover can reach, and why some of them are away, by RSE.
type markers struct {
	mu    sync.Mutex
	known map[string]*client.MarkedStorage
	away  map[string]error
}

func (k *markers) storage(rse string) *client.MarkedStorage {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.known[rse]
}

// note remembers why a storage is away, or nil if it is not. It reports whether that is a change.
func (k *markers) note(rse string, away error) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	changed := (k.away[rse] == nil) != (away == nil)
	if delete(k.away, rse); away != nil {
		k.away[rse] = away
	}
	return changed
}

// awayRSEs returns the RSEs at which the mover takes no jobs, up to mostExcluded.
func (k *markers) awayRSEs() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Sorted(maps.Keys(k.away))[:min(len(k.away), mostExcluded)]
}

// watchMarkers surveys the storages until the context ends.
func (m *Mover) watchMarkers(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(surveyInterval):
			if err := m.survey(ctx); err != nil && ctx.Err() == nil {
				m.cfg.Logger.Warn("the mover does not know the markers of its storages; it asks again", "error", err)
			}
		}
	}
}

// learnMarkers makes the first survey. The mover takes no job before it knows the markers.
func (m *Mover) learnMarkers(ctx context.Context) error {
	for {
		err := m.survey(ctx)
		if err == nil || ctx.Err() != nil || refused(err) { // the node is old, or refuses the first lease too
			return nil
		}
		if m.cfg.Once {
			return err
		}
		m.cfg.Logger.Warn(noJobs, "error", err)
		select {
		case <-ctx.Done():
		case <-time.After(m.cfg.Idle):
		}
	}
}

// survey checks the marker of each storage that the mover can reach, and gives one to its own folders that have none.
func (m *Mover) survey(ctx context.Context) error {
	all, err := m.cfg.Client.MarkedStorages(ctx)
	usable := func(string, []string) []string { return nil }
	var own map[string]bool
	if err == nil && len(all) > 0 {
		own, err = m.cfg.selectRSEs(ctx, m.cfg.RSEExpression)
	}
	if err == nil && len(all) > 0 {
		m.folders(ctx) // opens those that have come back
		usable, err = m.cfg.UsablePFNs(ctx)
	}
	if err != nil {
		return err
	}
	known := map[string]*client.MarkedStorage{}
	var work errgroup.Group
	work.SetLimit(spacesAtOnce)
	for i := range all {
		s := &all[i]
		switch s.PFNs = m.reachableRoots(usable(s.RSE, s.PFNs)); {
		case len(s.PFNs) == 0:
		case s.Marker != "":
			known[s.RSE] = s
		case s.MayReport && own[s.RSE] && (m.cfg.Copy || m.cfg.Delete):
			work.Go(func() error { m.markFolder(ctx, s); return nil })
		}
	}
	m.markers.mu.Lock()
	m.markers.known = known
	maps.DeleteFunc(m.markers.away, func(rse string, _ error) bool { return known[rse] == nil })
	m.markers.mu.Unlock()
	for _, s := range known {
		if s.MayReport || localPath(s.PFNs[0]) != "" {
			work.Go(func() error { m.surveyStorage(ctx, s, own[s.RSE]); return nil })
		}
	}
	return work.Wait()
}

// reachableRoots returns the roots of an RSE that are within the mover's folders, and then those on servers.
func (m *Mover) reachableRoots(pfns []string) []string {
	var local, remote []string
	for _, pfn := range pfns {
		root := localPath(pfn)
		if _, err := m.replicas.Find([]string{pfn + marker.Path}); root == "" && err == nil {
			remote = append(remote, pfn)
		} else if root != "" && slices.ContainsFunc(m.cfg.Folders, func(folder string) bool {
			folder, err := filepath.Abs(folder)
			return err == nil && strings.HasPrefix(root+"/", strings.TrimSuffix(filepath.ToSlash(folder), "/")+"/")
		}) {
			local = append(local, pfn)
		}
	}
	return append(local, remote...)
}

// surveyStorage reports whether a storage has its marker. If the RSE is not one of the mover's own, a missing marker
// proves nothing, because the folder may be on another host.
func (m *Mover) surveyStorage(ctx context.Context, s *client.MarkedStorage, own bool) {
	err := m.checkStorage(ctx, s)
	away := errors.Is(err, marker.ErrAway)
	if err != nil && (!away || !own) {
		m.cfg.Logger.Debug("the marker cannot be read", "rse", s.RSE, "error", err)
		return
	}
	if m.markers.note(s.RSE, err) && away {
		m.cfg.Logger.Warn("the mover takes no jobs at an RSE", "rse", s.RSE, "error", err)
	}
	if s.MayReport && (away != s.Away || !away && s.Due) {
		if err := m.cfg.Client.ReportMarker(ctx, s.RSE, s.Marker, away); err != nil && ctx.Err() == nil {
			m.cfg.Logger.Warn("the marker is not reported", "rse", s.RSE, "error", err)
		}
	}
}

// checkStorage returns marker.ErrAway unless a storage has its marker.
func (m *Mover) checkStorage(ctx context.Context, s *client.MarkedStorage) error {
	file, _, err := m.find([]string{s.PFNs[0] + marker.Path})
	if err != nil { // the mover's folder is missing, or hangs
		return fmt.Errorf("%w: %w", marker.ErrAway, err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, min(m.cfg.Stall, spaceTimeout), errStalled)
	defer cancel()
	var found string
	err = m.await(ctx, func() (err error) {
		var content io.ReadCloser
		if content, err = file.Open(ctx, true); err == nil {
			defer content.Close()
			found, err = marker.Parse(content)
		}
		return err
	}, file)
	if err != nil && !errors.Is(err, storage.ErrMissing) {
		return fmt.Errorf("the marker of %s cannot be read: %w", s.RSE, err)
	}
	return marker.Check(s.RSE, s.PFNs[0], s.Marker, found)
}

// checkMarker returns an error unless an RSE has no marker, or its storage has it now. Every job calls it.
func (m *Mover) checkMarker(ctx context.Context, rse string) error {
	s := m.markers.storage(rse)
	if s == nil {
		return nil
	}
	err := m.checkStorage(ctx, s)
	if errors.Is(err, marker.ErrAway) && m.markers.note(rse, err) && m.survey(ctx) == nil {
		if now := m.markers.storage(rse); now == nil || now.Marker != s.Marker || now.PFNs[0] != s.PFNs[0] {
			return fmt.Errorf("the location or the marker of %s has changed during the job", rse)
		}
	}
	return err
}

// markFolder gives the folder of an RSE a marker if it has most of the RSE's first files.
func (m *Mover) markFolder(ctx context.Context, s *client.MarkedStorage) {
	folder := localPath(s.PFNs[0])
	root, _, err := m.find([]string{s.PFNs[0] + marker.Path})
	if folder == "" || err != nil {
		return
	}
	files, _, err := m.page(ctx, s.RSE, "", witnesses)
	found := 0
	for i := range files {
		if file, _, err := m.find(files[i].PFNs); err == nil && storage.InFolder(file) {
			if info, err := m.stat(ctx, file); err == nil && uint64(info.Size) == files[i].Bytes {
				found++
			}
		}
	}
	if err == nil && 2*found > len(files) {
		err = m.change(ctx, m.cfg.Stall, func(ctx context.Context) error {
			id, err := marker.Ensure(folder, s.RSE)
			if err != nil {
				return err
			}
			return m.cfg.Client.ReportMarker(ctx, s.RSE, id, false)
		}, root)
	}
	if err != nil { // the folder may be read-only
		m.cfg.Logger.Debug("the folder gets no marker", "rse", s.RSE, "error", err)
	}
}

// skipAway returns a function that leases no jobs at the RSEs that are away.
func (m *Mover) skipAway(lease leaseJobs) leaseJobs {
	return func(ctx context.Context, limit int, except []string) ([]task, bool, error) {
		away := m.markers.awayRSEs()
		tasks, more, err := lease(ctx, limit, slices.Concat(except, away))
		if len(away) > 0 && (errors.Is(err, client.ErrNoRSE) || errors.Is(err, client.ErrDenied)) { // the mover has no others
			err = nil
		}
		return tasks, more, err
	}
}

// awayError returns an error if one of the RSEs at which the mover should have worked is away.
func (m *Mover) awayError(ctx context.Context) error {
	away := m.markers.awayRSEs()
	if len(away) == 0 {
		return nil
	}
	own, err := m.cfg.selectRSEs(ctx, m.cfg.RSEExpression)
	m.markers.mu.Lock()
	defer m.markers.mu.Unlock()
	for _, rse := range slices.Sorted(maps.Keys(own)) {
		if away := m.markers.away[rse]; away != nil {
			return away
		}
	}
	return err
}

// checkMounted returns an error if a file that is missing may be on a disk that is not mounted. Without a marker, the
// mover assumes that if the file's first folder below the root of the RSE is missing too.
func (m *Mover) checkMounted(ctx context.Context, rse, root, path string) error {
	if m.markers.storage(rse) != nil {
		return m.checkMarker(ctx, rse)
	}
	path = strings.TrimLeft(path, "/")
	if top, _, below := strings.Cut(path, "/"); below {
		path = top + "/.dapple-probe"
	}
	probe, _, err := m.find([]string{root + path})
	if err == nil {
		err = m.confirm(ctx, probe, storage.ErrMissing)
	}
	if err != nil && !storage.IsRefused(err) { // a server may refuse to show a folder that exists
		return fmt.Errorf("the file is missing, but its disk may not be mounted: %w", err)
	}
	return nil
}
