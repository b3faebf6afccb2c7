package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// A URL in a list of any form becomes the path of a replica, below the folder of its RSE.

// replicaURL is the URL of a replica.
type replicaURL struct {
	listing.Location
	// namesFile is set if the file has no other name than the URL gives it.
	namesFile bool
	// literalPath and literalName are those of the file if the URL is literal text.
	literalPath, literalName string
}

// useURLColumn takes the value of the column url as the place of a replica that would be refused without one.
func (r *importRun) useURLColumn(ctx context.Context, i *item) error {
	if i.url == "" {
		return nil
	}

	if r.destinations != nil && len(i.replicas) > 0 && !strings.HasPrefix(i.file.Name, "/") {
		one, url := &i.replicas[0], &replicaURL{Location: listing.ReadLocation(i.url)}
		owner, below, err := r.destinations.locate(ctx, one.rse, &url.Location, url.Path)
		if err != nil {
			return err
		}

		// Metadata may be a page about the file, or its source.
		switch deterministic, known := r.destinations.rses[one.rse]; {
		case owner != "" && owner != one.rse && !i.urlIsMeta:
			return otherOwnerError(owner, one.rse)
		case !known, deterministic:
		case one.pathIsSpare && i.urlIsMeta && owner != one.rse:
			r.warnOfLine(i.source, i.itemPosition, "url is not at the RSE, so it is only metadata, and file gives the path")
			return nil
		case url.Scheme == "":
			return itemError{fmt.Errorf("%q is not a URL: if it is a path, import its column with --column url=path", i.url)}
		default:
			if one.pathIsSpare && i.urlIsMeta && !strings.HasSuffix("/"+below, "/"+one.path) {
				r.warnOfLine(i.source, i.itemPosition, "url gives the path, and differs from file: if it is only metadata, add --column file=path")
			}
			one.url, one.path, one.pathIsSpare = url, "", false
			return nil
		}
	}

	if !i.urlIsMeta {
		r.addWarning(i, "columns that are not imported: url, which counts only at an RSE that is not deterministic", "")
	}
	return nil
}

func otherOwnerError(owner, rse string) error {
	return itemError{fmt.Errorf("the URL is in the folder of %s, so it is no copy at %s: import it with that RSE, "+
		"or if a column has only the sources of the files, ignore it with --column 'TITLE='", owner, rse)}
}

// checkOwnerOfPFN refuses a PFN in the folder of another RSE. The server would accept it if that folder lies inside
// the replica's RSE.
func (r *importRun) checkOwnerOfPFN(ctx context.Context, i *item, one *replica) error {
	owner, err := r.otherOwnerOfPFN(ctx, one)
	switch {
	case err != nil, owner == "":
		return err
	case one.isFromRow:
		return otherOwnerError(owner, one.rse)
	}

	// A dumped catalogue may have had the replica before it got the other RSE.
	return r.doubt(i, fmt.Sprintf("the PFN at %s is in the folder of %s", one.rse, owner))
}

// checkOwnerOfPath doubts a path that leads into the folder of an RSE inside the replica's RSE.
func (r *importRun) checkOwnerOfPath(ctx context.Context, i *item, one *replica) error {
	owner, err := r.otherOwnerOfPFN(ctx, one)
	if err != nil {
		return err
	}
	if owner == "" {
		return nil
	}
	return r.doubt(i, fmt.Sprintf("the path at %s is in the folder of %s", one.rse, owner))
}

// otherOwnerOfPFN returns the RSE in whose folder a replica's PFN lies, or "" if that is not another RSE.
func (r *importRun) otherOwnerOfPFN(ctx context.Context, one *replica) (string, error) {
	if one.pfn == "" || len(r.destinations.rses) == 1 {
		return "", nil
	}

	pfn := listing.ReadPFN(one.pfn)
	owner, _, err := r.destinations.locate(ctx, one.rse, &pfn, pfn.Path)
	if owner == one.rse {
		return "", err
	}
	return owner, err
}

// locateURL gives a replica the path of its URL, and a file without another name the name at that path.
func (r *importRun) locateURL(ctx context.Context, i *item, one *replica) (err error) {
	url := one.url
	if strings.HasSuffix(url.Path, "/") {
		return itemError{fmt.Errorf("%q is a folder: add the name of the file to it", url.Path)}
	}
	if one.path, err = r.pathAtRSE(ctx, i, one); err != nil {
		return err
	}

	if url.Written != "" || url.Doubt != nil {
		_, url.literalPath = r.destinations.sites.Locate(one.rse, &url.Location, cmp.Or(url.Written, url.Path))
	}

	folder := r.folderOfRSE(one)
	if folder != "" && url.literalPath != "" && !isFile(folder, one.path) && isFile(folder, url.literalPath) {
		one.path, url.Written, url.Doubt = url.literalPath, "", nil
	}

	if url.literalName = i.file.Name; url.namesFile {
		i.file.Name = nameAtPath(i.file.Scope, path.Clean(one.path), one.at)
		url.literalName = nameAtPath(i.file.Scope, path.Clean(cmp.Or(url.literalPath, one.path)), one.at)
	}
	if url.Written == "" && url.Doubt == nil {
		one.url = nil // only the others are compared later, so this one need not stay in memory
	}

	if i.stored && folder != "" {
		findLocal(i, one.path, []string{folder})
	} else if i.stored {
		findLocal(i, url.Path, []string{"."})
	}
	return nil
}

// folderOfRSE returns the folder on this host that stands for a replica's RSE, or "".
func (r *importRun) folderOfRSE(one *replica) string {
	return cmp.Or(localFolder(one.at), r.cfg.Folder)
}

func isFile(folder, relative string) bool {
	info, err := os.Stat(filepath.Join(folder, filepath.FromSlash(relative)))
	return err == nil && info.Mode().IsRegular()
}

// pathAtRSE returns the path of a replica's URL below the folder of its RSE.
func (r *importRun) pathAtRSE(ctx context.Context, i *item, one *replica) (string, error) {
	whole := one.url.Path
	owner, below, err := r.destinations.locate(ctx, one.rse, &one.url.Location, whole)
	switch {
	case err != nil:
		return "", err
	case owner == one.rse:
		return strings.ReplaceAll("/"+below, "/./", "/")[1:], nil
	case owner != "":
		return "", otherOwnerError(owner, one.rse)
	case errors.Is(one.url.Doubt, listing.ErrUnusableURL):
		return "", itemError{one.url.Doubt}
	}

	below, found := relativePath(whole, filepath.FromSlash(whole), r.cfg.Folder, localFolder(one.at), one.at)
	if !found {
		return "", itemError{fmt.Errorf("the URL's path %s is not in the folder of %s: add its protocol to the RSE", whole, one.rse)}
	}
	if one.url.Scheme == "file" && r.cfg.Folder != "" {
		return below, nil
	}
	return below, r.doubt(i, fmt.Sprintf("%s://%s is not a server of %s: if it is another name of that storage, add its protocol to the RSE",
		one.url.Scheme, one.url.Server(), one.rse))
}

// previewURLs checks the URLs of an item without a cluster, and shows them as PFNs.
func (r *importRun) previewURLs(i *item) error {
	for n := range i.replicas {
		if one := &i.replicas[n]; one.url != nil {
			one.pfn = one.url.Scheme + "://" + one.url.Server() + "/" + strings.TrimLeft(one.url.Path, "/")
			if err := r.judgeURL(i, one.url); err != nil {
				return err
			}
		}
	}
	return nil
}

// judgeURL refuses a URL whose path may not lead to the file.
func (r *importRun) judgeURL(i *item, url *replicaURL) error {
	switch {
	case errors.Is(url.Doubt, listing.ErrUnusableURL):
		return itemError{url.Doubt}
	case errors.Is(url.Doubt, listing.ErrQuery): // it may be a signature of an unknown kind
		query := url.Written[strings.IndexByte(url.Written, '?'):]
		r.unsignMetadata(i, func(text string) string { return strings.TrimSuffix(text, query) })
		fallthrough
	case url.Doubt != nil:
		return r.doubt(i, url.Doubt.Error())
	case strings.Contains(url.Written, "?"):
		r.addWarning(i, "the signatures of URLs are not stored in PFNs, so readers need their own access to the storage", "")
	case strings.Contains(strings.ToUpper(url.Written), "%2F"):
		r.warnOfLine(i.source, i.itemPosition, "%2F in a URL is taken as /: check that the server accepts both")
	}
	return nil
}

// warnOfPFN warns of a PFN that looks like a URL.
func (r *importRun) warnOfPFN(i *item, one *replica) {
	if one.listed || !strings.ContainsAny(one.pfn, "%?,; ") {
		return
	}

	url := listing.ReadLocation(one.pfn)
	if url.Scheme != "file" && (url.Written != "" || errors.Is(url.Doubt, listing.ErrUnusableURL)) {
		r.warnOfLine(i.source, i.itemPosition, "PFNs have escapes such as %20, a query or several URLs, but a PFN is literal text: "+
			"if the column holds URLs, import it with --column 'TITLE=url'")
	}
}

// urlReplica returns the item's replica whose URL has escapes, a query or a doubt, or nil.
func (i *item) urlReplica() *replica {
	for n := range i.replicas {
		if one := &i.replicas[n]; one.at != nil && one.url != nil && (one.url.Written != "" || one.url.Doubt != nil) {
			return one
		}
	}
	return nil
}

// compareURLs keeps the names and paths that the catalogue has in the literal form of a URL, so that a repeated import
// adds no second file. It refuses the other items whose URL is doubtful, and returns the rest.
func (r *importRun) compareURLs(ctx context.Context, items []*item) ([]*item, error) {
	var dids []client.DIDName
	var schemes []string
	for _, i := range items {
		if one := i.urlReplica(); one != nil {
			dids = append(dids, slices.Compact([]client.DIDName{i.didName(), {Scope: i.file.Scope, Name: one.url.literalName}})...)
			if len(one.at.Protocols) > 0 && !slices.Contains(schemes, one.at.Protocols[0].Scheme) {
				schemes = append(schemes, one.at.Protocols[0].Scheme)
			}
		}
	}

	known, err := r.lookUpDIDs(ctx, dids)
	if err != nil {
		return nil, err
	}
	files := slices.DeleteFunc(dids, func(name client.DIDName) bool { return known[name].Type != "FILE" })
	if err := r.lookUpReplicas(ctx, files, known, schemes...); err != nil {
		return nil, err
	}

	return slices.DeleteFunc(items, func(i *item) bool {
		err := r.compareURL(i, known)
		if err != nil {
			r.refuseItem(i, "", err)
		}
		return err != nil
	}), nil
}

func (r *importRun) compareURL(i *item, known map[client.DIDName]knownDID) (err error) {
	one := i.urlReplica()
	if one == nil {
		return nil
	}

	// A file with the literal name and other content is another file: a list may have both a%20b and a%2520b.
	d := known[client.DIDName{Scope: i.file.Scope, Name: one.url.literalName}]
	keepsName := known[i.didName()].Type == "" && d.Type == "FILE" && (i.unsized != nil || d.checkAgrees(&i.file) == nil)
	if keepsName {
		i.file.Name = one.url.literalName
	}

	keepsPath := slices.ContainsFunc(known[i.didName()].pfns, func(pfn string) bool {
		stored, found := one.at.WholePathOfPFN(pfn)
		return found && stored == "/"+one.url.literalPath
	})
	if !keepsPath {
		err = r.judgeURL(i, one.url)
	} else if !one.at.Deterministic {
		one.pfn, err = pfnOf(one.at, one.url.literalPath, i.pathNames)
	}

	if err == nil && (keepsName || keepsPath) && one.url.literalPath != one.path {
		r.warnOfLine(i.source, i.itemPosition, "names or paths are already registered with the literal text of their URL, and stay so: "+
			"if such a file cannot be downloaded, remove it with dapple replica delete, and import it again")
	}
	return err
}
