package locations

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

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

// CheckMounted returns an error if the RSE's folder is missing on this host, or lacks the marker file that
// identifies the RSE's storage (marker.Storage.Check). If the marker has disappeared or reappeared, it records that
// in the catalogue, but only if the user has given the folder to a command, so that a host that never had the
// folder records nothing. given are further folders that the user has given to the running command.
func (p *Place) CheckMounted(ctx context.Context, api *client.Client, given ...string) error {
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
	var err error
	if unusable == nil || marker.IsDiskFault(unusable) {
		named, _ := Named(api)
		err = useFolder(p.Name, p.Folder, func(s *marker.Storage) error {
			_, away := checkStorage(ctx, api, s, p.IsWithin(append(named, given...)))
			return away
		})
	}
	switch {
	case errors.Is(unusable, fs.ErrNotExist):
		return fmt.Errorf("the folder %s of %s is missing on this host: mount its disk", p.Folder, p.Name)
	case unusable != nil:
		return fmt.Errorf("the folder of %s cannot be used: %w", p.Name, unusable)
	}
	return err
}

// CheckServer returns an error if an RSE's storage on a server lacks the marker file that identifies it, as
// CheckMounted does for a local folder. root is the PFN of the RSE's prefix. If the RSE has neither a marker nor
// files yet, CheckServer also refuses a storage that has the marker of another RSE.
func CheckServer(ctx context.Context, api *client.Client, rse, root string, files *storage.Replicas) error {
	s := &marker.Storage{RSE: rse, Root: strings.TrimSuffix(root, "/") + "/", Files: files}
	if _, err := checkStorage(ctx, api, s, true); err != nil || s.ID != "" {
		return err
	}
	owners, err := markerOwners(ctx, api)
	if err != nil {
		return err
	}
	if has, err := (&Place{Name: rse}).HasFiles(ctx, api); err != nil || has || len(owners) == 0 {
		return err
	}
	if id, _ := filetree.Ask(s.Root, func() (string, error) { return s.Read(ctx) }); owners[id].RSE != "" && owners[id].RSE != rse {
		return refuseOverlap(s.Root, owners[id].RSE)
	}
	return nil
}

// checkStorage checks that a storage has the marker file that identifies it, with the id that the catalogue has for
// its RSE. If record is set, and the marker has disappeared or reappeared, it records that in the catalogue.
// It also reports whether it has seen the marker.
func checkStorage(ctx context.Context, api *client.Client, s *marker.Storage, record bool) (bool, error) {
	attributes, err := api.RSEAttributes(ctx, s.RSE)
	if err != nil {
		return false, fmt.Errorf("the marker of %s is unknown: %w", s.RSE, err)
	}
	s.ID, _ = attributes[marker.Attribute].(string)
	s.HasFiles = func() bool { return hasAvailableFiles(ctx, api, s.RSE) }
	seen, err := filetree.Ask(s.Location(), func() (bool, error) { return s.Check(ctx, "") })
	if away := errors.Is(err, marker.ErrAway); record && (seen || away) && away != (attributes[marker.AwayAttribute] == true) {
		_ = api.ReportMarker(ctx, s.RSE, s.ID, away) // best effort: only movers and administrators may report
	}
	return seen, err
}

// hasAvailableFiles reports whether the RSE has available replicas. It returns true if a request fails, so that an
// empty folder counts as an unmounted disk.
func hasAvailableFiles(ctx context.Context, api *client.Client, rse string) bool {
	// Check cheaply for any replica first, because counting the available ones is expensive.
	has, err := (&Place{Name: rse}).HasFiles(ctx, api)
	if err != nil {
		return true
	}
	if !has {
		return false
	}
	for sum, err := range api.Verification(ctx, client.VerificationQuery{RSE: rse}) {
		if err != nil {
			return true
		}
		return sum.Files > 0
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
			if _, err := checkStorage(ctx, api, server, true); err == nil || errors.Is(err, marker.ErrAway) {
				return err
			}
		}
		return checkPresent(ctx, api, &s)
	}
	return err
}

// LookForMarker reports whether this host sees the marker of a storage. It returns an error if the storage is away,
// or is an empty folder. It returns neither if the RSE has no marker, or if the user lacks its folder, host or login.
func LookForMarker(ctx context.Context, api *client.Client, s *client.MarkedStorage, servers Servers) (seen bool, _ error) {
	p, err := findLocalFolder(api, s)
	if p != nil {
		err = p.CheckMounted(ctx, api)
	}
	if (p != nil || err != nil) && !errors.Is(err, fs.ErrPermission) {
		return err == nil && s.Marker != "", err
	}
	server := servers.openStorage(s)
	if server == nil || s.Marker == "" {
		return false, nil
	}
	if seen, err = checkStorage(ctx, api, server, true); errors.Is(err, marker.ErrAway) || errors.Is(err, filetree.ErrNoAnswer) {
		return false, err
	}
	return seen, nil
}

// findLocalFolder returns the folder of a storage, or nil if this host lacks it and the user has not named it.
func findLocalFolder(api *client.Client, s *client.MarkedStorage) (*Place, error) {
	named, err := Named(api)
	i := slices.IndexFunc(s.PFNs, func(root string) bool { return marker.LocalPath(root) != "" })
	if err != nil || i < 0 {
		return nil, err
	}
	p := InFolder(s.RSE, marker.LocalPath(s.PFNs[i]))
	if _, err := statFolder(p.Folder); !p.IsWithin(named) && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)) {
		return nil, nil
	}
	return p, nil
}

// checkPresent returns an error if the folder of an RSE lacks the RSE's marker file. If the folder does not exist
// and the user has not named it, checkPresent relies on the state that the catalogue has recorded.
func checkPresent(ctx context.Context, api *client.Client, s *client.MarkedStorage) error {
	p, err := findLocalFolder(api, s)
	if err != nil {
		return err
	}
	if p != nil {
		return p.CheckMounted(ctx, api)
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
	files, _ := storage.OpenReplicas(nil, v.Web) // OpenReplicas can fail only on local folders, and gets none
	for _, root := range s.PFNs {
		if _, err := files.Find([]string{root + marker.Path}); err == nil && (len(v.Hosts) == 0 || storage.AtHosts(root, v.Hosts)) {
			return &marker.Storage{RSE: s.RSE, Root: root, Files: files}
		}
	}
	return nil
}

// markNew gives the folder of a new RSE a marker file, by which an unmounted disk is detected later. A folder
// without one works too, so a failure is only a warning.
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

// markerOwners returns the RSEs that have a marker file to identify their storage, keyed by the id in that file.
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
