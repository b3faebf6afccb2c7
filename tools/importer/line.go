package importer

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// line is the decoded input for one file: the JSON object that docs/reference/formats.md describes,
// or a line of a replica listing.
type line struct {
	Scope    string        `json:"scope"`
	Name     string        `json:"name"`
	Bytes    sizeText      `json:"bytes"`
	Adler32  string        `json:"adler32"`
	MD5      string        `json:"md5"`
	SHA256   any           `json:"sha256"`
	Created  string        `json:"created_at"`
	Replicas []lineReplica `json:"replicas"`
	Dataset  *lineDataset  `json:"dataset"`
	Datasets []lineDataset `json:"datasets"`
	// PathNames is set if the file's scope accepts any file path as a DID name.
	PathNames bool                       `json:"path_names"`
	Meta      map[string]json.RawMessage `json:"meta"`

	row

	// A line in the format of the API's replica listing describes the file's replicas in the following fields,
	// instead of in the field Replicas.
	RSEs   map[string][]string `json:"rses"`
	States map[string]string   `json:"states"`
	PFNs   map[string]linePFN  `json:"pfns"`

	// These keys of replica listings are ignored. Unknown keys are refused, because they may be
	// misspelt.
	Parents    json.RawMessage `json:"parents"`
	Versions   json.RawMessage `json:"versions"`
	SpaceToken json.RawMessage `json:"space_token"`
}

// sizeText is a size as a JSON number, or as a string in any form that a table may have, such as "6 B".
type sizeText string

// UnmarshalJSONFrom decodes a number or a string. It uses the line's decoder, so that an error names the key.
func (s *sizeText) UnmarshalJSONFrom(decoder *jsontext.Decoder) error {
	if decoder.PeekKind() != jsontext.KindNumber {
		return jsonv2.UnmarshalDecode(decoder, (*string)(s))
	}

	number, err := decoder.ReadValue()
	*s = sizeText(number)
	return err
}

type lineDataset struct {
	Scope     string                     `json:"scope"`
	Name      string                     `json:"name"`
	PathNames bool                       `json:"path_names"`
	Meta      map[string]json.RawMessage `json:"meta"`
}

type lineReplica struct {
	RSE   string `json:"rse"`
	State string `json:"state"`
	PFN   string `json:"pfn"`
}

// linePFN holds the only detail of a PFN that the importer needs from a replica listing: its network domain.
type linePFN struct{ Domain string }

// UnmarshalJSONFrom decodes the key "domain" (the PFN's network domain, such as "wan"), and ignores all other keys.
func (p *linePFN) UnmarshalJSONFrom(decoder *jsontext.Decoder) error {
	type lenient linePFN
	return jsonv2.UnmarshalDecode(decoder, (*lenient)(p), jsonv2.RejectUnknownMembers(false))
}

// item is a parsed file to import, with its position in the input.
type item struct {
	source int // index of the input from which the item was read, among all inputs of the import
	itemPosition
	file     client.NewFile
	replicas []replica
	datasets []client.DIDName
	meta     map[string]any
	// datasetMeta holds the metadata that the line sets on its datasets.
	datasetMeta []client.DIDMetadata
	// pathScopes are the scopes that the input line marks as accepting any file path as a DID name. pathNames is
	// set if the file's own scope is one of them.
	pathScopes []string
	pathNames  bool
	// spaced is an alternative reading of the same row of a tabular input, which keeps the spaces around the file's
	// name and path instead of trimming them. It is nil if the row has no such spaces.
	spaced *item
	// unsized is the reason why the file has no size, or nil. badDate is the error from parsing its
	// creation time, or nil.
	unsized, badDate error
	// dumped is set if the item comes from a dump of a catalogue's replicas, and stored if it comes from a listing
	// of a storage's files. unusable is set if that listing gives only a rounded size, or only a checksum that the
	// catalogue does not keep.
	dumped, stored, unusable bool
	// isKey is listing.Entry.IsKey.
	isKey bool
	// listsReplicas is set if the item comes from JSON with a list of replicas, as in a dump of files.
	listsReplicas bool
	// badSHA256 is set if the item's value for sha256 is no checksum.
	badSHA256 bool
	// calledSHA256 is set if the list names the algorithm of the SHA-256, and sha256IsMeta if --meta stores the value.
	calledSHA256, sha256IsMeta bool
	// fileHasChecksum is set if the item's checksums were left out, and its file has another.
	fileHasChecksum bool
	// local is the file on this host that a storage listing names, or "". sizeIsLocal is set if the size is that file's.
	local       string
	sizeIsLocal bool
	// endsInSpace is set if the item's line in a storage listing ends in white space, and padded if the others do too.
	endsInSpace, padded bool
	// url is the value in the column url, if another column names the file. urlIsMeta is set if --meta stores it.
	url       string
	urlIsMeta bool
	// doubts say why the entry may describe another file than it seems to.
	doubts []string
	// advice is added to the refusal of the item's replicas, or is "".
	advice string
	// refused is set if weighChecksums has refused the item.
	refused bool
}

// replica is one copy of a file to import. listed is set if the input is a catalogue's listing of replicas. The
// importer then registers the listed PFN only if the RSE cannot compute it from the file's name.
type replica struct {
	rse, state, pfn string
	listed          bool
	path            string // below the prefix of the RSE
	// isFromRow is set if the entry describes only this replica, as the row of a table does.
	isFromRow bool
	// pathIsSpare is set if the path only repeats the file's name, so that a deterministic RSE does not check it.
	pathIsSpare bool
	// hasWindowsPath is set if only backslashes separate the folders of the path.
	hasWindowsPath bool
	// url is the URL from which the path is to be derived, or nil.
	url *replicaURL
	// at is the replica's RSE, as read from the catalogue. It is read only if the replica has a path, the file's name
	// or SHA-256 depends on it, or the import is a dry run. It is nil otherwise.
	at *rse.RSE
}

// formatDID returns SCOPE:NAME for messages.
func (i *item) formatDID() string { return i.file.Scope + ":" + i.file.Name }

func (i *item) didName() client.DIDName {
	return client.DIDName{Scope: i.file.Scope, Name: i.file.Name}
}

// parseLine parses a line of JSON or of a replica dump.
func (o parseOptions) parseLine(text []byte) (*item, error) {
	if !utf8.Valid(text) {
		return nil, errors.New("the line is not in UTF-8: save the list in that encoding")
	}
	if text[0] != '{' && bytes.IndexByte(text, '\t') >= 0 {
		return parseDumped(string(text))
	}
	if text[0] != '{' {
		return nil, errors.New("not a line of an import: it is neither a JSON object, nor a line of a replica dump, nor below the header of a table. " +
			"A list of bare paths needs --scope and --rse")
	}
	if isStoredObject(text) {
		return o.parseStoredObject(text)
	}
	i, err := o.parseObject(text)
	if err != nil {
		return nil, o.explainKeys(text, err)
	}
	return i, o.checkKeysDiffer(text)
}

// parseObject parses a JSON object in the format of an import.
func (o parseOptions) parseObject(text []byte) (*item, error) {
	var l line
	var parts objectParts
	// Most objects have only the keys of a line, and are decoded once.
	hasFlags := len(o.Meta)+len(o.Renamings) > 0
	var err error
	if !hasFlags {
		err = decodeStrictly(text, &l)
	}
	if hasFlags || err != nil {
		if text, parts, err = o.splitObject(text); err != nil {
			return nil, err
		}
		l = line{}
		if err := decodeStrictly(text, &l); err != nil {
			if err = l.retryDecode(text, err); err != nil {
				return nil, fmt.Errorf("not a line of an import: %w", err)
			}
		}
	}

	if parts.location != "" {
		l.Name, l.nameIsPath = parts.location, true
	}
	l.meta, l.calledSHA256 = parts.meta, parts.calledSHA256 || listing.NamesSHA256(l.Checksum)
	for key, value := range l.Meta {
		if outer, found := parts.meta[key].(json.RawMessage); found && !bytes.Equal(outer, value) {
			return nil, repeatedKey(key)
		}
		l.setMeta(key, value)
	}
	i, err := o.buildItem(&l)
	if err != nil {
		return nil, err
	}
	i.url, i.urlIsMeta = parts.url, parts.urlIsMeta
	if l.SHA256 == nil {
		return i, nil
	}
	isMeta := o.MetaKey("sha256", false) != ""
	return i, i.setSHA256(fmt.Sprint(l.SHA256), isMeta)
}

func decodeStrictly(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return err
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return errors.New("more than one JSON value in a line")
	}
	return nil
}

// isUnknownField reports whether the JSON decoder has refused a key. It has no type for this error.
func isUnknownField(err error) bool { return strings.HasPrefix(err.Error(), "json: unknown field") }

// retryDecode handles the error from decoding a JSON line. If the error is that the key "dataset" holds a string
// instead of an object, it decodes the line again and accepts the string, as in a column of tabular input.
func (l *line) retryDecode(text []byte, err error) error {
	if isUnknownField(err) {
		return fmt.Errorf("%w: store a key with --meta KEY, explain it with --column 'KEY=MEANING', or ignore it with --column 'KEY='", err)
	}
	// Replace the message of a type error, because it names Go types that the user does not know.
	wrong, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err
	}
	if strings.EqualFold(wrong.Field, "dataset") && wrong.Value == "string" {
		*l = line{}
		named := struct {
			*line
			Dataset string `json:"dataset"`
		}{line: l}
		if err = decodeStrictly(text, &named); !errors.As(err, &wrong) {
			l.dataset = named.Dataset
			return err
		}
	}

	key := strings.ReplaceAll(wrong.Field, "~1", "/") // the decoder escapes the slashes of a PFN
	return fmt.Errorf("%s cannot be a %s", key, wrong.Value)
}

// buildItem validates a decoded line and converts it to an item.
func (o parseOptions) buildItem(l *line) (*item, error) {
	if err := l.normalizeRow(o.scope); err != nil {
		return nil, err
	}
	if l.Name == "" {
		return nil, errors.New("scope and name are required: the name is empty")
	}
	if l.Scope == "" {
		return nil, errors.New("scope and name are required: name the scope in the list, or with --scope")
	}
	i := &item{file: client.NewFile{Scope: l.Scope, Name: l.Name, Adler32: listing.FullAdler32(l.Adler32), MD5: l.MD5, SHA256: l.sha256}, meta: l.meta, dumped: l.dumped}
	i.calledSHA256, i.listsReplicas = l.calledSHA256, len(l.Replicas) > 0
	if err := i.setSize(l, len(o.Meta)+len(l.meta) > 0); err != nil {
		return nil, err
	}
	if err := o.convertLifetime(i); err != nil {
		return nil, err
	}
	i.setCreated(l.Created)
	if l.PathNames {
		i.pathScopes = []string{l.Scope}
	}
	if l.Dataset != nil {
		l.Datasets = append(l.Datasets, *l.Dataset)
	}
	for _, d := range l.Datasets {
		if d.Scope == "" || d.Name == "" {
			return nil, errors.New("a dataset needs a scope and a name")
		}
		if err := i.addDatasetMeta(&d); err != nil {
			return nil, err
		}
		if i.datasets = append(i.datasets, client.DIDName{Scope: d.Scope, Name: d.Name}); d.PathNames {
			i.pathScopes = append(i.pathScopes, d.Scope)
		}
	}
	return i, i.setReplicas(l, o)
}

var errNoSizeCell = fmt.Errorf("%w: fill its cell, or if another column has the size in bytes, choose it with --column 'TITLE=size'", errNoSize)

// setSize parses the size in a line. If optional is set, the size may be missing, and is later read
// from the catalogue.
func (i *item) setSize(l *line, optional bool) (err error) {
	switch {
	case l.Bytes == "" && optional:
		i.unsized = errNoSizeCell
		return nil
	case l.Bytes == "":
		return errors.New("bytes is required")
	}
	if i.file.Bytes, err = units.ParseFileSize(string(l.Bytes)); err != nil {
		return fmt.Errorf("bytes: %w", err)
	}
	if i.file.Bytes > math.MaxInt64 {
		return fmt.Errorf("bytes: %s is too large for a size in bytes", l.Bytes)
	}
	return listing.CheckShortAdler32(l.Adler32, i.file.Bytes)
}

// setCreated parses text as the file's creation time. It ignores an empty text, and a placeholder for a missing
// value such as "None" or "-".
func (i *item) setCreated(text string) {
	if listing.IsUnknown(text) {
		return
	}
	if at, err := apiTime(text); err != nil {
		i.badDate = fmt.Errorf("created_at: %w", err)
	} else {
		i.file.Meta = map[string]any{"created_at": at}
	}
}

// setReplicas copies the replicas of a line into the item. If the line names none, it uses the
// default RSE.
func (i *item) setReplicas(l *line, o parseOptions) error {
	for _, r := range l.Replicas {
		i.replicas = append(i.replicas, replica{rse: r.RSE, state: r.State, pfn: r.PFN})
	}
	if l.RSE != "" {
		i.replicas = append(i.replicas, l.toReplica())
	}
	i.addListedReplicas(l)
	switch {
	case len(i.replicas) > 0:
	case o.rse != "":
		l.RSE = o.rse
		i.replicas = append(i.replicas, l.toReplica())
	case len(o.Meta)+len(i.meta) == 0:
		return errors.New("no replicas: name the RSE in the list, or with --rse")
	case (l.PFN+l.Path+l.State != "" || l.url != nil) && !l.pathIsName && !l.isNamedByURL():
		return errors.New("no replicas: state, path and pfn describe a replica, so name the RSE in the list, or with --rse; to store the value as metadata, rename the column with --column")
	}
	seen := make([]string, 0, len(i.replicas))
	for n := range i.replicas {
		r := &i.replicas[n]
		if r.rse == "" {
			return errors.New("a replica needs an rse")
		}
		if slices.Contains(seen, r.rse) {
			return fmt.Errorf("two replicas at %s", r.rse)
		}
		seen = append(seen, r.rse)
		var known bool
		if r.state, known = stateLetter(r.state); !known {
			return fmt.Errorf("replica at %s: no state %q: if the column means something else, ignore it with --column state=, or rename it", r.rse, r.state)
		}
	}
	return nil
}

// addListedReplicas copies the replicas from a line of a replica listing into the item. It skips an RSE that holds
// the file only inside a ZIP archive, because that is a replica of the archive, not of the file.
func (i *item) addListedReplicas(l *line) {
	rses := slices.AppendSeq(slices.Collect(maps.Keys(l.RSEs)), maps.Keys(l.States))
	slices.Sort(rses)
	for _, rse := range slices.Compact(rses) {
		r, pfns := replica{rse: rse, state: l.States[rse], listed: true}, l.RSEs[rse]
		if own := slices.IndexFunc(pfns, func(pfn string) bool { return l.PFNs[pfn].Domain != "zip" }); own >= 0 {
			r.pfn = pfns[own]
		} else if len(pfns) > 0 {
			continue
		}
		i.replicas = append(i.replicas, r)
	}
}

// stateLetter returns the letter of a replica state that is given by its name or its letter, and
// whether the state exists. An empty text means available.
func stateLetter(text string) (string, bool) {
	if text == "" {
		return string(rune(command.StateAvailable)), true
	}
	state, known := command.ParseReplicaState(text)
	if !known {
		return text, false
	}
	return string(rune(state)), true
}
