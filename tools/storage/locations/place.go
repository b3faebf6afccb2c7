package locations

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// Place is an RSE with its protocols.
type Place struct {
	client.RSEDetails
	Name string
	// Folder is the RSE's local directory: the path prefix of its first file:// protocol, or "" if it has none.
	Folder string
	real   string
	// diskTimeout holds the timeout error if the folder's disk did not respond while the path was resolved, and is nil
	// otherwise.
	diskTimeout error
}

// concurrentLookups is the number of RSEs that are requested at a time.
const concurrentLookups = 8

// All returns all RSEs, in the order of their names.
func All(ctx context.Context, api *client.Client) ([]Place, error) {
	var names []string
	for rse, err := range api.ListRSEs(ctx, "") {
		if err != nil {
			return nil, err
		}
		names = append(names, rse.RSE)
	}
	slices.Sort(names)
	return Lookup(ctx, api, names)
}

// Lookup returns the RSEs with the given names, in the same order.
func Lookup(ctx context.Context, api *client.Client, names []string) ([]Place, error) {
	all := make([]Place, len(names))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentLookups)
	for i := range all {
		group.Go(func() (err error) {
			all[i], err = getPlace(ctx, api, names[i])
			if errors.Is(err, client.ErrNotFound) { // the RSE has just been deleted, so its Place has only the name
				return nil
			}
			return err
		})
	}
	return all, group.Wait()
}

func getPlace(ctx context.Context, api *client.Client, name string) (p Place, err error) {
	p.Name = name
	p.RSEDetails, err = api.GetRSE(ctx, name)
	if i := slices.IndexFunc(p.Protocols, func(one client.Protocol) bool { return one.Scheme == "file" }); i >= 0 {
		p.setFolder(p.Protocols[i].Prefix)
	}
	return p, err
}

// InFolder returns a Place that has only the name of an RSE and its folder.
func InFolder(rse, folder string) *Place {
	p := &Place{Name: rse}
	p.setFolder(folder)
	return p
}

func (p *Place) setFolder(prefix string) {
	p.Folder = path.Clean("/" + prefix)
	resolved, err := Canonical(p.Folder)
	if p.real = filepath.ToSlash(resolved); err != nil {
		p.real = p.Folder
	}
	if errors.Is(err, filetree.ErrNoAnswer) {
		p.diskTimeout = err
	}
}

// RealFolder returns Folder with its symbolic links resolved, as far as the path exists on this
// host.
func (p *Place) RealFolder() string { return p.real }

// HasFiles reports whether the catalogue has replicas at the RSE, in any state.
func (p *Place) HasFiles(ctx context.Context, api *client.Client) (has bool, err error) {
	for usage, err := range api.RSEUsage(ctx, p.Name) {
		if errors.Is(err, client.ErrDenied) { // a confined account gets no totals
			all, err := api.MarkedStorages(ctx)
			isEmpty := slices.ContainsFunc(all, func(s client.MarkedStorage) bool { return s.RSE == p.Name && !s.HasFiles })
			return !isEmpty, err
		}
		if err != nil {
			return false, err
		}
		has = has || usage.Source == "rucio" && usage.Files != nil && *usage.Files > 0
	}
	return has, nil
}

// IsWithin reports whether the RSE's folder, with its symbolic links resolved, is within one of the given folders.
// Their paths must be absolute and have no symbolic links.
func (p *Place) IsWithin(folders []string) bool {
	if p.Folder == "" || len(folders) == 0 {
		return false
	}
	resolved := p.RealFolder()
	return slices.ContainsFunc(folders, func(folder string) bool { return Within(resolved, folder) })
}
