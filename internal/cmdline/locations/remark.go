package locations

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
	"github.com/dapple-catalogue/dapple/internal/files/marker"
)

// replicasAtOnce is the number of replicas that one request lists or declares bad.
const replicasAtOnce = 1000

// Mark declares a folder to be the storage of an RSE. If folder is "", the RSE keeps its path. The files that are
// there stay. If some are missing, Mark changes nothing unless giveUp is set, and then declares their replicas bad.
func Mark(ctx context.Context, api *client.Client, name, folder string, giveUp bool, say func(string)) error {
	p, folder, err := checkMarkable(ctx, api, name, folder)
	if err != nil {
		return err
	}
	missing, all, err := findMissing(ctx, api, name, folder)
	if err != nil {
		return err
	}
	if len(missing) > 0 && !giveUp {
		return refuse(conflict(), "%s: if this is the right disk, add --declare-lost, and rules copy them again",
			describeMissing(name, folder, missing, all))
	}
	// The replicas come first, so that no purge relies on them when the storage is back.
	for batch := range slices.Chunk(missing, replicasAtOnce) {
		refused, err := api.DeclareBadAt(ctx, name, batch, command.ReasonMissing+", or of another size")
		if err == nil && len(refused) > 0 {
			err = fmt.Errorf("a missing replica is not declared bad; run the command again: %s", refused[0])
		}
		if err != nil {
			return err
		}
	}
	id, err := filetree.Ask(folder, func() (string, error) { return marker.Replace(folder, name) })
	if err == nil {
		err = api.SetRSEAttribute(ctx, name, marker.Attribute, id)
	}
	if err == nil && folder != p.RealFolder() {
		err = p.moveTo(ctx, api, folder)
	}
	if err == nil {
		err = errors.Join(api.ReportMarker(ctx, name, id, false), Name(api, folder))
	}
	if err != nil {
		return fmt.Errorf("%s is not marked; run the command again: %w", name, err)
	}
	say(fmt.Sprintf("%s is the storage of %s: %d files are there, and %d are missing and were declared bad", folder, name, all-len(missing), len(missing)))
	return nil
}

// checkMarkable returns the RSE with its future folder, or why the account cannot mark that.
func checkMarkable(ctx context.Context, api *client.Client, name, folder string) (*Place, string, error) {
	p, err := get(ctx, api, name)
	if err != nil {
		return nil, "", err
	}
	storages, err := api.MarkedStorages(ctx)
	if err != nil {
		return nil, "", err
	}
	if p.Folder == "" || !slices.ContainsFunc(storages, func(s client.MarkedStorage) bool { return s.RSE == name && s.MayReport }) {
		return nil, "", refuse(conflict(), "%s cannot get a marker: that needs an administrator, a cluster at feature level 11, "+
			"and an RSE that is open for writing and has a folder of its own", name)
	}
	if folder == "" {
		folder = p.RealFolder()
	}
	if _, err := stat(folder); err != nil {
		return nil, "", fmt.Errorf("the folder of %s must exist: %w", name, err)
	}
	all, err := All(ctx, api)
	if err != nil {
		return nil, "", err
	}
	others, owners := slices.DeleteFunc(all, func(other Place) bool { return other.Name == name }), map[string]client.MarkedStorage{}
	for _, s := range storages {
		if s.RSE != name && s.Marker != "" {
			owners[s.Marker] = s
		}
	}
	for i := range others {
		if _, overlaps := others[i].compare(client.Protocol{Scheme: "file", Prefix: folder}); overlaps && folder != p.RealFolder() {
			return nil, "", refuseOverlap(folder, others[i].Name)
		}
	}
	return &p, folder, checkApart(others, owners, folder)
}

func describeMissing(name, folder string, missing []client.DIDName, all int) string {
	return fmt.Sprintf("%s lacks %d of the %d files of %s, or has them with another size, such as %s",
		folder, len(missing), all, name, filetree.Printable(missing[0].Scope+":"+missing[0].Name))
}

// findMissing returns the available replicas of an RSE that have no file of their size in a folder, and the number of all.
func findMissing(ctx context.Context, api *client.Client, name, folder string) (missing []client.DIDName, all int, err error) {
	for after := ""; ; {
		page, err := api.Reading(client.Reads{Level: client.Linearizable}).DumpReplicaPage(ctx, name, after, replicasAtOnce)
		if err != nil {
			return nil, 0, err
		}
		err = dump.EachLine("replicas at "+name, page, func(_ int, line []byte) error {
			r, err := dump.ParseReplica(string(line))
			if err != nil || r.State != "A" {
				return err
			}
			all++
			file := filepath.Join(folder, r.Path)
			info, err := filetree.Ask(file, func() (fs.FileInfo, error) { return os.Stat(file) })
			if errors.Is(err, fs.ErrNotExist) || err == nil && (info.IsDir() || uint64(info.Size()) != r.Bytes) {
				missing, err = append(missing, client.DIDName{Scope: r.Scope, Name: r.Name}), nil
			}
			return err
		})
		if err = errors.Join(err, page.Close()); err != nil || page.Next == "" {
			return missing, all, err
		}
		after = page.Next
	}
}
