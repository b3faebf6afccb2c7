package addcmd

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// difference is a file in the catalogue that is missing from the local folder given to `dapple add`, or has
// different content there.
type difference struct {
	file
	isMissing bool
	// isEdited is set if the file was modified after its registration. Otherwise, content that differs from the
	// catalogue's checksum means that the file is damaged.
	isEdited bool
	// otherRSEs are the other RSEs that have an available replica, and rightAt those where it has the catalogue's content.
	otherRSEs, rightAt []string
	// wrongAt names another RSE whose copy of the file also differs from the catalogue, or is "". That prevents
	// replacing the file, because movers would refuse to move such a copy to the trash.
	wrongAt string
	// keepers says which rules keep the file's copies. It is nil if the catalogue no longer lists the file.
	keepers *client.Keepers
}

// differences collects changed and missing files from several goroutines. A nil *differences collects nothing.
type differences struct {
	mu  sync.Mutex
	all map[client.DIDName]*difference
}

func (d *differences) add(f *file, result string) {
	if d != nil && f.Available {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.all[f.DID] = &difference{file: *f, isMissing: result == missing}
	}
}

// keepOnly restricts the changed and missing files to those in paths, which the user has named. With no paths, it
// keeps all. below is the folder's path at the RSE.
func (d *differences) keepOnly(below string, paths []string) error {
	named := map[string]bool{}
	for _, one := range paths {
		named[below+path.Clean(one)] = true
	}
	for did, f := range d.all {
		if len(paths) > 0 && !named[f.Path] {
			delete(d.all, did)
		}
		delete(named, f.Path)
	}
	for one := range named {
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("nothing was changed, because %q is not a changed or missing file of the folder", one))
	}
	return nil
}

// judgeAll reads all copies of the changed and missing files. It then decides for each file whether to replace it,
// forget its replica, remove it from the catalogue, or leave it alone.
func (a *acceptance) judgeAll(ctx context.Context, all map[client.DIDName]*difference, stall time.Duration) error {
	names := slices.SortedFunc(maps.Keys(all), func(x, y client.DIDName) int { return strings.Compare(all[x].Path, all[y].Path) })
	known, err := a.host.Locate(ctx, names)
	if err == nil {
		err = a.readCopies(ctx, known, all, stall)
	}
	if err != nil {
		return err
	}
	for i := range known.Files {
		all[removal.NameOf(&known.Files[i])].keepers = known.Files[i].Keepers
	}

	for some := range slices.Chunk(names, removal.Batch) {
		held, err := locations.Replicas(ctx, a.api, some)
		for i := 0; i < len(some) && err == nil; i++ {
			if f := all[some[i]]; f.isMissing {
				err = a.judgeMissing(ctx, f, held[f.DID])
			} else {
				err = a.judgeChanged(ctx, f, known)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readCopies reads the available copies of the files, and records in each file's entry of the map all which copies
// match the catalogue. It returns an error if a copy cannot be read.
func (a *acceptance) readCopies(ctx context.Context, known *removal.Plan, all map[client.DIDName]*difference, stall time.Duration) error {
	var (
		mu     sync.Mutex
		unread error
	)
	found := func(did client.DIDName, rse string, result mover.Result, cause error) {
		mu.Lock()
		defer mu.Unlock()
		f := all[did]
		if rse != a.place.Name {
			f.otherRSEs = append(f.otherRSEs, rse)
		}
		switch {
		case result == mover.Unreadable, result == mover.Away:
			unread = cmp.Or(unread, removal.Refusal("the copy of %s at %s cannot be read: %v", f.Path, rse, cmp.Or(known.Unreached[rse], cause)))
		case rse == a.place.Name:
			f.isEdited = result == mover.Changed
		case result == mover.Right:
			f.rightAt = append(f.rightAt, rse)
		case result != mover.Missing:
			f.wrongAt = rse
		}
	}
	for _, f := range known.Files {
		for rse, state := range f.States {
			if state == "TEMPORARY_UNAVAILABLE" {
				found(removal.NameOf(&f), rse, mover.Unreadable, fmt.Errorf("its state is %s", state))
			}
			if state != "AVAILABLE" || rse == a.place.Name && all[removal.NameOf(&f)].isMissing {
				delete(f.RSEs, rse)
			}
		}
	}
	reader, err := mover.New(mover.Config{
		Client: a.api, OtherWork: true, Parallel: a.parallel, Stall: stall, Folders: append(known.Folders, a.folder),
		Hosts: a.host.Hosts, Web: a.host.Web, Logger: slog.New(slog.DiscardHandler),
	})
	if err == nil && unread == nil {
		_, err = reader.Verify(ctx, mover.Verification{Files: cli.Each(known.Files), Records: func(string) bool { return !a.dryRun }, Found: found})
	}
	return cmp.Or(err, unread)
}

const lastCopy = "to accept that, name the file after the dataset"

func (a *acceptance) judgeChanged(ctx context.Context, f *difference, known *removal.Plan) error {
	local := a.localPath(f.Path)
	info, err := os.Lstat(local)
	if err != nil {
		return err
	}
	kept := slices.DeleteFunc(slices.Sorted(slices.Values(f.rightAt)), func(rse string) bool { return known.TrashDays[rse] == 0 })
	shared := slices.IndexFunc(f.otherRSEs, known.IsInPlace)
	switch unfinished := a.unfinished.explainUnfinished(local, info); {
	case !f.isEdited, a.stamps.has(f.Path, filetree.File{Sums: f.Sums, Modified: info.ModTime()}):
		a.printMessage("leave %s: it is damaged, because it differs although it was not modified since it was right", f.Path)
	case !known.IsInPlace(a.place.Name):
		a.printMessage("leave %s: %s lacks the attribute in_place, so the file counts as a copy", f.Path, a.place.Name)
	case unfinished != "":
		a.printMessage("leave %s: %s", f.Path, unfinished)
	case shared >= 0:
		a.printMessage("leave %s: the catalogued folder %s has this file too, and would lose it; save the edit under another name and undo it here or, "+
			"to change the file in all its datasets, first move it out of %[2]s and accept that there", f.Path, f.otherRSEs[shared])
	case f.wrongAt != "":
		a.printMessage("leave %s: its copy at %s differs too; first give that up with dapple replica bad", f.Path, f.wrongAt)
	case len(kept) == 0 && !a.named && !locations.IsWithdrawn(ctx, a.api, f.DID):
		// Do not accept the edit: no copy of the file's previous content would be kept in a trash folder. This does
		// not apply if an earlier run began to replace the file (IsWithdrawn), because that run has already moved
		// its copies to the trash.
		a.printMessage("leave %s: no trash would have its old content; %s", f.Path, lastCopy)
	default:
		content, err := filetree.Read(ctx, local, nil)
		if err != nil {
			return removal.Refusal("%s cannot be read: %v", f.Path, filetree.Cause(err))
		}
		a.replaced = append(a.replaced, readFile{file{Path: f.Path, DID: f.DID}, content})
		if len(kept) == 0 {
			a.printMessage("replace %s: it has no good copy that a trash would keep", f.Path)
			break
		}
		a.undoable = append(a.undoable, f.DID)
		a.printMessage("replace %s: its old content stays in the trash of %s until it expires on %s", f.Path, strings.Join(kept, ", "), known.TrashExpiry(kept))
	}
	return nil
}

func (a *acceptance) judgeMissing(ctx context.Context, f *difference, held map[string]locations.Replica) (err error) {
	locked := held[a.place.Name].Locked
	if locked && len(f.rightAt) > 0 {
		if locked, err = a.rules.CopiesBack(ctx, f.DID); err != nil {
			return err
		}
	}
	switch {
	case len(f.rightAt) == 0 && !a.named:
		a.printMessage("leave %s: it has no other good copy; %s", f.Path, lastCopy)
	case len(f.rightAt) == 0:
		a.dropped = append(a.dropped, f.DID)
		a.printMessage("remove %s from the catalogue: it has no other good copy", f.Path)
	case locked:
		a.printMessage("leave %s: a rule would copy it back; to give up all its copies, use dapple did delete", f.Path)
	case !slices.ContainsFunc(f.rightAt, func(rse string) bool { return held[rse].Locked || held[rse].Tombstone == "" }):
		a.printMessage("leave %s: movers may delete all its other copies; first keep one with dapple rule add, or use dapple did delete", f.Path)
	default:
		a.freed = append(a.freed, f.DID)
		a.printMessage("forget %s at %s: it stays at %s", f.Path, a.place.Name, strings.Join(slices.Sorted(slices.Values(f.rightAt)), ", "))
		if f.dependsOnDoubtfulRules(held) {
			a.printMessage("warning: the rules that keep the other copies of %s expire or belong to other accounts, and movers may delete "+
				"these copies afterwards; to keep one: %s",
				f.Path, shell.Command("dapple rule add %s 1 %s", f.DID.Scope+":"+f.DID.Name, slices.Min(f.rightAt)))
		}
	}
	return nil
}

// dependsOnDoubtfulRules reports whether only rules that expire, or that a stranger can end, keep the file's other copies.
func (f *difference) dependsOnDoubtfulRules(held map[string]locations.Replica) bool {
	if f.keepers == nil {
		return false
	}

	isKept := func(rse string) bool { return held[rse].Stays() || keeping.HasReliableRule(f.keepers, rse) }
	return !slices.ContainsFunc(f.rightAt, isKept)
}
