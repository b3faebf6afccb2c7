package locations

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
)

// Place is an RSE with its protocols.
type Place struct {
	client.RSEDetails
	Name string
	// Folder is the prefix of its first file protocol, or "" if it has none.
	Folder string
	real   string
	// hangs is set if the disk of the folder has not answered.
	hangs error
}

// lookups is the number of RSEs that are requested at a time.
const lookups = 8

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

// Lookup returns the RSEs with some names, in the same order.
func Lookup(ctx context.Context, api *client.Client, names []string) ([]Place, error) {
	all := make([]Place, len(names))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(lookups)
	for i := range all {
		group.Go(func() (err error) {
			all[i], err = get(ctx, api, names[i])
			if errors.Is(err, client.ErrNotFound) { // it has just been deleted
				return nil
			}
			return err
		})
	}
	return all, group.Wait()
}

func get(ctx context.Context, api *client.Client, name string) (p Place, err error) {
	p.Name = name
	p.RSEDetails, err = api.GetRSE(ctx, name)
	if i := slices.IndexFunc(p.Protocols, func(one client.Protocol) bool { return one.Scheme == "file" }); i >= 0 {
		p.setFolder(p.Protocols[i].Prefix)
	}
	return p, err
}

// InFolder returns the place of an RSE in one folder, without its other details.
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
		p.hangs = err
	}
}

// RealFolder is Folder without symbolic links, as far as this host has it.
func (p *Place) RealFolder() string { return p.real }

// HasFiles reports whether the catalogue has replicas there, in any state.
func (p *Place) HasFiles(ctx context.Context, api *client.Client) (has bool, err error) {
	for usage, err := range api.RSEUsage(ctx, p.Name) {
		if err != nil {
			return false, err
		}
		has = has || usage.Source == "rucio" && usage.Files != nil && *usage.Files > 0
	}
	return has, nil
}

// IsWithin reports whether the place has a folder that really is within one of some canonical folders.
func (p *Place) IsWithin(folders []string) bool {
	if p.Folder == "" || len(folders) == 0 {
		return false
	}
	resolved := p.RealFolder()
	return slices.ContainsFunc(folders, func(folder string) bool { return Within(resolved, folder) })
}
