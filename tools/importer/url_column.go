package importer

import (
	"context"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/signedurl"
	"github.com/dapple-catalogue/dapple/client"
)

// A PFN is literal text, whereas the path of a web URL has escapes and ends at a query. This file converts the values
// of the column url to PFNs.

var webSchemes = []string{"http", "https", "dav", "davs"}

var (
	webURL    = regexp.MustCompile(`^(?i:https?|davs?)://`)
	secondURL = regexp.MustCompile(`(?s)://.*[\s,;|'"][A-Za-z][A-Za-z0-9+]*://`)
	urlEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)
	// objectVersion matches the parameters with which a signed URL selects one version of an object.
	objectVersion = regexp.MustCompile(`(^|&)(versionId|generation)=`)
)

var errQuery = errors.New("the URL has a query, which a replica cannot store: " +
	"remove it if the server sends the same file without it, or write a ? of the file's name as %3F")

// pfnOfURL returns the PFN of the file that a URL names. A path with an invalid escape counts as literal text.
func pfnOfURL(address string) (string, error) {
	if secondURL.MatchString(address) {
		return "", errors.New("the cell has several URLs: give each copy a line of its own, with its RSE")
	}
	if !webURL.MatchString(address) {
		return address, nil
	}
	bare, query, _ := strings.Cut(address, "?")
	if bare != signedurl.Strip(address) || objectVersion.MatchString(query) {
		return "", errQuery
	}
	host := urlHost.FindString(bare)
	if path, err := url.PathUnescape(bare[len(host):]); err == nil {
		bare = host + path
	}
	if !names.IsPlainText(bare) {
		return "", errors.New("the URL's escapes stand for control characters, or are not in UTF-8: rename the file, or write a % of its name as %25")
	}
	return bare, nil
}

// writtenURL is a URL that differs from its PFN, or has none.
type writtenURL struct {
	text string
	// refusal says why the URL has no PFN, or is nil. It counts unless the text is already registered.
	refusal error
}

// decodeURLs replaces the item's URL with its PFN, and warns of PFNs that look like URLs.
func (r *importRun) decodeURLs(i *item) {
	for n := range i.replicas {
		one := &i.replicas[n]
		if one.pfn == "" || one.listed {
			continue
		}
		pfn, err := pfnOfURL(one.pfn)
		if one.isURL && err == nil {
			r.warnOfURL(i, one.pfn)
		}
		switch {
		case pfn == one.pfn:
		case !one.isURL:
			r.warnOfLine(i.source, i.itemPosition, "PFNs have escapes such as %20, a query or several URLs, but a PFN is literal text: "+
				"if the column holds URLs, import it with --column 'TITLE=url'")
		case err != nil:
			one.written = &writtenURL{one.pfn, err}
		default:
			one.written, one.pfn = &writtenURL{text: one.pfn}, pfn
		}
		if one.namesFile {
			i.file.Name = pathOfURL(one.pfn)
		}
	}
}

// warnOfURL warns if the PFN of a URL may not lead to the file.
func (r *importRun) warnOfURL(i *item, address string) {
	bare, _, signed := strings.Cut(address, "?")
	switch _, err := url.PathUnescape(bare); {
	case !webURL.MatchString(address):
	case strings.Contains(bare, "#"):
		r.warnOfLine(i.source, i.itemPosition, "a # in a URL is taken as part of the path: if it begins a fragment, remove that")
	case err != nil && urlEscape.MatchString(bare):
		r.warnOfLine(i.source, i.itemPosition, "URLs have a % that begins no escape, so their escapes are not decoded: write that % as %25")
	case strings.Contains(strings.ToUpper(bare), "%2F"):
		r.warnOfLine(i.source, i.itemPosition, "%2F in a URL is taken as /: check that the server accepts both")
	case signed:
		r.addWarning(i, "the signatures of URLs are not stored in PFNs, so readers need their own access to the storage", "")
	}
}

// urlReplica returns the item's replica whose URL differs from its PFN, or nil.
func (i *item) urlReplica() *replica {
	for n := range i.replicas {
		if i.replicas[n].written != nil {
			return &i.replicas[n]
		}
	}
	return nil
}

// literalName returns the name that the file would have if the URL of a replica were literal text.
func (i *item) literalName(one *replica) client.DIDName {
	name := i.didName()
	if one.namesFile && one.at != nil {
		if relative, found := belowPrefix("/"+pathOfURL(one.written.text), one.at); found {
			name.Name = nameAtPath(name.Scope, relative, one.at)
		}
	}
	return name
}

// compareURLs keeps the names and paths that the catalogue has in the literal form of a URL, so that a repeated import
// adds no second file. It refuses the other items whose URL has no PFN, and returns the rest.
func (r *importRun) compareURLs(ctx context.Context, items []*item) ([]*item, error) {
	var dids []client.DIDName
	for _, i := range items {
		r.dropQuery(i)
		if one := i.urlReplica(); one != nil {
			dids = append(dids, slices.Compact([]client.DIDName{i.didName(), i.literalName(one)})...)
		}
	}
	known, err := r.lookUpDIDs(ctx, dids)
	if err != nil {
		return nil, err
	}
	files := slices.DeleteFunc(dids, func(name client.DIDName) bool { return known[name].Type != "FILE" })
	if err := r.lookUpReplicas(ctx, files, known, webSchemes...); err != nil {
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

func (r *importRun) compareURL(i *item, known map[client.DIDName]knownDID) error {
	one := i.urlReplica()
	if one == nil {
		return nil
	}
	// A file with the literal name and other content is another file: a list may have both a%20b and a%2520b.
	literal := i.literalName(one)
	d := known[literal]
	keepsName := known[i.didName()].Type == "" && d.Type == "FILE" && (i.unsized != nil || d.checkAgrees(&i.file) == nil)
	if keepsName {
		i.file.Name = literal.Name
	}
	keepsPath := slices.ContainsFunc(known[i.didName()].pfns, one.isWrittenAs)
	switch {
	case keepsPath, keepsName && one.at.Deterministic:
		one.pfn = one.written.text
	case one.written.refusal != nil:
		return one.written.refusal
	case one.at != nil && !i.pathNames && strings.Contains(one.pfn, "?"):
		return errors.New("the URL's path has a ?, at which a PFN ends in this scope: import it into a scope whose names are paths")
	}
	if keepsName || keepsPath {
		r.warnOfLine(i.source, i.itemPosition, "names or paths are already registered with the literal text of their URL, and stay so: "+
			"if such a file cannot be downloaded, remove it with dapple replica delete, and import it again")
	}
	return nil
}

// dropQuery removes a query such as ?download=1 in a scope whose names are not paths, where a PFN ends at a ? anyway.
func (r *importRun) dropQuery(i *item) {
	one := i.urlReplica()
	if one == nil {
		return
	}
	address := one.written.text
	bare, query, _ := strings.Cut(address, "?")
	if !errors.Is(one.written.refusal, errQuery) || i.pathNames || one.namesFile || objectVersion.MatchString(query) {
		return
	}
	one.written.text = bare
	if one.pfn, one.written.refusal = pfnOfURL(bare); one.pfn == bare {
		one.written = nil
	}
	r.warnOfLine(i.source, i.itemPosition, "the query of a URL is not stored in its PFN: check that the server sends the same file without it")
	// The query may be a signature of an unknown kind.
	r.unsignMetadata(i, func(text string) string { return strings.ReplaceAll(text, address, bare) })
}

// isWrittenAs reports whether a PFN has the path that the replica's URL has as literal text.
func (one *replica) isWrittenAs(pfn string) bool {
	stored, found := one.at.WholePathOfPFN(pfn)
	written, _ := one.at.WholePathOfPFN(one.written.text)
	return found && stored == written
}
