package rucio

import (
	"encoding/json"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// itemChunk is the maximum number of file structs that are allocated together while a request is decoded. The
// first ones are allocated singly, because most registrations have only one file.
const itemChunk = 128

// ignorableKeys are the keys of an item that POST, PUT or DELETE /replicas accepts and may not use. It is never modified.
var ignorableKeys = map[string]itemFields{
	"bytes": fieldBytes, "state": fieldState, "adler32": fieldAdler32, "md5": fieldMD5, "sha256": fieldSHA256, "pfn": fieldPFN,
	"type": fieldType, "meta": fieldMeta, "rules": fieldRules, "path": fieldPath, "tombstone": fieldTombstone,
	"error_message": fieldErrorMessage, "broken_rule_id": fieldBrokenRule, "broken_message": fieldBrokenMessage,
}

// factFields describe the stored file.
const factFields = fieldBytes | fieldAdler32 | fieldMD5 | fieldSHA256 | fieldPFN

// ReplicaWrite reads the body of one request that registers, changes or deletes replicas, and records the keys that
// its command does not use. The zero value is ready to use.
type ReplicaWrite struct {
	PathScopes PathScopes
	// Paths holds the key "path" of a registration's items, by their positions. The command has no such field.
	Paths map[int]string

	unusedFields itemFields
	keys         KeyRecord
}

// Ignored returns the keys of the body, and of its items, that the command does not use.
func (w *ReplicaWrite) Ignored() []string {
	w.keys.ignoreFields(w.unusedFields)
	return w.keys.Unused()
}

// ignoreFields records the keys of an item's fields as unused.
func (r *KeyRecord) ignoreFields(fields itemFields) {
	if fields == 0 {
		return
	}
	for key, field := range ignorableKeys {
		if fields&field != 0 {
			r.Ignore(key)
		}
	}
}

// use records that the command uses only the given fields of an item, besides its name and its version.
func (w *ReplicaWrite) use(item *fileItem, used itemFields) {
	w.unusedFields |= item.given &^ (used | fieldScope | fieldName | fieldVersion)
}

// filesAtRSE returns the required fields "rse" and "files".
func filesAtRSE(fields *Fields) (rse string, files json.RawMessage, err error) {
	if fields.Has("keep_copies") {
		return "", nil, command.Errorf(command.CodeInvalidValue, "'keep_copies' is not a key of the body: send DELETE /replicas?keep_copies=N")
	}
	if rse = fields.RequiredString("rse"); fields.Err != nil {
		return "", nil, fields.Err
	}
	files, err = fields.Required("files")
	return rse, files, err
}

// Registration reads a request that registers at most limit files at an RSE. On an error, the command is nil.
func (w *ReplicaWrite) Registration(fields Object, limit int) (*command.AddReplicas, error) {
	body := w.keys.Open(fields)
	rse, raw, err := filesAtRSE(body)
	if err != nil {
		return nil, err
	}
	files, err := w.readNewFiles(raw, limit)
	if err != nil {
		return nil, err
	}
	ignore := body.FlexibleBool("ignore_availability", false)
	if body.Err != nil {
		return nil, body.Err
	}
	return &command.AddReplicas{Rse: rse, Files: files, IgnoreAvailability: ignore}, nil
}

func (w *ReplicaWrite) readNewFiles(raw json.RawMessage, limit int) ([]*command.NewFile, error) {
	var (
		files   []*command.NewFile
		chunk   []fileItem
		scanner = itemScanner{b: raw, key: "files", what: "dids", conditional: true, replaces: true, skipsNulls: true}
	)
	next := func(int) *fileItem {
		if len(chunk) == 0 {
			chunk = make([]fileItem, min(max(1, len(files)), itemChunk))
		}
		item := &chunk[0]
		chunk = chunk[1:]
		return item
	}
	err := scanner.scanList(limit, next, func(i int, item *fileItem) error {
		if item.given&fieldBytes == 0 {
			return scanner.invalidItemError(i, "'bytes' is a required property")
		}
		if item.IfVersion = item.version; item.IfVersion != 0 && !item.Replace {
			return scanner.invalidItemError(i, "'if_version' is allowed only with \"replace\": true")
		}
		used := factFields | fieldState | fieldMeta
		if item.Tombstone != 0 { // null neither removes a tombstone nor prevents the RSE's default
			used |= fieldTombstone
		}
		w.use(item, used)
		w.notePath(len(files), item.path)
		files = append(files, &item.NewFile)
		return nil
	})
	if err == nil && len(files) == 0 {
		err = command.Errorf(command.CodeInvalidObject, "Problem validating dids: [] is too short")
	}
	return files, err
}

func (w *ReplicaWrite) notePath(item int, path string) {
	if path == "" {
		return
	}
	if w.Paths == nil {
		w.Paths = map[int]string{}
	}
	w.Paths[item] = path
}

// UsePaths records that Paths were compared with the computed ones, so they do not count as ignored.
func (w *ReplicaWrite) UsePaths() { w.unusedFields &^= fieldPath }

// StateChanges builds the command that changes the states of at most limit replicas at an RSE. The command is
// conditional if any file has if_version.
func (w *ReplicaWrite) StateChanges(fields Object, limit int) (command.Type, proto.Message, error) {
	rse, raw, err := filesAtRSE(w.keys.Open(fields))
	if err != nil {
		return 0, nil, err
	}
	files, versions, err := w.readStateChanges(raw, limit)
	update := &command.UpdateReplicaStates{Rse: rse, Files: files}
	if versions != nil {
		return command.TypeUpdateReplicaStatesIf, &command.UpdateReplicaStatesIf{Update: update, Versions: versions}, err
	}
	return command.TypeUpdateReplicaStates, update, err
}

func (w *ReplicaWrite) readStateChanges(raw json.RawMessage, limit int) ([]*command.ReplicaChange, []uint64, error) {
	var (
		files    []*command.ReplicaChange
		versions versionList
	)
	scanner := itemScanner{b: raw, key: "files", what: "dids", conditional: true}
	err := scanner.scanList(limit, newItem, func(i int, item *fileItem) error {
		if item.given&fieldState == 0 {
			return scanner.invalidItemError(i, "'state' is a required property")
		}
		change := &command.ReplicaChange{
			Scope: item.Scope, Name: item.Name, State: item.State, Path: item.path, Adler32: item.Adler32, Md5: item.Md5, Sha256: item.Sha256,
			Tombstone: item.Tombstone,
		}
		// A tombstone is refused or has no effect, so it never counts as used.
		used := fieldState | fieldPath
		// A report of damage has the facts of the damaged file, so only a change to AVAILABLE compares them.
		if command.ReplicaState(item.State) == command.StateAvailable {
			change.Bytes, change.Pfn = item.givenBytes(), item.Pfn
			used |= factFields
		}
		w.use(item, used)
		files = append(files, change)
		versions.add(i, item)
		return nil
	})
	return files, versions, err
}

// Deletion builds the command that deletes at most limit replicas at an RSE. The command is conditional if any file has
// if_version.
func (w *ReplicaWrite) Deletion(fields Object, limit int) (command.Type, proto.Message, error) {
	body := w.keys.Open(fields)
	rse, raw, err := filesAtRSE(body)
	if err != nil {
		return 0, nil, err
	}
	files, versions, err := w.readDeletions(raw, limit)
	if err != nil {
		return 0, nil, err
	}
	ignore := body.FlexibleBool("ignore_availability", false)
	deletion := &command.DeleteReplicas{Rse: rse, Files: files, IgnoreAvailability: ignore, Deliberate: body.OptionalBool("deliberate", false)}
	deletion.Gone = body.OptionalBool("gone", false)
	if versions != nil {
		return command.TypeDeleteReplicasIf, &command.DeleteReplicasIf{Deletion: deletion, Versions: versions}, body.Err
	}
	return command.TypeDeleteReplicas, deletion, body.Err
}

func (w *ReplicaWrite) readDeletions(raw json.RawMessage, limit int) ([]*command.ReplicaName, []uint64, error) {
	var (
		files    []*command.ReplicaName
		versions versionList
	)
	scanner := itemScanner{b: raw, key: "files", what: "r_dids", loose: true, conditional: true, pathScopes: w.PathScopes}
	err := scanner.scanList(limit, newItem, func(i int, item *fileItem) error {
		w.use(item, factFields)
		files = append(files, &command.ReplicaName{
			Scope: item.Scope, Name: item.Name, Bytes: item.givenBytes(), Adler32: item.Adler32, Md5: item.Md5, Sha256: item.Sha256, Pfn: item.Pfn,
		})
		versions.add(i, item)
		return nil
	})
	return files, versions, err
}

// givenBytes returns the item's size, or nil if it has none.
func (item *fileItem) givenBytes() *uint64 {
	if item.given&fieldBytes == 0 {
		return nil
	}
	return new(item.Bytes)
}

// versionList collects the if_version of each file in a request: the version that its replica must have, or 0 if the
// file gives none. The list stays nil if no file gives one.
type versionList []uint64

func (l *versionList) add(i int, item *fileItem) {
	if *l == nil && item.given&fieldVersion == 0 {
		return
	}
	for len(*l) < i {
		*l = append(*l, 0)
	}
	*l = append(*l, item.version)
}
