package locations

import (
	"context"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// Recognize checks a folder that is to become an RSE's location, and whose path no RSE has. If its marker file,
// which identifies an RSE's storage, shows that an RSE's folder has moved here, Recognize returns that RSE. name is
// the RSE that the user means, or "" for any. Recognize refuses a copy of an RSE's folder whose original still has
// the same marker. It also refuses a folder that is the storage of an RSE under another path, lies within one, or
// contains one.
func Recognize(ctx context.Context, api *client.Client, all []Place, name, folder string) (moved *Place, err error) {
	owners, err := markerOwners(ctx, api)
	if err != nil {
		return nil, err
	}
	id, _ := readMarker(folder) // ignore the error: an unreadable folder is reported later, when it is used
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
		missing, edited, all, err := findMissing(ctx, api, s)
		missing = append(missing, edited...)
		if err != nil || len(missing) == 0 {
			return err
		}
		return newRefusal(newConflictError(), "%s: if it is a clone, mount the disk of %s; if it is the right folder, run %s",
			describeMissing(s, missing, all), p.Folder, shell.Command("dapple rse mark %s %s --declare-lost", p.Name, folder))
	})
	if err != nil {
		_ = p.CheckMounted(ctx, api) // records that the storage is away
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

// moveTo changes the prefix of the RSE's file protocol to folder, and adds folder to the saved list of local
// folders below which the user's commands may write.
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
