package removal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// restoreOriginals writes the content of restored files over their originals, and registers these again. An
// original is a user's own file, in a folder that was registered as an RSE without copying its files. An original
// may be the only copy of an edit, so it first moves to the trash folder. It gets no trash entry, because the
// catalogue makes entries only for the jobs of movers.
func (p *Plan) restoreOriginals(ctx context.Context) (failures error) {
	aside := storage.TrashFolder + "/replaced-" + time.Now().UTC().Format("20060102T150405.000Z")
	before := map[client.DIDName]map[string][]string{}
	for _, f := range p.Files {
		before[NameOf(&f)] = f.RSEs
	}
	for rse, names := range p.originals {
		if p.places[rse].Folder == "" {
			continue
		}
		now, err := p.Locate(ctx, names)
		if err != nil {
			return err
		}
		folder := path.Clean(p.places[rse].Folder)
		stored, err := storage.OpenReplicas(append(now.Folders, folder), p.Web)
		if err != nil {
			return err
		}
		for _, f := range now.Files {
			for _, pfn := range before[NameOf(&f)][rse] {
				// Replace the local file only if it is no longer registered at this RSE. If it still is,
				// restoring the file's earlier content has failed.
				if strings.HasPrefix(pfn, "file://") && f.States[rse] == "" && ctx.Err() == nil {
					if err := p.writeOriginal(ctx, stored, &f, rse, pfn, insertSubfolder(pfn, folder, aside)); err != nil {
						failures = errors.Join(failures, fmt.Errorf("%s:%s is restored, but not at %s: %w", f.Scope, f.Name, rse, err))
					}
				}
			}
		}
		stored.Close()
		if _, err := os.Stat(folder + "/" + aside); err == nil {
			fmt.Fprintf(p.Err, "the replaced files of %s stay in %s/%s until you delete them\n", rse, folder, aside)
		}
	}
	return failures
}

// WarnOfLastCopies prints a line for each file of which no original outlives Delete.
func (p *Plan) WarnOfLastCopies(ctx context.Context) {
	named, _ := p.namedFolders() // Locate has reported an error
	fates := map[string]string{}
	for i := range p.Files {
		f := &p.Files[i]
		if p.hasOriginal(f, named) {
			continue
		}

		rses := availableAt(f)
		key := strings.Join(rses, " ")
		if fates[key] == "" {
			fates[key] = p.fateOfDeleted(ctx, "its", rses)
		}
		fmt.Fprintf(p.Err, "no original of %s remains, %s\n", shell.Quote(f.Scope+":"+f.Name), fates[key])
	}
}

// warnOfRollBack prints a line for each file whose present content will exist only in the trash, because no
// original moves aside with it.
func (p *Plan) warnOfRollBack() {
	named, _ := p.namedFolders() // Locate has reported an error
	for i := range p.Files {
		f := &p.Files[i]
		if len(f.States) == 0 || p.hasOriginal(f, named) {
			continue
		}
		until := "and only until it expires on " + p.TrashExpiry(slices.Collect(maps.Keys(f.States)))
		if p.keepsLastCopyOf(f) {
			until = "until you run dapple trash empty"
		}
		fmt.Fprintf(p.Err, "warning: no original has the present content of %s, so only the trash will have it, %s\n",
			shell.Quote(f.Scope+":"+f.Name), until)
	}
}

// hasOriginal reports whether a catalogued folder has a file, and the catalogue does not know it to be faulty. It takes
// the catalogue's word alone only for a folder that the user has not named.
func (p *Plan) hasOriginal(f *client.Replicas, named []string) bool {
	for rse, verdict := range f.Verdicts {
		if !p.IsInPlace(rse) || verdict != client.VerdictGood {
			continue
		}
		usable := slices.Contains(p.Folders, p.places[rse].Folder)
		if usable && isInFolder(f, rse) || !p.places[rse].IsWithin(named) {
			return true
		}
	}
	return false
}

// lacksOriginal reports whether this host sees that a catalogued folder does not have a file at its path.
func (p *Plan) lacksOriginal(f *client.Replicas, rse string) bool {
	canLook := slices.Contains(p.Folders, p.places[rse].Folder) && len(f.RSEs[rse]) > 0
	return canLook && !isInFolder(f, rse)
}

// isInFolder reports whether a file of the right size lies at the local path of a replica.
func isInFolder(f *client.Replicas, rse string) bool {
	return slices.ContainsFunc(f.RSEs[rse], func(pfn string) bool {
		info, err := os.Lstat(marker.LocalPath(pfn))
		return err == nil && info.Mode().IsRegular() && uint64(info.Size()) == f.Bytes
	})
}

func isWritable(folder string) bool {
	probe, err := os.MkdirTemp(folder, ".dapple-")
	return err == nil && os.Remove(probe) == nil
}

// insertSubfolder returns the PFN that a local file below folder has after a move to a subfolder of folder.
func insertSubfolder(pfn, folder, subfolder string) string {
	return "file://localhost" + path.Join(folder, subfolder, strings.TrimPrefix(marker.LocalPath(pfn), folder))
}

// modeOnly describes a file without its modification time, so that a copy inherits only its mode.
type modeOnly struct{ os.FileInfo }

func (modeOnly) ModTime() time.Time { return time.Time{} }

// writeOriginal copies a file to a PFN of an RSE, and registers it there. If a file already exists at pfn,
// writeOriginal first moves it to the location given by aside.
func (p *Plan) writeOriginal(ctx context.Context, stored *storage.Replicas, f *client.Replicas, rse, pfn, aside string) error {
	var sources []string
	for source, at := range f.PFNs {
		switch {
		case f.States[at.RSE] != "AVAILABLE":
		case strings.HasPrefix(source, "file://"): // prefer a folder, which keeps the file's time and mode
			sources = slices.Insert(sources, 0, source)
		case len(p.Hosts) == 0 || storage.AtHosts(source, p.Hosts):
			sources = append(sources, source)
		}
	}
	from, noSource := stored.Find(sources)
	to, noOriginal := stored.Find([]string{pfn})
	trashed, noTrash := stored.Find([]string{aside})
	if err := errors.Join(noSource, noOriginal, noTrash); err != nil {
		return err
	}
	body, err := from.Open(ctx, false)
	if err != nil {
		return err
	}
	defer body.Close()
	checked := checksum.NewReader(body, locations.SumsOf(f), func(*checksum.Mismatch) error { return storage.ErrDamaged })
	var displaced os.FileInfo // a server keeps no mode, so a private file stays private only by that of the file it replaces
	if info, err := os.Stat(marker.LocalPath(pfn)); err == nil {
		displaced = modeOnly{info}
	}
	err = to.Write(ctx, storage.Content{
		From: from, Original: displaced, Resumable: true,
		Open:     func() (io.ReadCloser, error) { return io.NopCloser(checked), nil },
		Mine:     func(context.Context) bool { return false },
		Displace: func(ctx context.Context) error { return to.(storage.Stored).Rename(ctx, trashed.(storage.Stored)) },
	})
	if err != nil {
		return err
	}
	added, err := p.API.AddExistingReplicas(ctx, rse, []client.NewFile{{
		Scope: f.Scope, Name: f.Name, Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5, SHA256: f.SHA256, PFN: pfn,
	}})
	if len(added) > 0 && added[0].Status != http.StatusCreated {
		return errors.New(added[0].Message)
	}
	return err
}
