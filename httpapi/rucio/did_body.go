package rucio

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// ReadDID returns the required fields scope and name. It refuses values that no naming schema allows.
func ReadDID(item Object) (scope, name string, err error) {
	if scope, err = item.RequiredString("scope"); err != nil {
		return "", "", err
	}
	if name, err = item.RequiredString("name"); err != nil {
		return "", "", err
	}
	return scope, name, validateDID(scope, name)
}

func validateDID(scope, name string) error {
	if err := names.Validate("scope", scope); err != nil {
		return err
	}
	return names.ValidateDID(name)
}

// DIDs returns the DIDs in the list "dids", at most limit.
func (f *Fields) DIDs(limit int, required bool) ([]did.FullName, error) {
	if !required && !f.Has("dids") {
		return nil, nil
	}
	raw, err := f.Required("dids")
	if err != nil {
		return nil, err
	}
	if names, ok := scanNames(f.record, raw, limit); ok {
		return names, nil
	}
	return decodeNames(f.record, raw, limit)
}

// Unique returns the names without duplicates, in their order.
func Unique(names []did.FullName) []did.FullName {
	once, seen := make([]did.FullName, 0, len(names)), make(map[did.FullName]bool, len(names))
	for _, n := range names {
		if !seen[n] {
			seen[n] = true
			once = append(once, n)
		}
	}
	return once
}

// decodeNames reads a list of DIDs with encoding/json.
func decodeNames(keys *KeyRecord, raw json.RawMessage, limit int) ([]did.FullName, error) {
	items, err := DecodeItems[Object](raw, "dids", limit)
	if err != nil {
		return nil, err
	}
	names := make([]did.FullName, len(items))
	for i, item := range items {
		if names[i].Scope, names[i].Name, err = keys.Open(item).DID(); err != nil {
			return nil, err
		}
	}
	return names, nil
}

// ReadCollections returns the command for the list of collections in the body of POST /dids. All
// together may name at most limit children.
func ReadCollections(items []*Fields, limit int) (*command.AddDIDs, error) {
	add, left := &command.AddDIDs{Bulk: true}, limit
	for _, item := range items {
		scope, name, err := item.DID()
		if err != nil {
			return nil, err
		}
		n, err := readCollection(item, scope, name, &left, false)
		if err != nil {
			return nil, err
		}
		if n.Account = item.OptionalString("account"); item.Err != nil {
			return nil, item.Err
		}
		add.Dids = append(add.Dids, n)
	}
	return add, nil
}

// Collection returns the collection that the body of POST /dids/<scope>/<name> describes, with
// at most limit children.
func (f *Fields) Collection(scope, name string, limit int) (*command.NewCollection, error) {
	if err := validateDID(scope, name); err != nil {
		return nil, err
	}
	return readCollection(f, scope, name, &limit, true)
}

// readCollection reads the description of one new dataset or container from a JSON object. If strict is set, it
// refuses children with unknown keys, but accepts the collection's type in any letter case.
func readCollection(body *Fields, scope, name string, left *int, strict bool) (*command.NewCollection, error) {
	t := body.RequiredString("type")
	if body.Err != nil {
		return nil, body.Err
	}
	if strict {
		t = strings.ToUpper(t)
	}
	n := &command.NewCollection{Scope: scope, Name: name}
	switch t {
	case "DATASET":
		n.Type = uint32(command.TypeDataset)
	case "CONTAINER":
		n.Type = uint32(command.TypeContainer)
	case "FILE":
		n.Type = uint32(command.TypeFile) // passed on so that the state machine refuses it: a file is not a collection
	default:
		return nil, command.Errorf(command.CodeInvalidObject,
			"Problem validating did: '%.40s' is not one of DATASET, CONTAINER, FILE", t)
	}
	statuses, err := body.OptionalObject("statuses")
	if err != nil {
		return nil, err
	}
	status := body.Open(statuses)
	if n.Monotonic = status.OptionalBool("monotonic", false); status.Err != nil {
		return nil, status.Err
	}
	if n.MetaRecord, err = ReadMetadata(body.Use("meta")); err != nil {
		return nil, err
	}
	if err := addLifetime(body, n); err != nil {
		return nil, err
	}
	if n.Rse, err = readRSEName(body); err != nil {
		return nil, err
	}
	if body.Has("dids") {
		n.Children, err = newChildren(body.record, body.Raw("dids"), left, strict)
	}
	return n, err
}

// addLifetime adds the body's lifetime, in seconds, to the collection's metadata. 0 and null mean no lifetime.
func addLifetime(body *Fields, n *command.NewCollection) error {
	if !body.Has("lifetime") {
		return nil
	}
	seconds, err := DecodeField[float64](body.Raw("lifetime"), "lifetime", "a number of seconds")
	if err != nil || seconds == 0 {
		return err
	}

	lifetime, err := MetadataWithKey("lifetime", string(body.Raw("lifetime")))
	n.MetaRecord = command.Metadata(n.MetaRecord).With(lifetime)
	return err
}

// readRSEName reads the optional field "rse". It returns "" if the field is missing.
func readRSEName(body *Fields) (string, error) {
	name := body.OptionalString("rse")
	if name == "" {
		return "", body.Err
	}
	return name, names.Validate("rse", name)
}

// refuseUnknownKeys returns an error if an object has a key that is not in known. It names the first such key
// in sorted order, so that the message is deterministic.
func refuseUnknownKeys(what string, item Object, known ...string) error {
	for _, key := range item.SortedKeys() {
		if !slices.Contains(known, key) {
			return command.Errorf(command.CodeInvalidObject,
				"Problem validating %s: additional property '%.40s' is not allowed: %s", what, key, SuggestName(key, known))
		}
	}
	return nil
}

// newChildren reads the DIDs to attach, and subtracts their number from left. If strict is set, it refuses
// unknown keys and null values.
func newChildren(keys *KeyRecord, raw json.RawMessage, left *int, strict bool) ([]*command.Child, error) {
	children, ok := scanChildren(keys, raw, *left, strict)
	if !ok {
		var err error
		if children, err = decodeChildren(keys, raw, *left, strict); err != nil {
			return nil, err
		}
	}
	*left -= len(children)
	return children, nil
}

// decodeChildren decodes a list of DIDs to attach with encoding/json. It is the fallback for input that the fast
// parser in newChildren does not handle, and produces the error messages for invalid input.
func decodeChildren(keys *KeyRecord, raw json.RawMessage, limit int, strict bool) ([]*command.Child, error) {
	items, err := DecodeItems[Object](raw, "dids", limit)
	if err != nil {
		return nil, err
	}
	children := make([]*command.Child, len(items))
	for i, item := range items {
		if children[i], err = newChild(keys, item, strict); err != nil {
			return nil, err
		}
	}
	return children, nil
}

var (
	adlerPattern  = regexp.MustCompile(`\A[a-fA-F0-9]{8}\z`)
	md5Pattern    = regexp.MustCompile(`\A[a-fA-F0-9]{32}\z`)
	sha256Pattern = regexp.MustCompile(`\A[a-fA-F0-9]{64}\z`)
)

func newChild(keys *KeyRecord, item Object, strict bool) (*command.Child, error) {
	if strict {
		err := refuseUnknownKeys("dids", item, "scope", "name", "type", "meta", "rules", "bytes", "adler32", "md5", "sha256", "state", "pfn")
		if err != nil {
			return nil, err
		}
		for key, value := range item {
			if bytes.Equal(value, []byte("null")) {
				return nil, command.Errorf(command.CodeInvalidObject, "Problem validating dids: '%s' is null", key)
			}
		}
	}
	for _, key := range [...]string{"scope", "name"} {
		if _, found := item[key]; !found {
			return nil, command.Errorf(command.CodeInvalidObject, "Problem validating dids: '%s' is a required property", key)
		}
	}
	for key := range item {
		if field := childFields[key]; field == 0 || field == fieldRules {
			keys.Ignore(key)
		}
	}
	f := &command.NewFile{}
	var err error
	if f.Scope, f.Name, err = ReadDID(item); err != nil {
		return nil, err
	}
	if err := checkChildType(item); err != nil {
		return nil, err
	}
	if f.Bytes, err = item.OptionalUint("bytes", did.MaxFileBytes, 0); err != nil {
		return nil, err
	}
	// Releases ignored the key sha256 here, so programs may send any value, such as the Base64 of S3.
	if sum, _ := item.OptionalString("sha256"); !strict && item.Has("sha256") && !sha256Pattern.MatchString(sum) {
		delete(item, "sha256")
		keys.Ignore("sha256")
	}
	if err := readChecksums(item, f); err != nil {
		return nil, err
	}
	if f.Pfn, err = item.OptionalString("pfn"); err != nil {
		return nil, err
	}
	if f.State, err = readChildState(item); err != nil {
		return nil, err
	}
	f.MetaRecord, err = ReadMetadata(item)
	return &command.Child{File: f, HasBytes: item.Has("bytes")}, err
}

func checkChildType(item Object) error {
	t, err := item.OptionalString("type")
	if err != nil {
		return err
	}
	if knownChildType(t) {
		return nil
	}
	return command.Errorf(command.CodeInvalidObject,
		"Problem validating dids: '%.40s' is not a DID type: the types are %s", t, strings.Join(didTypes, ", "))
}

func knownChildType(t string) bool { return t == "" || slices.Contains(didTypes, t) }

func readChecksums(item Object, f *command.NewFile) (err error) {
	if f.Adler32, err = readChecksum(item, "adler32", adlerPattern); err != nil {
		return err
	}
	if f.Md5, err = readChecksum(item, "md5", md5Pattern); err != nil {
		return err
	}
	f.Sha256, err = readChecksum(item, "sha256", sha256Pattern)
	return err
}

func readChecksum(item Object, key string, pattern *regexp.Regexp) (string, error) {
	text, err := item.OptionalString(key)
	if err == nil && text != "" && !pattern.MatchString(text) {
		err = command.Errorf(command.CodeInvalidObject,
			"Problem validating dids: %s '%.64s' does not match '%s'", key, text, pattern)
	}
	return text, err
}

// readChildState reads a replica state by its letter or name. It returns 0 if the field is missing.
func readChildState(item Object) (uint32, error) {
	text, err := item.OptionalString("state")
	if err != nil || text == "" {
		return 0, err
	}
	state, known := command.ParseReplicaState(text)
	if !known {
		return 0, command.Errorf(command.CodeInvalidObject,
			"Problem validating dids: '%.40s' is not a replica state: the states are %s", text, strings.Join(stateLetters, ", "))
	}
	return uint32(state), nil
}

// CompactJSON returns JSON without white space.
func CompactJSON(raw json.RawMessage) (string, error) {
	var b bytes.Buffer
	if err := json.Compact(&b, raw); err != nil {
		return "", command.Errorf(command.CodeInvalidJSON, "cannot decode json parameter")
	}
	return b.String(), nil
}
