package mover

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

const (
	// maxAbilities is the maximum number of schemes, hosts and folders that a mover may announce. longestAbility is the
	// maximum length of an announced folder name. A mover that exceeds either gets all jobs.
	maxAbilities   = 100
	longestAbility = 250
)

// describeAbilities returns the schemes, hosts and folders that the mover can use now, so that the catalogue gives
// it only jobs that it can do. It returns nil if they are too many to announce.
func (w *worker) describeAbilities(ctx context.Context) *client.MoverAbilities {
	schemes := slices.Clone(storage.Schemes[:])
	if !storage.HasKeys() {
		schemes = slices.DeleteFunc(schemes, func(scheme string) bool { return strings.HasPrefix(scheme, "s3") })
	}
	folders := w.refreshFolders(ctx)
	if len(schemes)+len(w.cfg.Hosts)+len(folders) > maxAbilities || slices.ContainsFunc(folders, func(f string) bool { return len(f) > longestAbility }) {
		return nil
	}
	return &client.MoverAbilities{Schemes: schemes, Hosts: w.cfg.Hosts, Folders: folders, FolderRSEs: w.cfg.FolderRSEs, SHA256: true}
}

// missingFolders remembers which of the mover's local storage folders are missing, so that the mover logs each one
// once.
type missingFolders struct {
	mu  sync.Mutex
	all map[string]error
}

// cloneErrors returns the cause for each missing folder, by path.
func (f *missingFolders) cloneErrors() map[string]error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.all)
}

// refreshFolders reopens the mover's local storage folders that were missing and exist again, and returns all those
// that exist. It logs each folder that has disappeared or reappeared.
func (w *worker) refreshFolders(ctx context.Context) []string {
	w.missing.mu.Lock()
	defer w.missing.mu.Unlock()
	there, missing := w.replicas.Folders(ctx)
	if ctx.Err() != nil {
		return there
	}
	for folder, err := range missing {
		// A one-shot mover (Once) returns this error when it exits, so it logs no warning.
		if w.missing.all[folder] == nil && !w.cfg.Once {
			w.cfg.Logger.Warn("folder is missing; the mover does the rest of its work, and tries it again later", "folder", folder, "error", err)
		}
	}
	for folder := range w.missing.all {
		if missing[folder] == nil {
			w.cfg.Logger.Info("folder is back", "folder", folder)
		}
	}
	w.missing.all = missing
	return there
}

// UsablePFNs returns a function that filters the PFNs of an RSE down to those that the mover may use. The
// catalogue filters the PFNs of jobs in the same way if the mover has announced its schemes, hosts and folders.
func (c *Config) UsablePFNs(ctx context.Context) (func(rse string, pfns []string) []string, error) {
	var own map[string]bool
	if c.FolderRSEs != "" {
		var err error
		if own, err = c.selectRSEs(ctx, c.FolderRSEs); err != nil {
			return nil, err
		}
	}
	signed := c.withoutUnsigned(ctx)
	return func(rse string, pfns []string) []string {
		return signed(rse, slices.DeleteFunc(slices.Clone(pfns), func(pfn string) bool {
			if scheme, _, _ := strings.Cut(pfn, "://"); strings.EqualFold(scheme, "file") {
				return c.FolderRSEs != "" && !own[rse]
			}
			return !c.mayUseServer(pfn)
		}))
	}, nil
}

// selectRSEs returns the names of the RSEs that match an expression, which may be none.
func (c *Config) selectRSEs(ctx context.Context, expression string) (map[string]bool, error) {
	rses, err := client.Collect(c.Client.ListRSEs(ctx, expression))
	if err != nil && !errors.Is(err, client.ErrNoRSE) {
		return nil, err
	}
	names := map[string]bool{}
	for i := range rses {
		names[rses[i].RSE] = true
	}
	return names, nil
}

// keepUsablePFNs removes the PFNs that the mover may not use from a list. It returns false if it has removed all.
func keepUsablePFNs(usable func(rse string, pfns []string) []string, rse string, pfns *[]string) bool {
	before := len(*pfns)
	*pfns = usable(rse, *pfns)
	return before == 0 || len(*pfns) > 0
}

// keepUsableCopy removes the PFNs that the mover may not use from a copy and its sources. It returns false if the
// copy then lacks a destination or a source, and so is for another mover.
func keepUsableCopy(usable func(rse string, pfns []string) []string, job *client.CopyJob) bool {
	var sources []client.Source
	for _, source := range job.Sources {
		if keepUsablePFNs(usable, source.RSE, &source.PFNs) {
			sources = append(sources, source)
		}
	}
	readable := len(sources) > 0 || len(job.Sources) == 0
	job.Sources = sources
	return keepUsablePFNs(usable, job.RSE, &job.PFNs) && readable
}

// mayUseServer reports whether Config.Hosts allows the server of a PFN. It must agree with the catalogue's check
// in transfer.Mover.mayUse, which expects IPv6 addresses in brackets.
func (c *Config) mayUseServer(pfn string) bool {
	return len(c.Hosts) == 0 || storage.AtHosts(pfn, c.Hosts)
}
