package locations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
	"github.com/dapple-catalogue/dapple/internal/files/marker"
)

// searchedEntries is the maximum number of files and folders that a search below one folder looks at.
const searchedEntries = 100_000

func readMarker(folder string) (string, error) {
	return filetree.Ask(folder, func() (string, error) { return marker.Read(folder) })
}

// CheckMarker reports whether the RSE has a marker, and returns an error if its folder lacks it. If the user has named
// the folder, the catalogue learns of a change. So another host, which never had the folder, records nothing.
func (p *Place) CheckMarker(ctx context.Context, api *client.Client) (marked bool, _ error) {
	if p.hangs != nil || p.Folder == "" {
		return false, nil
	}
	attributes, err := api.RSEAttributes(ctx, p.Name)
	if err != nil {
		return !errors.Is(err, client.ErrNotFound), fmt.Errorf("the marker of %s is unknown: %w", p.Name, err)
	}
	recorded, _ := attributes[marker.Attribute].(string)
	if recorded == "" {
		return false, nil
	}
	found, err := readMarker(p.Folder)
	if err != nil {
		return true, fmt.Errorf("the folder of %s cannot be used: %w", p.Name, err)
	}
	away := marker.Check(p.Name, p.Folder, recorded, found)
	if named, _ := Named(api); p.IsWithin(named) && (away != nil) != (attributes[marker.AwayAttribute] == true) {
		_ = api.ReportMarker(ctx, p.Name, recorded, away != nil) // only movers and administrators may
	}
	if _, err := stat(p.Folder); errors.Is(err, fs.ErrNotExist) {
		return true, missingFolder(p)
	}
	return true, away
}

// CheckNotAway returns an error if this host has the folder of an RSE without its marker, or if the RSE is recorded as
// away.
func CheckNotAway(ctx context.Context, api *client.Client, rse string) error {
	p, err := get(ctx, api, rse)
	if err != nil {
		return err
	}
	named, err := Named(api)
	if err != nil {
		return err
	}
	if _, missing := stat(p.Folder); p.Folder != "" && missing == nil || p.IsWithin(named) {
		if marked, err := p.CheckMarker(ctx, api); marked {
			return err
		}
	}
	attributes, err := api.RSEAttributes(ctx, rse)
	if attributes[marker.AwayAttribute] == true && attributes[marker.Attribute] != nil {
		return fmt.Errorf("%w: the marker of %s was missing when it was last looked for: mount its disk", marker.ErrAway, rse)
	}
	return err
}

// Away returns the cause for each RSE that is recorded as away, or whose folder the user has named and lacks its marker.
func Away(ctx context.Context, api *client.Client) (map[string]error, error) {
	owners, err := markerOwners(ctx, api)
	named, unknown := Named(api)
	if err = cmp.Or(err, unknown); err != nil {
		return nil, err
	}
	away := map[string]error{}
	for _, s := range owners {
		if !s.Away && !slices.ContainsFunc(s.PFNs, func(pfn string) bool {
			rest, local := strings.CutPrefix(pfn, "file://")
			_, folder, _ := strings.Cut(rest, "/")
			return local && InFolder(s.RSE, folder).IsWithin(named)
		}) {
			continue
		}
		if err := CheckNotAway(ctx, api, s.RSE); err != nil {
			away[s.RSE] = err
		}
	}
	return away, nil
}

func missingFolder(p *Place) error {
	return fmt.Errorf("the folder %s of %s is missing on this host: mount its disk", p.Folder, p.Name)
}

// markNew gives the folder of a new RSE a marker. A folder without one works too, so a failure is only a warning.
func markNew(ctx context.Context, api *client.Client, name, folder string, say func(string)) {
	all, err := api.MarkedStorages(ctx)
	if err != nil || !slices.ContainsFunc(all, func(s client.MarkedStorage) bool { return s.RSE == name && s.MayReport }) {
		return
	}
	id, err := filetree.Ask(folder, func() (string, error) { return marker.Ensure(folder, name) })
	if err == nil {
		err = api.ReportMarker(ctx, name, id, false)
	}
	if err != nil {
		say(fmt.Sprintf("warning: %s has no marker, so Dapple may not notice when its disk is replaced: %v", name, err))
	}
}

// markerOwners returns the RSEs that have a marker, by its id.
func markerOwners(ctx context.Context, api *client.Client) (map[string]client.MarkedStorage, error) {
	all, err := api.MarkedStorages(ctx)
	owners := map[string]client.MarkedStorage{}
	for _, s := range all {
		if s.Marker != "" {
			owners[s.Marker] = s
		}
	}
	return owners, err
}

// Recognize checks a folder that is to become a location, and that no RSE has by its path. If the folder is that of an
// RSE and has moved, Recognize returns that RSE. name is the RSE that the user means, or "" for any.
// Recognize refuses a clone, and a folder that is the storage of an RSE by another path, or lies within or around one.
func Recognize(ctx context.Context, api *client.Client, all []Place, name, folder string) (moved *Place, err error) {
	owners, err := markerOwners(ctx, api)
	if err != nil {
		return nil, err
	}
	id, _ := readMarker(folder) // a folder that cannot be read fails later, with its own error
	i := slices.IndexFunc(all, func(p Place) bool { return p.Name == owners[id].RSE && p.Folder != "" })
	if i < 0 {
		return nil, checkApart(all, owners, folder)
	}
	was := &all[i]
	switch old, err := readMarker(was.Folder); {
	case err != nil:
		return nil, fmt.Errorf("%s has the marker of %s, whose folder cannot be read: %w", folder, was.Name, err)
	case old == id:
		return nil, refuse(conflict(), "%s has the marker of the RSE %s, and so has %s, so it is the same folder or a clone: use that path; "+
			"if it is a clone on another disk, delete %s in it first", folder, was.Name, was.Folder, marker.Path)
	case name != "" && name != was.Name:
		return nil, refuse(conflict(), "%s is the folder of the RSE %s, which has moved from %s: use that name instead of %s", folder, was.Name, was.Folder, name)
	}
	return was, nil
}

// Follow records that the folder of the RSE has moved, with its marker. It refuses a folder that lacks files of the RSE,
// because that may be a stale clone of a disk that is not mounted.
func (p *Place) Follow(ctx context.Context, api *client.Client, folder string, say func(string)) error {
	missing, all, err := findMissing(ctx, api, p.Name, folder)
	if err != nil {
		return err
	}
	if len(missing) > 0 {
		return refuse(conflict(), "%s: if it is a clone, mount the disk of %s; if it is the right folder, run dapple rse mark %s %s --declare-lost",
			describeMissing(p.Name, folder, missing, all), p.Folder, p.Name, folder)
	}
	id, err := readMarker(folder)
	if err == nil {
		err = p.moveTo(ctx, api, folder)
	}
	if err != nil {
		return err
	}
	say(fmt.Sprintf("the RSE %s has moved from %s to %s", p.Name, p.Folder, folder))
	return api.ReportMarker(ctx, p.Name, id, false)
}

// moveTo changes the prefix of the RSE's folder, and names the new folder.
func (p *Place) moveTo(ctx context.Context, api *client.Client, folder string) error {
	protocol := p.Protocols[slices.IndexFunc(p.Protocols, func(one client.Protocol) bool { return one.Scheme == "file" })]
	protocol.Prefix = folder
	if err := api.UpdateProtocol(ctx, p.Name, protocol); err != nil {
		return fmt.Errorf("%s cannot follow its folder to %s: %w", p.Name, folder, err)
	}
	return Name(api, folder)
}

// checkApart refuses a folder that a mount or a move has put within or around the storage of an RSE. An RSE whose
// registered folder is at that place is left to the caller, which compares the paths.
func checkApart(all []Place, owners map[string]client.MarkedStorage, folder string) error {
	ownerOf := func(at string) string {
		id, _ := marker.Read(at)
		if slices.ContainsFunc(all, func(p Place) bool { return p.Name == owners[id].RSE && p.RealFolder() == filepath.ToSlash(at) }) {
			return ""
		}
		return owners[id].RSE
	}
	other, err := filetree.Ask(folder, func() (other string, _ error) {
		for at := folder; other == "" && at != filepath.Dir(at); at = filepath.Dir(at) {
			other = ownerOf(at)
		}
		return cmp.Or(other, searchFolders(folder, func(at string, _ fs.DirEntry) string { return ownerOf(at) })), nil
	})
	own, missing := stat(folder)
	for i := 0; i < len(all) && other == "" && missing == nil; i++ {
		if p := &all[i]; p.Folder != "" && p.hangs == nil && !Within(folder, p.RealFolder()) && !Within(p.RealFolder(), folder) {
			other, _ = filetree.Ask(p.Folder, func() (string, error) { return p.nameIfAbove(own), nil })
		}
	}
	if other == "" {
		if errors.Is(err, filetree.ErrNoAnswer) { // a large tree may take as long as a disk that hangs
			return nil
		}
		return err
	}
	return refuseOverlap(folder, other)
}

// nameIfAbove returns the name of the RSE if a folder is its own, or one of its subfolders.
func (p *Place) nameIfAbove(folder fs.FileInfo) string {
	return searchFolders(p.RealFolder(), func(_ string, entry fs.DirEntry) string {
		if info, err := entry.Info(); err == nil && os.SameFile(info, folder) {
			return p.Name
		}
		return ""
	})
}

// searchFolders returns the first result of match for a folder and its subfolders that is not "".
func searchFolders(root string, match func(folder string, entry fs.DirEntry) string) (found string) {
	left := searchedEntries
	_ = filepath.WalkDir(root, func(at string, entry fs.DirEntry, err error) error { // it skips what it cannot read
		if left--; err == nil && entry.IsDir() {
			found = match(at, entry)
		}
		if found != "" || left == 0 {
			return fs.SkipAll
		}
		return nil
	})
	return found
}
