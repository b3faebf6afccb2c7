// Package renaming follows files that were renamed in a catalogued folder. The catalogue cannot change a name, so
// dapple add has registered each file again. The new name takes over the metadata and the datasets of the old one,
// which is then deleted. The package keeps no state: each run decides from the catalogue and the disks.
//
// plan.go pairs the names, and decides from the catalogue and the folder. obstacles.go finds old copies that are
// in the way, and copies.go reads the copies of the new names. takeover.go makes the changes.
package renaming

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// Fate is what a run does with an old name.
type Fate int

const (
	// Renamed means that the new name takes over, and the old one is deleted.
	Renamed Fate = iota
	// Waits means that the new name takes over, and the old one stays until the new one has enough copies.
	Waits
	// Blocked is like Waits, but the new name cannot get its copies, because an old copy is in the way.
	Blocked
	// Left means that nothing changes, because the user must act first.
	Left
	// Freed means that nothing changes, because the file is not in the folder, and so was not renamed.
	Freed
)

// File is an old name with its new one.
type File struct {
	Old, New client.DIDName
	Fate     Fate
	// Reason says why the old name stays, and what to do.
	Reason string
	// Overruled has the old name's metadata, as KEY=VALUE, for which the new name has another value. That value stays.
	Overruled []string
	// OtherOwner is set if the two names belong to different accounts. Movers then do not connect them.
	OtherOwner bool

	before, after *client.Replicas
	// folder is the RSE of the catalogued folder in which the file was renamed.
	folder string
	// meta is the metadata that the new name lacks.
	meta map[string]any
	// guid is the GUID that the old name lacks, or nil. By their common GUID, a mover finds the new name, and purges the
	// old copies only if the new ones are intact.
	guid any
}

func (f *File) stay(fate Fate, format string, args ...any) {
	f.Fate, f.Reason = fate, fmt.Sprintf(format, args...)
}

// Plan says what happens to each old name.
type Plan struct {
	Files []*File

	host removal.Host
	// before and after have the replicas of the old and the new names. deletion has the datasets and rules of the
	// old names that the new ones take over from.
	before, after, deletion *removal.Plan
}

// Names returns the file that has the given name, and the files in the folder of that name.
func Names(ctx context.Context, api *client.Client, top client.DIDName) (names []client.DIDName, _ error) {
	// A * in the name is a wildcard, so the search can find more.
	for found, err := range api.SearchDIDs(ctx, client.DIDSearch{Scope: top.Scope, Name: top.Name + "*", Type: "file"}) {
		if err != nil {
			return nil, err
		}
		if name := (client.DIDName{Scope: found.Scope, Name: found.Name}); isWithin(name, top) {
			names = append(names, name)
		}
	}
	return names, nil
}

func isWithin(name, top client.DIDName) bool {
	return name == top || name.Scope == top.Scope && strings.HasPrefix(name.Name, top.Name+"/")
}

// Prepare returns the plan for the file or folder from, which is now called to. It changes nothing. It returns an
// error if dapple did delete would refuse an old name. The reads of host must be linearizable.
func Prepare(ctx context.Context, host removal.Host, from, to client.DIDName) (*Plan, error) {
	p := &Plan{host: host}
	names, err := Names(ctx, host.API, from)
	if err != nil {
		return nil, err
	}
	for _, old := range names {
		if !isWithin(to, from) || !isWithin(old, to) { // after a move into a subfolder, the new names are below the old one too
			p.Files = append(p.Files, &File{Old: old, New: client.DIDName{Scope: to.Scope, Name: to.Name + strings.TrimPrefix(old.Name, from.Name)}})
		}
	}
	for _, step := range []func(context.Context) error{p.compareNames, p.checkDeletion, p.compareMetadata, p.findObstacles, p.checkCopies} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// With returns the files that have one of the fates.
func (p *Plan) With(fates ...Fate) []*File {
	return slices.DeleteFunc(slices.Clone(p.Files), func(f *File) bool { return !slices.Contains(fates, f.Fate) })
}

func bothNames(files []*File) (olds, news []client.DIDName) {
	for _, f := range files {
		olds, news = append(olds, f.Old), append(news, f.New)
	}
	return olds, news
}

// compareNames leaves the old names whose file has not become the file of the new name.
func (p *Plan) compareNames(ctx context.Context) (err error) {
	olds, news := bothNames(p.Files)
	if p.before, err = p.host.Locate(ctx, olds); err != nil {
		return err
	}
	if news, err = p.existingFiles(ctx, news); err != nil {
		return err
	}
	if p.after, err = p.host.Locate(ctx, news); err != nil {
		return err
	}
	listed := map[client.DIDName]*client.Replicas{}
	for _, files := range [][]client.Replicas{p.before.Files, p.after.Files} {
		for i := range files {
			listed[removal.NameOf(&files[i])] = &files[i]
		}
	}
	for _, f := range p.Files {
		f.before, f.after = cmp.Or(listed[f.Old], &client.Replicas{Keepers: &client.Keepers{}}), listed[f.New]
		p.compareContent(f)
		if f.Fate == Renamed {
			p.findFolder(f)
		}
	}
	return nil
}

// existingFiles omits the names that are unknown, or that belong to a collection.
func (p *Plan) existingFiles(ctx context.Context, names []client.DIDName) (files []client.DIDName, _ error) {
	for some := range slices.Chunk(names, removal.Batch) {
		for found, err := range p.host.API.Exists(ctx, some, "") {
			if err != nil {
				return nil, err
			}
			if found.Exists && found.Type == "FILE" {
				files = append(files, client.DIDName{Scope: found.Scope, Name: found.Name})
			}
		}
	}
	return files, nil
}

// foldersOf returns the catalogued folders in which the catalogue has a file.
func foldersOf(known *removal.Plan, f *client.Replicas) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.States)), func(rse string) bool { return !known.IsInPlace(rse) })
}

// completeSums returns the checksums of f, and those of other that f lacks.
func completeSums(f, other *client.Replicas) checksum.Sums {
	return checksum.Sums{Bytes: f.Bytes, Adler32: cmp.Or(f.Adler32, other.Adler32), MD5: cmp.Or(f.MD5, other.MD5), SHA256: cmp.Or(f.SHA256, other.SHA256)}
}

func (p *Plan) compareContent(f *File) {
	differs := f.after != nil && checksum.Compare(completeSums(f.after, f.before), locations.SumsOf(f.before)) != nil
	switch {
	case (f.after == nil || differs) && len(foldersOf(p.before, f.before)) == 0:
		f.stay(Freed, "it is in no catalogued folder, so it keeps its name")
	case f.after == nil:
		f.stay(Left, "the catalogue has no file %s: first run dapple add on the folder", Text(f.New))
	case differs:
		f.stay(Left, "%s has other content; if you no longer need the old content: %s",
			Text(f.New), shell.Command("dapple did delete %s", f.Old.Scope+":"+f.Old.Name))
	case !locations.SumsOf(f.before).HasChecksum():
		f.stay(Left, "it has no checksum to compare; to take one from its copies: %s", shell.Command("dapple verify %s", f.Old.Scope+":"+f.Old.Name))
	}
}

// findFolder finds the catalogued folder that no longer has the file under its old name. It has the file under its new
// name, unless that was freed from all folders.
func (p *Plan) findFolder(f *File) {
	folders := foldersOf(p.before, f.before)
	if len(folders) == 0 { // dapple add --accept, or an interrupted run, has removed the old name from the folder
		folders = foldersOf(p.after, f.after)
	}
	obstacle := fmt.Errorf("%s is in no catalogued folder", Text(f.New))
	for _, rse := range folders {
		if f.after.States[rse] == "" && len(foldersOf(p.after, f.after)) > 0 {
			f.stay(Left, "%s is not catalogued in the folder %s; rename the file there too, and run dapple add", Text(f.New), rse)
			return
		}
		if err := p.checkGone(f.before, rse); err != nil {
			obstacle = err
		} else {
			f.folder = rse
		}
	}
	if f.folder == "" {
		f.stay(Left, "%v", obstacle)
	}
	for _, rse := range slices.Sorted(maps.Keys(f.before.Verdicts)) {
		if rse != f.folder && f.before.Verdicts[rse] == client.VerdictChanged {
			f.stay(Left, "its copy at %s was edited, and no other RSE has that edit", rse)
		}
	}
}

// checkGone returns an error unless a catalogued folder is within reach, and has no file at the old name's path.
func (p *Plan) checkGone(old *client.Replicas, rse string) error {
	if err := cmp.Or(p.before.Unreached[rse], p.after.Unreached[rse]); err != nil {
		return err
	}
	if old.States[rse] == "" {
		return nil
	}
	i := slices.IndexFunc(old.RSEs[rse], func(pfn string) bool { return marker.LocalPath(pfn) != "" })
	if i < 0 {
		return fmt.Errorf("%s is not a local folder", rse)
	}
	path := marker.LocalPath(old.RSEs[rse][i])
	switch info, err := os.Lstat(path); {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return nil
	case err == nil && info.Mode().IsRegular() && !p.isSpelledOtherwise(old.RSEs[rse][i]):
		return fmt.Errorf("the file %s still exists", shell.Quote(path))
	default:
		return err
	}
}

// isSpelledOtherwise reports whether a PFN leads to a file only because its folder ignores case.
func (p *Plan) isSpelledOtherwise(pfn string) bool {
	stored, err := storage.OpenReplicas(p.before.Folders, p.host.Web)
	if err != nil {
		return false
	}
	defer stored.Close()
	file, err := stored.Find([]string{pfn})
	return err == nil && errors.Is(storage.CheckSpelling(file), storage.ErrShared)
}

// checkDeletion returns the refusal of dapple did delete, if any. It leaves the files that have a rule of their own.
func (p *Plan) checkDeletion(ctx context.Context) (err error) {
	files := p.With(Renamed)
	olds, _ := bothNames(files)
	if p.deletion, err = p.host.Prepare(ctx, olds); err != nil {
		return err
	}
	rules := map[client.DIDName]string{}
	for _, rule := range p.deletion.OwnRules() {
		rules[client.DIDName{Scope: rule.Scope, Name: rule.Name}] = rule.ID
	}
	for _, f := range files {
		if id := rules[f.Old]; id != "" {
			f.stay(Left, "it has a rule of its own; add such a rule for %s, and end this one: %s",
				Text(f.New), shell.Command("dapple rule update %s --lifetime 1s", id))
		}
	}
	return nil
}

// Text returns a DID as a word of a shell command.
func Text(did client.DIDName) string { return shell.Quote(did.Scope + ":" + did.Name) }
