package importer

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/signedurl"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// itemError is an error that the importer finds itself and that refuses only one item.
type itemError struct{ error }

func (u itemError) Unwrap() error { return u.error }

// asItemError wraps a non-nil error in itemError, so that it refuses only one item.
func asItemError(err error) error {
	if err == nil {
		return nil
	}
	return itemError{err}
}

// prepareItem gives a file its default dataset and its PFNs, and checks that its scopes and RSEs
// exist.
func (r *importRun) prepareItem(ctx context.Context, i *item) error {
	if len(i.datasets) == 0 && r.cfg.Dataset.Name != "" {
		i.datasets = []client.DIDName{r.cfg.Dataset}
	}
	r.unsignMetadata(i, signedurl.StripInText)
	if i.badSHA256 {
		r.warnOfLine(i.source, i.itemPosition, "values of sha256 are not imported, because they are not 64 hexadecimal digits")
	}
	if i.unusable {
		r.addWarning(i, "rounded sizes, and checksums other than Adler-32, MD5 and SHA-256, are not imported", "")
	}
	if err := cmp.Or(r.checkDoubts(i), r.checkValues(i), r.checkPathsAreFiles(i)); err != nil {
		return itemError{err}
	}

	if r.destinations == nil {
		return r.preparePreview(ctx, i)
	}
	if err := r.checkNewRSEs(ctx, i); err != nil {
		return err
	}
	for _, d := range append([]client.DIDName{i.didName()}, i.datasets...) {
		if err := r.destinations.ensureScope(ctx, d.Scope, r.cfg.PathNames || slices.Contains(i.pathScopes, d.Scope)); err != nil {
			return err
		}
	}
	if i.pathNames = r.destinations.scopes[i.file.Scope].PathNames; i.pathNames {
		r.keepSpaces(i)
	}
	if err := r.useURLColumn(ctx, i); err != nil {
		return err
	}

	for n := range i.replicas {
		if err := r.prepareReplica(ctx, i, &i.replicas[n]); err != nil {
			return err
		}
	}
	return nil
}

// preparePreview is the rest of prepareItem for an import that has no cluster to check against.
func (r *importRun) preparePreview(ctx context.Context, i *item) error {
	if r.cfg.PathNames {
		r.keepSpaces(i)
	}

	switch {
	case !i.stored:
	case i.replicas[0].url != nil && i.unsized == nil: // no local file is needed
		i.file.Name = strings.TrimLeft(i.file.Name, "/")
	default:
		if err := r.resolveListedPath(i, nil); err != nil {
			return itemError{err}
		}
	}
	return cmp.Or(r.useURLColumn(ctx, i), r.previewURLs(i))
}

// checkDoubts judges the doubts that an entry raises without the catalogue.
func (r *importRun) checkDoubts(i *item) error {
	r.doubtAdler32(i)
	for _, cause := range i.doubts {
		if err := r.doubt(i, cause); err != nil {
			return err
		}
	}

	for n := range i.replicas {
		r.warnOfPFN(i, &i.replicas[n])
	}
	return nil
}

// checkValues validates the creation time and the metadata of a file to import.
func (r *importRun) checkValues(i *item) error {
	switch {
	case len(i.replicas) == 0 && i.file.Meta != nil:
		i.file.Meta = nil
		r.addWarning(i, "created_at is not stored without an RSE, because it is the time of registration: to store it as metadata, rename the column with --column", "")
	case r.canSetDates && i.dumped:
		r.checkDumpedTime(i)
	case r.canSetDates && i.badDate != nil:
		return i.badDate
	case !r.canSetDates && (i.file.Meta != nil || i.badDate != nil):
		i.file.Meta = nil
		r.addWarning(i, "creation times are not imported: only admins can set them", "")
	}
	if len(i.meta) == 0 {
		return nil
	}
	if err := r.defaultCluster.CheckMetadata(i.meta); err != nil {
		return err
	}
	r.warnOfIncomparable(i)
	return nil
}

// objectID matches the name of a file in a storage that names files by hashes or UUIDs.
var objectID = regexp.MustCompile(`[0-9a-fA-F-]{16}`)

// checkPathsAreFiles refuses a path that is a folder, and warns of one that may be a folder. Dumps and
// storage listings have the paths that a catalogue or a storage has reported.
func (r *importRun) checkPathsAreFiles(i *item) error {
	if i.dumped || i.stored {
		return nil
	}
	for _, one := range i.replicas {
		switch base := path.Base(one.path); {
		case one.url != nil:
		case strings.HasSuffix(one.path+one.pfn, "/") && !one.listed:
			return fmt.Errorf("%q is a folder: add the name of the file to it", one.path+one.pfn)
		case one.path != "" && !strings.Contains(base, path.Base(i.file.Name)) && listing.HasExtension(i.file.Name) && !listing.HasExtension(base) && !objectID.MatchString(base):
			r.warnOfLine(i.source, i.itemPosition, "paths lack the extension of their file's name, so they may be folders: a path must end in the name of the stored file")
		case one.path+one.pfn == "" && strings.HasSuffix(i.file.Name, "/"):
			r.warnOfLine(i.source, i.itemPosition, "names end in /, so they may be folders: list only files")
		}
	}
	return nil
}

// checkNewRSEs returns an error if the option --create would add a missing RSE as a deterministic one, whose
// computed path differs from the file's listed path. For a storage listing the error ends the import, because its
// other lines would fail too.
func (r *importRun) checkNewRSEs(ctx context.Context, i *item) error {
	for _, one := range i.replicas {
		if _, known := r.destinations.rses[one.rse]; known || !r.cfg.Create || (one.path == "" && one.url == nil) || one.pathIsSpare || i.dumped {
			continue
		}
		at, err := r.destinations.planRSE(ctx, one.rse)
		if err != nil {
			return err
		}
		trial := *i
		trial.replicas = []replica{one}
		if one.url != nil {
			one.path = one.url.Path
		} else if (!i.stored || r.resolveListedPath(&trial, at) == nil) && r.checkPath(&trial, trial.replicas[0].path, at) == nil {
			continue
		}
		err = fmt.Errorf("RSE %s does not exist, and --create would add a deterministic one, which cannot have a file at the path %s. "+
			"Add it first, with the folder or URL at which the paths begin: %s",
			one.rse, one.path, shell.Command("dapple rse add %s --non-deterministic --protocol file:///path/to/folder", one.rse))
		if i.stored {
			return err
		}
		return itemError{err}
	}
	return nil
}

func (r *importRun) prepareReplica(ctx context.Context, i *item, one *replica) error {
	deterministic, err := r.destinations.ensureRSE(ctx, one.rse)
	if err != nil {
		return err
	}
	if deterministic && one.listed {
		// Drop the listed PFN: the RSE derives it from the file's name, and may use a different host in this
		// catalogue.
		one.pfn = ""
	}
	if err := r.checkOwnerOfPFN(ctx, i, one); err != nil {
		return err
	}

	hasFullName := i.pathNames && !i.stored && strings.HasPrefix(i.file.Name, "/")
	if hasFullName && one.path+one.pfn == "" && one.url == nil {
		one.path = i.file.Name
	}
	if one.path == "" && one.url == nil && !i.sha256IsMeta && r.rehearsal == nil {
		return nil
	}
	if one.at, err = r.destinations.readRSE(ctx, one.rse); err != nil {
		return err
	}
	return r.locateReplica(ctx, i, one, hasFullName, deterministic)
}

// locateReplica derives the file's name and the replica's PFN from the path or URL that the list gives.
func (r *importRun) locateReplica(ctx context.Context, i *item, one *replica, hasFullName, deterministic bool) (err error) {
	switch {
	case one.url != nil:
		one.pathIsSpare = false
		err = r.locateURL(ctx, i, one)
	case i.stored:
		err = cmp.Or(asItemError(r.resolveListedPath(i, one.at)), r.resolveFullPath(i, one, false, deterministic))
	default:
		err = r.resolveFullPath(i, one, hasFullName, deterministic)
	}
	if err != nil {
		return err
	}

	switch {
	case one.path == "", deterministic && one.pathIsSpare:
		return nil
	case deterministic:
		return r.checkPath(i, one.path, one.at)
	}

	if one.pfn, err = pfnOf(one.at, one.path, i.pathNames); err != nil {
		return err
	}
	return r.checkOwnerOfPath(ctx, i, one)
}

var windowsDrive = regexp.MustCompile(`^[A-Za-z]:/`)

// resolveFullPath makes a name that is a full path relative to the RSE's folder, and warns about paths that are
// probably not meant as they will be registered.
func (r *importRun) resolveFullPath(i *item, one *replica, hasFullName, deterministic bool) error {
	switch relative, found := belowPrefix(one.path, one.at); {
	case found && hasFullName && one.path == i.file.Name: // the scope accepts only relative paths
		i.file.Name, one.path = relative, relative
	case found && !deterministic && !samePath(relative, one.path):
		r.addWarning(i, "a path begins with the RSE's folder, so its PFN has that folder twice: "+
			"remove it from full paths, or import them with --column 'TITLE=name' into a scope whose names are paths", one.path)
	}

	const backslash = `a \ in a path is taken as part of a name: if it separates folders, write /`
	switch {
	case windowsDrive.MatchString(one.path):
		return r.doubt(i, "a path begins with a drive of Windows: write it relative to the RSE's folder")
	case one.hasWindowsPath && !isFile(cmp.Or(r.folderOfRSE(one), "."), one.path) && i.local == "":
		return r.doubt(i, backslash)
	case strings.Contains(one.path, `\`):
		r.addWarning(i, backslash, "")
	}
	return nil
}

// checkPath refuses a path that differs from the one that a deterministic RSE computes. For a replica dump, that is
// only a doubt, because the RSE's path algorithm may be set later.
func (r *importRun) checkPath(i *item, given string, at *rse.RSE) error {
	computed := at.Path(i.file.Scope, i.file.Name)
	if relative, _ := belowPrefix(given, at); samePath(given, computed) || samePath(cmp.Or(relative, given), computed) {
		return nil
	}
	advice := "if the files keep their own paths, use an RSE that was added with: dapple rse add NAME --non-deterministic --protocol file:///path/to/folder"
	if i.dumped {
		return r.doubt(i, fmt.Sprintf("%s is deterministic, and looks for files at other paths than the dump has; %s", at.Name, advice))
	}
	return itemError{fmt.Errorf("%s is deterministic, and would look for the file at %s, not at the path %s; %s", at.Name, computed, given, advice)}
}

// pfnOf returns the PFN of a path at an RSE, using the RSE's first protocol. It refuses a path with a ?, which
// would start the PFN's query string, unless pathNames is set: the file's scope accepts file paths as names.
func pfnOf(at *rse.RSE, below string, pathNames bool) (string, error) {
	if strings.Contains(below, "?") && !pathNames {
		return "", itemError{fmt.Errorf("path %q: a PFN ends at ?, so rename the file", below)}
	}
	if len(at.Protocols) == 0 {
		return "", fmt.Errorf("RSE %s is not deterministic and has no protocol, which would say where its files are", at.Name)
	}
	first := at.Protocols[0]
	return fmt.Sprintf("%s://%s:%d/%s/%s", first.Scheme, first.Hostname, first.Port, strings.Trim(first.Prefix, "/"), strings.TrimLeft(below, "/")), nil
}
