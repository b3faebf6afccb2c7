package importer

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// row holds the columns of an imported table that have no direct counterpart in the importer's other input format,
// one JSON object per line. A JSON line that was converted from a table may have these fields too.
type row struct {
	DID      string   `json:"did"`
	Size     sizeText `json:"size"`
	Checksum string   `json:"checksum"`
	RSE      string   `json:"rse"`
	State    string   `json:"state"`
	PFN      string   `json:"pfn"`
	Path     string   `json:"path"` // below the prefix of the RSE

	dataset string // SCOPE:NAME, or a name in the scope of the file
	sha256  string // from the column or key checksum
	listed  bool   // set if state, RSE and PFN were parsed from one table cell, as a listing of replicas prints them
	dumped  bool   // set if the row comes from one of Rucio's replica dumps, which have no header
	// pathIsName is set if the row has neither a name nor a DID, so that its path serves as the file's name.
	pathIsName bool
	// nameIsPath is set if the name comes from a column with a spare title.
	nameIsPath bool
	// url is the URL that says where the file is, or nil.
	url *replicaURL
	// hasWindowsPath is set if only backslashes separate the folders of the path.
	hasWindowsPath bool
	calledSHA256   bool // set if the entry names the algorithm of sha256
	meta           map[string]any
}

func (r *row) setMeta(key string, value any) {
	if r.meta == nil {
		r.meta = map[string]any{}
	}
	r.meta[key] = value
}

// completeName fills in the scope and name of a row from its DID or path. standard is the default
// scope, or "".
func (l *line) completeName(standard string) error {
	if l.pathIsName = l.Name == "" && l.DID == ""; l.pathIsName {
		l.Name = cmp.Or(l.Path, l.PFN)
	}
	l.takeURL()
	l.hasWindowsPath = isWindowsPath(l.Path) || (l.nameIsPath && isWindowsPath(l.Name))

	// Remove the leading ./ that the find command writes.
	l.Name, l.Path = strings.TrimPrefix(l.Name, "./"), strings.TrimPrefix(l.Path, "./")
	if scope, _, found := strings.Cut(l.Name, ":"); found && l.DID == "" && l.Scope == "" && !l.pathIsName && !l.isNamedByURL() && scope == cmp.Or(standard, scope) {
		l.DID, l.Name = l.Name, ""
	}
	if l.DID != "" {
		scope, name, found := strings.Cut(l.DID, ":")
		if !found {
			return fmt.Errorf("the DID %q is not SCOPE:NAME", l.DID)
		}
		if err := cmp.Or(setIfConsistent(&l.Scope, scope), setIfConsistent(&l.Name, name)); err != nil {
			return err
		}
	}
	l.Scope = cmp.Or(l.Scope, standard)
	return nil
}

// takeURL moves a URL from the column that says where the file is to the field url.
func (l *line) takeURL() {
	switch {
	case l.pathIsName && l.Path == "" && listing.IsURL(l.PFN):
		l.url, l.PFN = &replicaURL{Location: listing.ReadPFN(l.PFN), namesFile: true}, ""
	case l.PFN != "" && l.PFN != l.Name:
		return
	case listing.IsURL(l.Path):
		l.url, l.Path = &replicaURL{Location: listing.ReadLocation(l.Path), namesFile: l.Path == l.Name}, ""
	case l.Path == "" && listing.IsURL(l.Name):
		l.url, l.PFN = &replicaURL{Location: listing.ReadLocation(l.Name), namesFile: true}, ""
	}

	if l.isNamedByURL() {
		l.Name = strings.TrimLeft(l.url.Path, "/") // until the RSE's folder is known
	}
}

func (l *line) isNamedByURL() bool { return l.url != nil && l.url.namesFile }

func isWindowsPath(path string) bool {
	return strings.Contains(path, `\`) && !strings.Contains(path, "/")
}

// normalizeRow normalizes a line that came from a table row: it splits the DID and the dataset into
// scope and name, and parses the checksum. scope is the default scope.
func (l *line) normalizeRow(scope string) error {
	if err := l.completeName(scope); err != nil {
		return err
	}
	if l.dataset != "" {
		scope, name, found := strings.Cut(l.dataset, ":")
		if !found {
			scope, name = l.Scope, l.dataset
		}
		l.Dataset = &lineDataset{Scope: scope, Name: name}
	}
	if l.Checksum != "" {
		if err := setChecksum(l, listing.Checksum, l.Checksum); err != nil {
			return err
		}
	}
	return setIfConsistent(&l.Bytes, l.Size)
}

// setIfConsistent sets *to to value, unless value is empty. It returns an error if *to already has
// a different value.
func setIfConsistent[T ~string](to *T, value T) error {
	if value == "" || *to == value {
		return nil
	}
	if *to != "" {
		return fmt.Errorf("it is both %q and %q: if one of two columns means something else, ignore it with --column 'TITLE='", *to, value)
	}
	*to = value
	return nil
}

// toReplica returns the replica that the row describes.
func (l *line) toReplica() replica {
	one := replica{rse: l.RSE, state: l.State, pfn: l.PFN, listed: l.listed, isFromRow: true, url: l.url, hasWindowsPath: l.hasWindowsPath}
	switch {
	case l.PFN != "", l.url != nil:
	case l.nameIsPath:
		one.path, one.pathIsSpare = l.Name, true
	default:
		one.path = l.Path
	}
	return one
}
