package rucio

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

// PathFiles reads the body of POST /dirac/addfiles: at most limit files whose names are paths, in at most
// limit collections. If a file is named twice, the first entry counts.
func (f *Fields) PathFiles(limit int) (*command.AddFilesWithParents, error) {
	raw, err := f.Required("lfns")
	if err != nil {
		return nil, err
	}
	items, err := DecodeItems[Object](raw, "lfns", limit)
	if err != nil {
		return nil, err
	}
	ignore := f.FlexibleBool("ignore_availability", false)
	if f.Err != nil {
		return nil, f.Err
	}
	metadata, err := f.OptionalObject("parents_metadata")
	if err != nil {
		return nil, err
	}
	r := pathReader{
		add: &command.AddFilesWithParents{}, rses: map[string]*command.AddReplicas{}, seen: map[pathKey]bool{},
		metadata: metadata, limit: limit,
	}
	for _, item := range items {
		if err := r.addFile(f.Open(item), ignore); err != nil {
			return nil, err
		}
	}
	return r.add, nil
}

// pathKey identifies a file or collection in a request. It includes the type, because a request may use one
// name as both a dataset and a container, which the command then refuses.
type pathKey struct {
	name string
	kind command.DIDType
}

type pathReader struct {
	add      *command.AddFilesWithParents
	rses     map[string]*command.AddReplicas
	seen     map[pathKey]bool
	metadata Object
	limit    int
}

func (r *pathReader) addFile(item *Fields, ignore bool) error {
	rse := item.RequiredString("rse")
	if item.Err != nil {
		return item.Err
	}
	f, err := newPathFile(item)
	if err != nil || r.seenBefore(f.Name, command.TypeFile) {
		return err
	}
	at := r.rses[rse]
	if at == nil {
		at = &command.AddReplicas{Rse: rse, IgnoreAvailability: ignore}
		r.rses[rse] = at
		r.add.Replicas = append(r.add.Replicas, at)
	}
	at.Files = append(at.Files, f)
	return r.addParents(f.Name)
}

func newPathFile(item *Fields) (*command.NewFile, error) {
	f := &command.NewFile{}
	var err error
	if f.Name = item.RequiredString("lfn"); item.Err != nil {
		return nil, item.Err
	}
	segments := strings.Split(f.Name, "/")
	if len(segments) < 4 || segments[0] != "" || strings.Contains(f.Name, "//") || strings.HasSuffix(f.Name, "/") {
		return nil, command.Errorf(command.CodeInvalidPath, "lfn '%.256s' is not a path like /vo/scope/dataset/file", f.Name)
	}
	f.Scope = scopeOfPath(f.Name)
	if err := validateDID(f.Scope, f.Name); err != nil {
		return nil, err
	}
	item.RequireValue("bytes")
	if f.Bytes = item.OptionalUint("bytes", did.MaxFileBytes, 0); item.Err != nil {
		return nil, item.Err
	}
	if f.Adler32, err = readChecksum(item.Use("adler32"), "adler32", adlerPattern); err != nil {
		return nil, err
	}
	if f.Pfn = item.OptionalString("pfn"); item.Err != nil {
		return nil, item.Err
	}
	if f.MetaRecord, err = ReadMetadata(item.Use("meta")); err != nil {
		return nil, err
	}
	if !item.Has("guid") {
		return f, nil
	}

	value, err := CompactJSON(item.Raw("guid"))
	if err != nil {
		return nil, err
	}
	guid, err := MetadataWithKey("guid", value)
	f.MetaRecord = command.Metadata(f.MetaRecord).With(guid)
	return f, err
}

// scopeOfPath returns the scope of a file or collection whose name is a path: the second segment, or
// the first if there is no other. Rucio calls this algorithm dirac.
func scopeOfPath(name string) string {
	vo, rest, below := strings.Cut(name[1:], "/")
	if !below {
		return vo
	}
	scope, _, _ := strings.Cut(rest, "/")
	return scope
}

// addParents adds the directories of a file's path to the command, as collections to create: the innermost as a
// dataset, and then those above it as containers.
func (r *pathReader) addParents(name string) error {
	for kind := command.TypeDataset; ; kind = command.TypeContainer {
		name = name[:strings.LastIndexByte(name, '/')]
		if name == "" || r.seenBefore(name, kind) {
			return nil
		}
		if len(r.add.Parents) == r.limit {
			return command.Errorf(command.CodeTooManyItems,
				"the files are in more than %d datasets and containers: send them in parts (--max-items)", r.limit)
		}
		c := &command.NewCollection{Scope: scopeOfPath(name), Name: name, Type: uint32(kind)}
		if r.metadata.Has(name) {
			var err error
			if c.MetaRecord, err = ReadMetadata(Object{"meta": r.metadata[name]}); err != nil {
				return err
			}
		}
		r.add.Parents = append(r.add.Parents, c)
	}
}

// seenBefore reports whether the request has already named a DID, and records it.
func (r *pathReader) seenBefore(name string, kind command.DIDType) bool {
	key := pathKey{name, kind}
	if r.seen[key] {
		return true
	}
	r.seen[key] = true
	return false
}
