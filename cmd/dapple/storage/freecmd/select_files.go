package freecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/addcmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/findings"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// original is a file that has a replica in the catalogued folder.
type original struct {
	did client.DIDName
	// path is relative to the catalogued folder.
	path string
	// Sums are those of the catalogue, and pfns are the addresses of all replicas by RSE.
	checksum.Sums
	pfns map[string][]string
	// isGone is set if the folder lacks the file, as after a run that was killed just after the unlink.
	isGone bool
	// kept are the copies that the plan relies on.
	kept keptCopies
}

func (f *original) quotedDID() string { return shell.Quote(f.did.Scope + ":" + f.did.Name) }

func (f *original) verifyCommand() string {
	return shell.Command("dapple verify %s", f.did.Scope+":"+f.did.Name)
}

// localPath returns the absolute name of a path in the catalogued folder.
func (r *run) localPath(name string) string { return path.Join(r.place.RealFolder(), name) }

// addFirst is the advice for a file that the catalogue lacks. It is no complete command, because only the user knows
// the dataset that such a file belongs in.
const addFirst = "first run dapple add on its folder"

// findFolder finds the catalogued folder that contains all arguments, and returns their paths within it.
func (r *run) findFolder(ctx context.Context, arguments []string) (paths []string, _ error) {
	all, err := locations.All(ctx, r.API)
	if err != nil {
		return nil, err
	}
	for _, argument := range arguments {
		local, err := resolveArgument(argument)
		if err != nil {
			return nil, cli.UsageError("%w", err)
		}
		var inner locations.Place
		for _, p := range all {
			if p.Folder != "" && locations.Within(local, p.RealFolder()) && len(p.RealFolder()) > len(inner.RealFolder()) {
				inner = p
			}
		}
		switch {
		case inner.Name == "":
			return nil, cli.UsageError("%s is in no catalogued folder: first run dapple add, and give the dataset a rule", argument)
		case r.place.Name != "" && r.place.Name != inner.Name:
			return nil, cli.UsageError("the paths belong to the RSEs %s and %s: run the command once for each", r.place.Name, inner.Name)
		}
		r.place = inner
		paths = append(paths, path.Join(".", strings.TrimPrefix(local, inner.RealFolder())))
	}
	attributes, err := r.API.RSEAttributes(ctx, r.place.Name)
	if err != nil {
		return nil, err
	}
	if attributes[locations.InPlace] != true {
		return nil, cli.WithCode(cli.ExitConflict, fmt.Errorf("the RSE %s is not a catalogued folder: movers delete its files once no rule keeps them", r.place.Name))
	}
	return paths, r.place.CheckMounted(ctx, r.API)
}

// resolveArgument returns an absolute path without symbolic links. It refuses a link to a file, because the user
// may mean the link and not its target.
func resolveArgument(argument string) (string, error) {
	local, err := locations.Canonical(argument)
	if err != nil {
		return "", err
	}
	if _, err := os.Readlink(argument); err == nil {
		if info, err := os.Stat(local); err != nil || !info.IsDir() {
			return "", fmt.Errorf("%s is a symbolic link: name the file itself", argument)
		}
	}
	return filepath.ToSlash(local), nil
}

// selectFiles returns the catalogued files at or below the paths, in their order. It leaves out and reports the
// files that must stay whatever copies they have.
func (r *run) selectFiles(ctx context.Context, paths []string) (files []*original, _ error) {
	byPath, err := r.listReplicas(ctx, paths)
	if err != nil {
		return nil, err
	}
	known, err := r.Locate(ctx, slices.Collect(maps.Keys(r.files)))
	if err != nil {
		return nil, err
	}
	r.folders, r.unreached = known.Folders, known.Unreached
	for _, listed := range known.Files {
		if f := r.files[client.DIDName{Scope: listed.Scope, Name: listed.Name}]; f != nil {
			f.Sums, f.pfns = locations.SumsOf(&listed), listed.RSEs
		}
	}
	open, seen := addcmd.OpenForWriting(r.place.RealFolder()), map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(byPath)) {
		f := byPath[name][0]
		seen[name], seen[addcmd.Aside(name)] = true, true
		_, why := filetree.Await(ctx, r.localPath(name), func() (any, error) { return nil, r.examineFile(f) })
		switch {
		case why != nil:
			r.keep(f, why)
		case len(byPath[name]) > 1:
			r.keep(f, fmt.Errorf("%s and %s share this file; first give up one name with dapple did delete", f.quotedDID(), byPath[name][1].quotedDID()))
		case open[r.localPath(name)] || open[r.localPath(addcmd.Aside(name))]:
			r.keep(f, errOpen)
		default:
			files = append(files, f)
		}
	}
	for _, top := range paths {
		r.reportOthers(ctx, top, seen)
	}
	return files, ctx.Err()
}

// listReplicas fills r.files with the replicas at or below the paths, and returns them by path. It asks the catalogue
// and not the disk, which lacks the files that a killed run has unlinked.
func (r *run) listReplicas(ctx context.Context, paths []string) (map[string][]*original, error) {
	byPath, matched := map[string][]*original{}, map[string]bool{}
	for _, top := range paths {
		matched[top] = false
	}
	// selecting returns the arguments that name a path, or a folder above it.
	selecting := func(name string) (tops []string) {
		for top, inside := name, name != ""; inside; top, inside = path.Dir(top), top != "." {
			if _, selected := matched[top]; selected {
				tops = append(tops, top)
			}
		}
		return tops
	}
	take := func(replica dump.Replica) {
		f := &original{did: client.DIDName{Scope: replica.Scope, Name: replica.Name}, path: path.Clean("/" + replica.Path)[1:]}
		for _, top := range selecting(f.path) {
			if matched[top] = true; r.files[f.did] == nil {
				r.files[f.did], byPath[f.path] = f, append(byPath[f.path], f)
			}
		}
	}
	for _, top := range paths {
		if matched[top] || len(selecting(top)) > 1 { // the response for another argument covers it
			continue
		}
		if err := r.eachReplicaAt(ctx, top, take); err != nil {
			return nil, err
		}
	}
	for _, top := range paths {
		if _, err := r.root.Lstat(top); errors.Is(err, fs.ErrNotExist) && !matched[top] {
			r.unknown = append(r.unknown, r.localPath(top))
		}
	}
	return byPath, nil
}

// eachReplicaAt calls take for at least the replicas at or below a path of the catalogued folder.
func (r *run) eachReplicaAt(ctx context.Context, top string, take func(dump.Replica)) error {
	top = path.Join("/", top)
	if r.place.Deterministic { // the catalogue has no index of its paths
		top = ""
	}
	list, err := r.API.DumpReplicasAtPath(ctx, r.place.Name, top)
	if err != nil {
		return err
	}
	defer list.Close()
	return dump.EachLine("replicas at "+r.place.Name, list, func(_ int, line []byte) error {
		replica, err := dump.ParseReplica(string(line))
		if err == nil {
			take(replica)
		}
		return err
	})
}

// examineFile returns the reason why a file must stay, as far as its folder shows one. If a killed run has left the
// file aside, examineFile first renames it back.
func (r *run) examineFile(f *original) error {
	if folder := path.Dir(r.localPath(f.path)); isBehindLink(folder) {
		return fmt.Errorf("a symbolic link leads to its folder; put the folder back at %s", folder)
	}
	if _, err := r.root.Lstat(addcmd.Aside(f.path)); err == nil {
		if err := r.renameBack(f); err != nil {
			return err
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return filetree.Cause(err)
	}
	switch info, err := r.root.Lstat(f.path); {
	case errors.Is(err, fs.ErrNotExist):
		f.isGone = true
	case err != nil:
		return filetree.Cause(err)
	case !info.Mode().IsRegular():
		return errNotRegular
	case uint64(info.Size()) != f.Bytes:
		return errChanged
	}
	return nil
}

func isBehindLink(folder string) bool {
	resolved, err := filepath.EvalSymlinks(folder)
	return err == nil && filepath.ToSlash(resolved) != folder
}

// reportOthers reports the files at or below top that are not in seen, and adds them to it. Like dapple add, it
// ignores system files.
func (r *run) reportOthers(ctx context.Context, top string, seen map[string]bool) {
	report := func(name, why string) {
		if !seen[name] {
			seen[name] = true
			r.report.Add(findings.Finding{Result: kept, Path: name, Reason: why})
		}
	}
	isNew := "it is not catalogued at " + r.place.Name + "; " + addFirst
	switch info, err := r.root.Lstat(top); {
	case errors.Is(err, fs.ErrNotExist):
		return
	case err == nil && !info.IsDir():
		report(top, isNew)
		return
	}
	for e := range filetree.Walk(ctx, r.localPath(top), nil, nil) {
		switch name := path.Join(top, e.Path); {
		case e.Excluded, e.Skipped == "empty folder":
		case e.Err != nil:
			report(name, e.Err.Error())
		case e.Skipped != "":
			report(name, e.Skipped+", of which Dapple has no copy")
		case addcmd.IsAside(name):
			report(name, "dapple free has left this original aside, and the catalogue has lost its replica; give it its name back")
		default:
			report(name, isNew)
		}
	}
}
