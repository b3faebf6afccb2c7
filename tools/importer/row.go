package importer

import (
	"cmp"
	"fmt"
	"strings"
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
	// nameIsPath and namedByURL are set if the name comes from a path or a URL under a spare title.
	nameIsPath, namedByURL bool
	calledSHA256           bool // set if the entry names the algorithm of sha256
	meta                   map[string]any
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
		l.Name = l.Path
	}
	// Remove the leading ./ that the find command writes.
	l.Name, l.Path = strings.TrimPrefix(l.Name, "./"), strings.TrimPrefix(l.Path, "./")
	if scope, _, found := strings.Cut(l.Name, ":"); found && l.DID == "" && l.Scope == "" && !l.pathIsName && scope == cmp.Or(standard, scope) {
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
		if err := setChecksum("")(l, l.Checksum); err != nil {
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
	one := replica{rse: l.RSE, state: l.State, pfn: l.PFN, listed: l.listed, namesFile: l.namedByURL, isURL: l.namedByURL}
	switch {
	case l.PFN != "":
	case l.nameIsPath:
		one.path, one.pathIsSpare = l.Name, true
	default:
		one.path = l.Path
	}
	return one
}
