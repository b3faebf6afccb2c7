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
	"github.com/dapple-catalogue/dapple/storage"
)

// searchedEntries is the maximum number of files and folders that a search below one folder looks at.
const searchedEntries = 100_000

func readMarker(folder string) (string, error) {
	return filetree.Ask(folder, func() (string, error) { return marker.ReadFolder(folder) })
}

// useFolder calls a function with the storage of an RSE in a local folder, which may be missing.
func useFolder(rse, folder string, use func(*marker.Storage) error) error {
	files, err := storage.OpenReplicas([]string{folder}, storage.WebAccess{})
	if err != nil {
		return err
	}
	defer files.Close()
	return use(&marker.Storage{RSE: rse, Root: "file://localhost" + strings.TrimSuffix(folder, "/") + "/", Files: files})
}

// CheckMounted returns an error if the folder is missing on this host, or is not the RSE's storage:
// see marker.Storage.Check. It records a change in the catalogue only if the user has named the
// folder, so that a host that never had the folder records nothing.
func (p *Place) CheckMounted(ctx context.Context, api *client.Client) error {
	unusable := p.diskTimeout
	if unusable == nil {
		_, unusable = filetree.Ask(p.Folder, func() (any, error) {
			folder, err := os.Open(p.Folder)
			if err != nil {
				return nil, err
			}
			return nil, folder.Close()
		})
	}
	if unusable != nil && !errors.Is(unusable, fs.ErrNotExist) {
		return fmt.Errorf("the folder of %s cannot be used: %w", p.Name, unusable)
	}
	named, _ := Named(api)
	err := useFolder(p.Name, p.Folder, func(s *marker.Storage) error { return checkStorage(ctx, api, s, p.IsWithin(named)) })
	if unusable != nil {
		return fmt.Errorf("the folder %s of %s is missing on this host: mount its disk", p.Folder, p.Name)
	}
	return err
}

// CheckServer is CheckMounted for the storage of an RSE on a server. root is the PFN of the RSE's prefix. If the RSE has
// neither a marker nor files yet, CheckServer also refuses a storage that has the marker of another RSE.
func CheckServer(ctx context.Context, api *client.Client, rse, root string, files *storage.Replicas) error {
	s := &marker.Storage{RSE: rse, Root: strings.TrimSuffix(root, "/") + "/", Files: files}
	if err := checkStorage(ctx, api, s, true); err != nil || s.ID != "" {
		return err
	}
	owners, _ := markerOwners(ctx, api) // the caller's next request shows what is wrong with the nodes
	if has, err := (&Place{Name: rse}).HasFiles(ctx, api); err != nil || has || len(owners) == 0 {
		return err
	}
	if id, _ := filetree.Ask(s.Root, func() (string, error) { return s.Read(ctx) }); owners[id].RSE != "" && owners[id].RSE != rse {
		return refuseOverlap(s.Root, owners[id].RSE)
	}
	return nil
}

// checkStorage checks a storage against the marker that the catalogue has for its RSE. If record is
// set, it tells the catalogue when the storage has gone away or come back.
func checkStorage(ctx context.Context, api *client.Client, s *marker.Storage, record bool) error {
	attributes, err := api.RSEAttributes(ctx, s.RSE)
	if err != nil {
		return fmt.Errorf("the marker of %s is unknown: %w", s.RSE, err)
	}
	s.ID, _ = attributes[marker.Attribute].(string)
	s.HasFiles = func() bool { return hasAvailableFiles(ctx, api, s.RSE) }
	seen, err := filetree.Ask(s.Location(), func() (bool, error) { return s.Check(ctx, "") })
	if away := errors.Is(err, marker.ErrAway); record && (seen || away) && away != (attributes[marker.AwayAttribute] == true) {
		_ = api.ReportMarker(ctx, s.RSE, s.ID, away) // only movers and administrators may
	}
	return err
}

// hasAvailableFiles reports whether the RSE has available replicas. It returns false if a request
// fails; the caller's next request then shows the error.
func hasAvailableFiles(ctx context.Context, api *client.Client, rse string) bool {
	if has, _ := (&Place{Name: rse}).HasFiles(ctx, api); has { // the next request costs more
		for sum, err := range api.Verification(ctx, client.VerificationQuery{RSE: rse}) {
			return err == nil && sum.Files > 0
		}
	}
	return false
}

// CheckNotAway returns an error if the storage of an RSE lacks the RSE's marker file, as an unmounted disk does.
// If this host can reach neither the RSE's folder nor its server, CheckNotAway relies on the state that the
// catalogue has recorded.
func CheckNotAway(ctx context.Context, api *client.Client, rse string, servers Servers) error {
	owners, err := markerOwners(ctx, api)
	for _, s := range owners {
		if s.RSE != rse {
			continue
		}
		if server := servers.openStorage(&s); server != nil {
			if err := checkStorage(ctx, api, server, true); err == nil || errors.Is(err, marker.ErrAway) {
				return err
			}
		}
		return checkPresent(ctx, api, &s)
	}
	return err
}

// checkPresent returns an error if the folder of an RSE lacks the RSE's marker file. If the folder does not exist
// and the user has not named it, checkPresent relies on the state that the catalogue has recorded.
func checkPresent(ctx context.Context, api *client.Client, s *client.MarkedStorage) error {
	named, err := Named(api)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(s.PFNs, func(root string) bool { return marker.LocalPath(root) != "" }); i >= 0 {
		p := InFolder(s.RSE, marker.LocalPath(s.PFNs[i]))
		if _, missing := statFolder(p.Folder); p.IsWithin(named) || missing == nil {
			return p.CheckMounted(ctx, api)
		}
	}
	if s.Away {
		return fmt.Errorf("%w: the marker of %s was missing when it was last looked for: mount its disk", marker.ErrAway, s.RSE)
	}
	return nil
}

// Servers configures how a command reaches storage servers.
type Servers struct {
	Web storage.WebAccess
	// Hosts are the servers that the command may use; all if it is empty.
	Hosts []string
}

// openStorage returns the storage of an RSE on the first server that the command may use, or nil.
func (v Servers) openStorage(s *client.MarkedStorage) *marker.Storage {
	files, _ := storage.OpenReplicas(nil, v.Web) // only folders can fail
	for _, root := range s.PFNs {
		if _, err := files.Find([]string{root + marker.Path}); err == nil && (len(v.Hosts) == 0 || storage.AtHosts(root, v.Hosts)) {
			return &marker.Storage{RSE: s.RSE, Root: root, Files: files}
		}
	}
	return nil
}

// markNew gives the folder of a new RSE a marker. A folder without one works too, so a failure is only a warning.
func markNew(ctx context.Context, api *client.Client, name, folder string, say func(string)) {
	all, err := api.MarkedStorages(ctx)
	if err != nil || !slices.ContainsFunc(all, func(s client.MarkedStorage) bool { return s.RSE == name && s.MayReport }) {
		return
	}
	err = useFolder(name, folder, func(s *marker.Storage) error {
		id, err := filetree.Ask(folder, func() (string, error) { return s.Ensure(ctx, marker.RandomID()) })
		if err != nil {
			return err
		}
		return api.ReportMarker(ctx, name, id, false)
	})
	if err != nil {
		say(fmt.Sprintf("warning: %s has no marker, so Dapple may not notice when its disk is replaced: %v", name, err))
	}
}

// markerOwners returns the RSEs that have a marker, keyed by the marker's id.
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

// Recognize checks a folder that is to become an RSE's location, and whose path no RSE has. If its
// marker shows that an RSE's folder has moved here, Recognize returns that RSE. name is the RSE
// that the user means, or "" for any. Recognize refuses a clone, and a folder that is the storage
// of an RSE under another path, lies within one, or contains one.
func Recognize(ctx context.Context, api *client.Client, all []Place, name, folder string) (moved *Place, err error) {
	owners, err := markerOwners(ctx, api)
	if err != nil {
		return nil, err
	}
	id, _ := readMarker(folder) // a folder that cannot be read fails later, with its own error
	i := slices.IndexFunc(all, func(p Place) bool { return p.Name == owners[id].RSE && p.Folder != "" })
	if i < 0 {
		return nil, checkNoOverlap(all, owners, folder)
	}
	was := &all[i]
	switch old, err := readMarker(was.Folder); {
	case err != nil:
		return nil, fmt.Errorf("%s has the marker of %s, whose folder cannot be read: %w", folder, was.Name, err)
	case old == id:
		return nil, newRefusal(newConflictError(), "%s has the marker of the RSE %s, and so has %s, so it is the same folder or a clone: use that path; "+
			"if it is a clone on another disk, delete %s in it first", folder, was.Name, was.Folder, marker.Path)
	case name != "" && name != was.Name:
		return nil, newRefusal(newConflictError(), "%s is the folder of the RSE %s, which has moved from %s: use that name instead of %s", folder, was.Name, was.Folder, name)
	}
	return was, nil
}

// Follow updates the RSE's path after its folder has moved, together with the marker file, to folder. It refuses a
// folder that lacks files of the RSE, because that may be a stale clone of a disk that is not mounted.
func (p *Place) Follow(ctx context.Context, api *client.Client, folder string, say func(string)) error {
	err := useFolder(p.Name, folder, func(s *marker.Storage) error {
		missing, all, err := findMissing(ctx, api, s)
		if err != nil || len(missing) == 0 {
			return err
		}
		return newRefusal(newConflictError(), "%s: if it is a clone, mount the disk of %s; if it is the right folder, run dapple rse mark %s %s --declare-lost",
			describeMissing(s, missing, all), p.Folder, p.Name, folder)
	})
	if err != nil {
		return err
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

// moveTo changes the prefix of the RSE's file protocol to folder, and adds folder to the user's
// named folders.
func (p *Place) moveTo(ctx context.Context, api *client.Client, folder string) error {
	if folder == p.RealFolder() {
		return Name(api, folder)
	}
	protocol := p.Protocols[slices.IndexFunc(p.Protocols, func(one client.Protocol) bool { return one.Scheme == "file" })]
	protocol.Prefix = folder
	if err := api.UpdateProtocol(ctx, p.Name, protocol); err != nil {
		return fmt.Errorf("%s cannot follow its folder to %s: %w", p.Name, folder, err)
	}
	return Name(api, folder)
}

// checkNoOverlap refuses a folder that, through a mount or a move, lies within the storage of an RSE or
// contains it. It skips an RSE that is at its registered path, because the caller compares those
// paths.
func checkNoOverlap(all []Place, owners map[string]client.MarkedStorage, folder string) error {
	ownerOf := func(at string) string {
		id, _ := marker.ReadFolder(at)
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
	own, missing := statFolder(folder)
	for i := 0; i < len(all) && other == "" && missing == nil; i++ {
		if p := &all[i]; p.Folder != "" && p.diskTimeout == nil && !Within(folder, p.RealFolder()) && !Within(p.RealFolder(), folder) {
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

// nameIfAbove returns the name of the RSE if folder is the RSE's folder or one of its subfolders,
// and otherwise "".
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
