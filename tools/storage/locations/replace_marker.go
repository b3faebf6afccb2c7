package locations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// replicasAtOnce is the number of replicas that one request lists or declares bad.
const replicasAtOnce = 1000

// Marking holds the arguments of dapple rse mark, which writes a new marker file to declare a storage to be that
// of an RSE.
type Marking struct {
	RSE string
	// Folder is the RSE's new folder, or "" if the RSE keeps its location.
	Folder string
	// DeclareLost allows writing the marker file even if registered files are missing from the storage. Their
	// replicas are then declared bad.
	DeclareLost bool
	// Servers gives access to the storage of an RSE that has no local folder.
	Servers Servers
}

// Mark writes a new marker file to the storage, and records it in the catalogue. It changes no stored file. If
// files of the RSE are missing, Mark only records that doubt, unless DeclareLost is set.
func (m Marking) Mark(ctx context.Context, api *client.Client, say func(string)) error {
	if err := refuseAnyKey(ctx, api); err != nil {
		return err
	}

	p, err := getPlace(ctx, api, m.RSE)
	if err != nil {
		return err
	}
	storages, err := api.MarkedStorages(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(storages, func(s client.MarkedStorage) bool { return s.RSE == m.RSE && s.MayReport })
	if i < 0 {
		return newRefusal(newConflictError(), "%s cannot get a marker: that needs an administrator, "+
			"and an RSE of disks that is open for writing and has a prefix of its own", m.RSE)
	}
	if p.Folder == "" {
		s := m.Servers.openStorage(&storages[i])
		if m.Folder != "" || s == nil {
			return newRefusal(newConflictError(), "%s has no folder, so only a server that this command may use can get its marker: see %s",
				m.RSE, shell.Command("dapple rse protocols %s", m.RSE))
		}
		return m.replaceMarker(ctx, api, s, &p, say)
	}
	m.Folder = cmp.Or(m.Folder, p.RealFolder())
	if err := checkMarkable(ctx, api, &p, m.Folder); err != nil {
		return err
	}
	return useFolder(m.RSE, m.Folder, func(s *marker.Storage) error { return m.replaceMarker(ctx, api, s, &p, say) })
}

func (m Marking) replaceMarker(ctx context.Context, api *client.Client, s *marker.Storage, p *Place, say func(string)) error {
	name, folder := m.RSE, m.Folder
	missing, edited, all, err := findMissing(ctx, api, s)
	if err == nil && len(missing) > 0 && !m.DeclareLost {
		err = newRefusal(newConflictError(), "%s: if this is the right disk, add --declare-lost. Rules then copy those again that have another copy, and the others are lost", describeMissing(s, missing, all))
	}
	if err != nil {
		return cmp.Or(m.recordDoubt(ctx, api, s, p, append(missing, edited...)), err)
	}
	// Declare the missing replicas bad before writing the marker file. With the marker, the storage's replicas
	// count as good again, and a mover might purge the last real copy of a file from the trash.
	for batch := range slices.Chunk(missing, replicasAtOnce) {
		refused, err := api.DeclareBadAt(ctx, name, batch, command.ReasonMissing+", or of another size")
		if err == nil && len(refused) > 0 {
			err = fmt.Errorf("a missing replica is not declared bad; run the command again: %s", refused[0])
		}
		if err != nil {
			return err
		}
	}
	if len(edited) > 0 {
		if err := reportSuspects(ctx, api, name, edited); err != nil {
			return err
		}
		say(fmt.Sprintf("%d files have another size, and are not good copies; if they were edited, run dapple add with --accept", len(edited)))
	}
	id, err := filetree.Ask(s.Location(), func() (string, error) { return s.Replace(ctx) })
	if err == nil {
		err = api.SetRSEAttribute(ctx, name, marker.Attribute, id)
	}
	if err == nil && folder != "" {
		err = p.moveTo(ctx, api, folder)
	}
	if err == nil {
		err = api.ReportMarker(ctx, name, id, false)
	}
	if err != nil {
		return fmt.Errorf("%s is not marked; run the command again: %w", name, err)
	}
	say(fmt.Sprintf("%s is the storage of %s: %d files are there, and %d are missing and were declared bad", s.Location(), name, all-len(missing), len(missing)))
	return nil
}

// recordDoubt keeps purges from relying on the faulty files of a storage that gets no marker. If the RSE's storage is
// away, it records only that, because the files may be intact on a disk that is not mounted.
func (m Marking) recordDoubt(ctx context.Context, api *client.Client, s *marker.Storage, p *Place, faulty []client.DIDName) error {
	if m.Folder != "" && m.Folder != p.RealFolder() { // it may be a stale clone
		_ = p.CheckMounted(ctx, api)
	} else if _, err := checkStorage(ctx, api, s, true); !errors.Is(err, marker.ErrAway) {
		return reportSuspects(ctx, api, m.RSE, faulty)
	}
	return nil
}

// reportSuspects makes copies suspect. It skips known faults, because repeated reports can make a replica bad.
func reportSuspects(ctx context.Context, api *client.Client, rse string, files []client.DIDName) error {
	known := map[client.DIDName]bool{}
	for d, err := range api.ListDeclarations(ctx, client.DeclarationQuery{State: "S", RSE: rse, Open: true, Details: true}) {
		if err == nil && d.Reason != nil && command.IsFindingReason(*d.Reason) {
			known[client.DIDName{Scope: d.Scope, Name: d.Name}] = true
		}
	}
	for batch := range slices.Chunk(slices.DeleteFunc(files, func(f client.DIDName) bool { return known[f] }), replicasAtOnce) {
		if _, err := api.DeclareSuspiciousAt(ctx, rse, batch, command.ReasonReadOnce+"it is missing or has another size"); err != nil {
			return fmt.Errorf("the faulty copies at %s are not recorded; run the command again: %w", rse, err)
		}
	}
	return nil
}

// checkMarkable refuses a folder that is missing, or overlaps with the storage of another RSE.
func checkMarkable(ctx context.Context, api *client.Client, p *Place, folder string) error {
	if _, err := statFolder(folder); err != nil {
		return fmt.Errorf("the folder of %s must exist: %w", p.Name, err)
	}
	all, err := All(ctx, api)
	owners, unknown := markerOwners(ctx, api)
	if err = cmp.Or(err, unknown); err != nil {
		return err
	}
	// Read the id in the folder's marker file. Ignore errors: if the disk hangs, checkNoOverlap reports that.
	id, _ := filetree.Ask(folder, func() (string, error) { return marker.ReadFolder(folder) })
	if i := slices.IndexFunc(all, func(at Place) bool { return at.RealFolder() == folder }); i >= 0 && owners[id].RSE != "" && owners[id].RSE != all[i].Name {
		return newRefusal(newConflictError(), "%s is the folder of %s, but has the marker of %s: mount each disk at the folder of its own RSE; "+
			"if the marker was copied there, delete %s in that folder first; %s", folder, all[i].Name, owners[id].RSE, marker.Path, marker.SyncAdvice)
	}
	others := slices.DeleteFunc(all, func(other Place) bool { return other.Name == p.Name })
	maps.DeleteFunc(owners, func(_ string, s client.MarkedStorage) bool { return s.RSE == p.Name })
	for i := range others {
		if _, overlaps := others[i].compareLocation(client.Protocol{Scheme: "file", Prefix: folder}); overlaps && folder != p.RealFolder() {
			return refuseOverlap(folder, others[i].Name)
		}
	}
	return checkNoOverlap(others, owners, folder)
}

func describeMissing(s *marker.Storage, missing []client.DIDName, all int) string {
	return fmt.Sprintf("%s lacks %d of the %d files of %s, or has them with another size, such as %s",
		s.Location(), len(missing), all, s.RSE, filetree.Printable(missing[0].Scope+":"+missing[0].Name))
}

// findMissing returns the available replicas of an RSE whose file is missing or has another size, and the number
// of all available replicas. It lists the files of another size in a catalogued folder as edited instead, because only
// dapple add can tell an edit from damage there.
func findMissing(ctx context.Context, api *client.Client, s *marker.Storage) (missing, edited []client.DIDName, all int, err error) {
	attributes, err := api.RSEAttributes(ctx, s.RSE)
	if err != nil {
		return nil, nil, 0, err
	}
	err = EachReplica(ctx, api, s.RSE, replicasAtOnce, func(r dump.Replica) error {
		if r.State != "A" {
			return nil
		}
		all++
		file, err := s.Files.Find([]string{s.Root + strings.TrimLeft(r.Path, "/")})
		if err != nil {
			return err
		}
		info, err := filetree.Ask(s.Location(), func() (storage.Info, error) { return file.(storage.Stored).Stat(ctx) })
		switch differs := err == nil && uint64(info.Size) != r.Bytes; {
		case differs && attributes[InPlace] == true:
			edited = append(edited, client.DIDName{Scope: r.Scope, Name: r.Name})
		case differs || errors.Is(err, storage.ErrMissing):
			missing, err = append(missing, client.DIDName{Scope: r.Scope, Name: r.Name}), nil
		}
		return err
	})
	return missing, edited, all, err
}
