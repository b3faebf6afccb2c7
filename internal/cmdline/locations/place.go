package locations

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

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
func All(ctx context.Context, api *client.Client) (all []Place, err error) {
	for rse, err := range api.ListRSEs(ctx, "") {
		if err != nil {
			return nil, err
		}
		all = append(all, Place{Name: rse.RSE})
	}
	slices.SortFunc(all, func(a, b Place) int { return strings.Compare(a.Name, b.Name) })
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(lookups)
	for i := range all {
		group.Go(func() (err error) {
			all[i], err = get(ctx, api, all[i].Name)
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

// CheckMounted returns an error if the folder is missing on this host, or is not the RSE's storage. Files that are
// written there would land on another disk.
func (p *Place) CheckMounted(ctx context.Context, api *client.Client) error {
	marked, err := p.CheckMarker(ctx, api)
	if marked {
		return err
	}
	return p.guessMounted(ctx, api)
}

// guessMounted takes a folder without a marker for unmounted if it is empty although it should have files.
func (p *Place) guessMounted(ctx context.Context, api *client.Client) error {
	err := p.hangs
	if err == nil {
		_, err = filetree.Ask(p.Folder, func() ([]string, error) {
			folder, err := os.Open(p.Folder)
			if err != nil {
				return nil, err
			}
			defer folder.Close()
			return folder.Readdirnames(1)
		})
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, os.ErrNotExist):
		return missingFolder(p)
	case !errors.Is(err, io.EOF):
		return fmt.Errorf("the folder of %s cannot be used: %w", p.Name, err)
	}
	if has, err := p.HasFiles(ctx, api); err != nil || !has { // the next request costs more
		return nil //nolint:nilerr // the caller's next request shows what is wrong with the nodes
	}
	for sum, err := range api.Verification(ctx, client.VerificationQuery{RSE: p.Name}) {
		if err == nil && sum.Files > 0 { // earlier versions do not tell
			return fmt.Errorf("the folder %s of %s is empty, although the catalogue has files there: mount its disk", p.Folder, p.Name)
		}
	}
	return nil
}

// IsWithin reports whether the place has a folder that really is within one of some canonical folders.
func (p *Place) IsWithin(folders []string) bool {
	if p.Folder == "" || len(folders) == 0 {
		return false
	}
	resolved := p.RealFolder()
	return slices.ContainsFunc(folders, func(folder string) bool { return Within(resolved, folder) })
}
