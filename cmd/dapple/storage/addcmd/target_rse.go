package addcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// target describes the RSE that has the folder to add.
type target struct {
	place locations.Place
	// root is the RSE's folder on this host. below is the path from root to the folder to add: either "", or a
	// path that ends in a slash.
	root, below string
	// address is the prefix of the PFNs of the RSE's files.
	address string
	// nested has the other RSEs within the given folder, by their folders.
	nested map[string]locations.Place
	// hadFiles is set if the catalogue had replicas at the RSE before this run. Otherwise the scan of the folder
	// need not ask which files are already registered there.
	hadFiles bool
	// lacksDataset is set if a dry run has left the dataset uncreated.
	lacksDataset bool
}

// prepareTarget finds or creates the RSE, the scope and the dataset. It checks first, so that a refusal creates nothing.
func (r *run) prepareTarget(ctx context.Context, name string, protocol client.Protocol, say func(string)) error {
	all, err := r.findRSE(ctx, name, say)
	if err != nil {
		return err
	}
	isNew := r.root == ""
	if !isNew {
		err = r.checkExisting(ctx, name, say)
	} else if name, err = r.newName(ctx, all, name); err == nil {
		err = cmp.Or(r.checkNested(), locations.CheckMayCreate(ctx, r.api, name, protocol))
	}
	if err != nil {
		return err
	}
	if r.dryRun {
		return r.prepareDryRun(ctx, name, say)
	}
	if err := locations.EnsureDataset(ctx, r.api, r.dataset, say); err != nil {
		return err
	}
	if isNew {
		r.root = r.folder
		r.place, err = locations.AddInPlace(ctx, r.api, name, protocol, say)
	} else if r.hadFiles, err = r.place.HasFiles(ctx, r.api); err == nil {
		err = locations.Name(r.api, r.folder)
	}
	if err == nil {
		err = locations.Reserve(ctx, r.api, r.place.Name, r.dataset.Scope)
	}
	if err != nil {
		return err
	}
	return r.setAddress()
}

// prepareDryRun finishes prepareTarget for a dry run: it prints what a real run would create. name is the name
// that a new RSE would get.
func (r *run) prepareDryRun(ctx context.Context, name string, say func(string)) error {
	dataset, err := r.api.GetDID(ctx, r.dataset)
	// An invalid dataset name also counts as a missing dataset: a real run may first create the scope, which then
	// allows more names.
	r.lacksDataset = errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrInvalid)
	switch did := r.dataset.Scope + ":" + r.dataset.Name; {
	case r.lacksDataset:
		say("would create the dataset " + did)
	case err != nil:
		return err
	case dataset.Type != "DATASET":
		return fmt.Errorf("%s is a %s, not a dataset: choose another name", did, strings.ToLower(dataset.Type))
	}
	if r.root == "" {
		r.root, r.place.Name = r.folder, name
		say(fmt.Sprintf("would create the RSE %s for %s", name, r.folder))
		return nil
	}
	if r.hadFiles, err = r.place.HasFiles(ctx, r.api); err != nil {
		return err
	}
	return r.setAddress()
}

// findRSE finds the RSE that contains the folder given to dapple add, if any, and returns all RSEs. If that folder
// is an RSE's root folder that was moved from another path, findRSE first updates the RSE's path.
func (r *run) findRSE(ctx context.Context, name string, say func(string)) ([]locations.Place, error) {
	all, err := locations.All(ctx, r.api)
	if err != nil {
		return nil, err
	}
	if r.locateFolder(all); r.root != "" {
		// Continue if the RSE's folder is empty, although its disk may be unmounted. The scan of the folder then
		// reports the catalogued files as missing.
		if err := r.place.CheckMounted(ctx, r.api); !errors.Is(err, marker.ErrEmpty) {
			return all, err
		}
		return all, nil
	}
	moved, err := locations.Recognize(ctx, r.api, all, name, r.folder)
	if err != nil || moved == nil {
		return all, err
	}
	if r.dryRun {
		return nil, fmt.Errorf("%s is the folder of the RSE %s, which has moved: a dry run cannot follow it", r.folder, moved.Name)
	}
	if err := moved.Follow(ctx, r.api, r.folder, say); err != nil {
		return nil, err
	}
	all, err = locations.All(ctx, r.api)
	r.locateFolder(all)
	return all, err
}

// checkNested returns an error if the folder given to dapple add contains the folder of a deterministic RSE. A copy
// at that RSE would lie inside the added folder, and so would not be an independent second copy.
func (r *run) checkNested() error {
	for _, folder := range slices.Sorted(maps.Keys(r.nested)) {
		if p := r.nested[folder]; p.Deterministic {
			return cli.WithCode(cli.ExitConflict, fmt.Errorf("%s contains the RSE %s, so a copy there would not be a second copy: "+
				"add the other subfolders one by one, or move %[3]s out of it and give %[2]s the new path with dapple rse protocol", r.folder, p.Name, folder))
		}
	}
	return nil
}

// locateFolder finds the innermost RSE that contains the folder given to dapple add, and the RSEs that lie within
// that folder.
func (r *run) locateFolder(all []locations.Place) {
	r.nested = map[string]locations.Place{}
	for _, p := range all {
		if p.Folder == "" {
			continue
		}
		switch resolved := p.RealFolder(); {
		case locations.Within(r.folder, resolved) && len(resolved) > len(r.root):
			r.place, r.root = p, resolved
			r.below = strings.TrimLeft(strings.TrimPrefix(r.folder, resolved)+"/", "/")
		case locations.Within(resolved, r.folder):
			r.nested[resolved] = p
		}
	}
}

// checkExisting returns an error if files cannot be catalogued in place at the folder's existing RSE: it is
// deterministic, movers may delete its files, or it is not the RSE called name.
func (r *run) checkExisting(ctx context.Context, name string, say func(string)) error {
	p := &r.place
	refuse := func(format string, args ...any) error {
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("%s belongs to the RSE %s, "+format, append([]any{r.folder, p.Name}, args...)...))
	}
	attributes, err := r.api.RSEAttributes(ctx, p.Name)
	switch {
	case err != nil:
		return err
	case name != "" && name != p.Name:
		return refuse("so it cannot become %s: leave out --rse", name)
	case p.Deterministic:
		return refuse("where Dapple chooses the paths: to store files there, use dapple put")
	case p.Deletable && attributes[locations.InPlace] != true:
		return refuse("where movers may delete files; first run: %s", shell.Command("dapple rse update %s --no-delete", p.Name))
	case p.Deletable:
		say(fmt.Sprintf("movers may delete files at %s; to prevent that: %s", p.Name, shell.Command("dapple rse update %s --no-delete", p.Name)))
	}
	if r.below != "" {
		say(fmt.Sprintf("%s is within the RSE %s, so the names of its files begin with %s", r.folder, p.Name, r.prefix+r.below))
	}
	return nil
}

var noNameCharacters = regexp.MustCompile(`[^A-Z0-9]+`)

// longestName is the maximum length of the part of an RSE's name that comes from the folder's name.
const longestName = 40

// newName returns the name for a new RSE: wanted if it is set, and otherwise the first unused name that is derived
// from the folder's name.
func (r *run) newName(ctx context.Context, all []locations.Place, wanted string) (string, error) {
	letters := strings.Map(withoutAccent, norm.NFD.String(strings.ToUpper(path.Base(r.folder))))
	base := noNameCharacters.ReplaceAllString(letters, "_")
	base = cmp.Or(wanted, strings.Trim(base[:min(len(base), longestName)], "_"), "FOLDER")
	for n, name := 2, base; ; n, name = n+1, base+"_"+strconv.Itoa(n) {
		i := slices.IndexFunc(all, func(p locations.Place) bool { return p.Name == name })
		if i < 0 {
			return name, nil
		}
		if unfinished, err := all[i].IsUnfinished(ctx, r.api, true); err != nil || unfinished {
			return name, err
		}
		if wanted != "" {
			return "", cli.WithCode(cli.ExitConflict, fmt.Errorf("the RSE %s exists already with another location: choose another name", name))
		}
	}
}

func withoutAccent(r rune) rune {
	if r >= '\u0300' && r <= '\u036f' {
		return -1
	}
	return r
}

func (t *target) setAddress() error {
	i := slices.IndexFunc(t.place.Protocols, func(p client.Protocol) bool { return p.Scheme == "file" })
	if i < 0 {
		return fmt.Errorf("the RSE %s has lost its folder: run the command again", t.place.Name)
	}
	p := t.place.Protocols[i]
	if t.address = "file://" + p.Hostname; p.Port != 0 {
		t.address += ":" + strconv.Itoa(p.Port)
	}
	t.address += strings.TrimSuffix(t.place.Folder, "/") + "/"
	return nil
}

// localPath returns the name on this host of a path at the RSE.
func (t *target) localPath(path string) string { return strings.TrimSuffix(t.root, "/") + "/" + path }

// pathOf returns the first of the PFNs that lies within the folder given to dapple add, as a path relative to the
// RSE's root.
func (t *target) pathOf(pfns []string) (string, bool) {
	for _, pfn := range pfns {
		_, name, _ := strings.Cut(strings.TrimPrefix(pfn, "file://"), "/")
		name, found := strings.CutPrefix(path.Clean("/"+name), strings.TrimSuffix(t.place.Folder, "/")+"/")
		if found && strings.HasPrefix(name, t.below) {
			return name, true
		}
	}
	return "", false
}
