package importer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// The spare titles name the file only if no other column does, because many tables use them for something else.
const (
	titleFile = listing.TitleFile
	titleURL  = listing.TitleURL
)

// spareTitles are in the order of their precedence.
var spareTitles = []string{titleFile, titleURL}

// findSpareTitle returns the column that has a spare title and no meaning from Config.Columns, or -1. A column that
// Config.Columns calls url replaces one with that title.
func (o parseOptions) findSpareTitle(titles []string, spare string) int {
	found := -1
	for n, title := range titles {
		switch r := o.findRenaming(titles, n); {
		case r != nil && r.meaning == titleURL && spare == titleURL:
			return n
		case r == nil && found < 0 && strings.EqualFold(title, spare):
			found = n
		}
	}
	return found
}

// withSpareTitle returns the table with a spare title as the column of names. It returns t if t needs or has none.
func (t *table) withSpareTitle() *table {
	if t == nil || t.nameColumn() >= 0 || len(t.titles) == 1 {
		return t
	}
	for _, spare := range spareTitles {
		n := t.findSpareTitle(t.titles, spare)
		if n < 0 {
			continue
		}
		named := *t
		named.columns, named.keys = slices.Clone(t.columns), slices.Clone(t.keys)
		named.columns[n], named.keys[n] = column{columnName, setLocation}, t.metaKey(t.titles[n], true)
		for n := range named.columns {
			if named.isStored(n) {
				named.known++
			}
		}
		return &named
	}
	return t
}

// findURLColumn returns the column url if it may have the PFNs of files that another column names, or -1.
func (t *table) findURLColumn() int {
	n := t.findSpareTitle(t.titles, titleURL)
	if n < 0 || t.columns[n].set != nil || t.findColumn(columnPFN) >= 0 || t.findColumn(columnPath) >= 0 {
		return -1
	}
	return n
}

// mayHaveSpareKey reports quickly whether a JSON object may have a spare title as a key.
func mayHaveSpareKey(text []byte) bool {
	text = bytes.ToLower(text)
	return bytes.Contains(text, []byte(`"`+titleFile+`"`)) || bytes.Contains(text, []byte(`"`+titleURL+`"`))
}

// takeSpareKey removes the key that names the file from a JSON object without another name, and returns its value.
func (o parseOptions) takeSpareKey(all map[string]json.RawMessage, titles []string) (location string) {
	if o.hasNameKey(titles) {
		return ""
	}
	for _, spare := range spareTitles {
		n := o.findSpareTitle(titles, spare)
		if n >= 0 && json.Unmarshal(all[titles[n]], &location) == nil {
			if r := o.findRenaming(titles, n); r != nil {
				r.used = true
			}
			delete(all, titles[n])
			break
		}
	}
	return location
}

// urlHost matches the part of a URL before its path.
var urlHost = regexp.MustCompile(wholeURL.String() + `[^/]*`)

// pathOfURL returns all that follows the host of a URL, without leading slashes.
func pathOfURL(address string) string {
	return strings.TrimLeft(address[len(urlHost.FindString(address)):], "/")
}

// setLocation reads a value that both names a file and says where it is: a path or a URL.
func setLocation(l *line, cell string) error {
	if wholeURL.MatchString(cell) {
		l.namedByURL = true
		return cmp.Or(setIfConsistent(&l.PFN, cell), setName(l, pathOfURL(cell)))
	}
	l.nameIsPath = true
	return setName(l, cell)
}

// nameAfterURL gives a file that only its URL names the name that a storage listing would give it.
func nameAfterURL(i *item, one *replica) error {
	relative, found := belowPrefix("/"+i.file.Name, one.at)
	if !found {
		return itemError{fmt.Errorf("the URL %s is not in the folder of %s: add its protocol to the RSE, or give the file a name in another column", one.pfn, one.rse)}
	}
	i.file.Name = nameAtPath(i.file.Scope, relative, one.at)
	return nil
}

// useURLColumn takes the value of the column url as the PFN of a replica that would be refused without one.
func (r *importRun) useURLColumn(ctx context.Context, i *item) error {
	if i.url == "" {
		return nil
	}
	if r.destinations != nil && len(i.replicas) > 0 && !strings.HasPrefix(i.file.Name, "/") {
		if deterministic, known := r.destinations.rses[i.replicas[0].rse]; known && !deterministic {
			return r.locateByURL(ctx, i, &i.replicas[0])
		}
	}
	if !i.urlIsMeta {
		r.addWarning(i, "columns that are not imported: url, which counts only at an RSE that is not deterministic", "")
	}
	return nil
}

// locateByURL makes the item's URL the PFN of a replica. If the URL is metadata too, and the column file gives a path,
// the URL may instead be a page about the file.
func (r *importRun) locateByURL(ctx context.Context, i *item, one *replica) error {
	if one.pathIsSpare && i.urlIsMeta {
		at, err := r.destinations.readRSE(ctx, one.rse)
		if err != nil {
			return err
		}
		pfn, _ := pfnOfURL(i.url) // decodeURLs reports the error
		path, isThere := at.WholePathOfPFN(cmp.Or(pfn, i.url))
		if !isThere {
			r.warnOfLine(i.source, i.itemPosition, "url is not at the RSE, so it is only metadata, and file gives the path")
			return nil
		}
		if !strings.HasSuffix("/"+path, "/"+one.path) {
			r.warnOfLine(i.source, i.itemPosition, "url gives the path, and differs from file: if it is only metadata, add --column file=path")
		}
	}
	one.pfn, one.path, one.isURL = i.url, "", true
	return nil
}
