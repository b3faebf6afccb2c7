package rucio

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// PathScopes reports whether the DIDs in a scope are named by file paths. Unlike other DID names, such a name need
// not contain a letter or digit.
type PathScopes func(scope string) bool

// LooseDIDs returns at most limit DIDs from the list "dids", or nil if the key is missing. The DIDs are only looked
// up, so it accepts any scope and name that contain a letter or digit, and any name in the scopes that p selects.
func (f *Fields) LooseDIDs(p PathScopes, limit int) ([]did.FullName, error) {
	raw := f.Raw("dids")
	if raw == nil {
		return nil, nil
	}
	var given itemFields
	var names []did.FullName
	scanner := itemScanner{b: raw, key: "dids", what: "r_dids", loose: true, pathScopes: p}
	err := scanner.scanList(limit, newItem, func(_ int, item *fileItem) error {
		names = append(names, did.FullName{Scope: item.Scope, Name: item.Name})
		given |= item.given
		return nil
	})
	f.record.ignoreFields(given &^ (fieldScope | fieldName | fieldType))
	return names, err
}

func newItem(int) *fileItem { return &fileItem{} }

// itemFields is a bit set of the keys that were read for an item in a list of DIDs.
type itemFields uint

const (
	fieldScope itemFields = 1 << iota
	fieldName
	fieldBytes
	fieldState
	fieldVersion
	fieldAdler32
	fieldMD5
	fieldSHA256
	fieldPFN
	fieldType
	fieldMeta
	fieldRules
	fieldPath
	fieldTombstone
	fieldErrorMessage
	fieldBrokenRule
	fieldBrokenMessage
)

// fileItem is one item of a list of files or DIDs. given records which keys it had.
type fileItem struct {
	command.NewFile
	given   itemFields
	path    string
	version uint64 // if_version: the version that the replica must have
}

// nullableKeys are the optional keys of a registration's item, except if_version: an unset variable must not remove
// that condition. The other optional keys accept null in every request. It is never modified.
var nullableKeys = []string{"adler32", "md5", "sha256", "pfn", "path", "state", "meta", "set_meta", "replace"}

// itemScanner reads lists of files and DIDs item by item.
type itemScanner struct {
	jsonScanner
	// key is the body's field that holds the list. what is the name of the list's schema in Rucio's error messages.
	key, what string
	// loose relaxes the syntax check for DIDs that are only looked up: a scope or name needs only one letter, digit or
	// underscore.
	loose bool
	// pathScopes identifies the scopes whose DIDs are named by file paths. Unlike other DID names, those need not
	// contain a letter or digit. It may be nil.
	pathScopes PathScopes
	// conditional is set if an item may have the key if_version, which makes the write fail unless the replica still
	// has that version.
	conditional bool
	// replaces is set if an item may have the keys replace and set_meta, which change a known file.
	replaces bool
	// skipsNulls is set if null stands for a missing value under nullableKeys. Changes and deletions refuse it, because
	// their fields are conditions.
	skipsNulls bool
	// scope is the previous item's scope. It is reused, because most items of a list have the same one.
	scope string
}

// scanList reads a list of at most limit items. It calls next to allocate each item, and then visit, which may keep the item.
func (s *itemScanner) scanList(limit int, next func(i int) *fileItem, visit func(i int, item *fileItem) error) error {
	if s.peekByte() != '[' {
		return command.Errorf(command.CodeInvalidObject, "Problem validating %s: %s is not of type 'array'", s.what, Abridge(s.b))
	}
	return s.readArray(func(i int) error {
		if i >= limit {
			return command.Errorf(command.CodeTooManyItems, "'%s' has more than %d items: send them in parts (--max-items)", s.key, limit)
		}
		if s.peekByte() != '{' {
			return s.invalidItemError(i, "an item is not of type 'object'")
		}
		item := next(i)
		if err := s.readObject(func(key []byte) error { return s.readFieldOrNull(i, item, key) }); err != nil {
			return err
		}
		switch {
		case item.given&fieldScope == 0:
			return s.invalidItemError(i, "'scope' is a required property")
		case item.given&fieldName == 0:
			return s.invalidItemError(i, "'name' is a required property")
		case s.loose && !hasWord(item.Name) && (s.pathScopes == nil || !s.pathScopes(item.Scope)):
			return s.invalidItemError(i, "'name' does not match '\\w'")
		}
		return visit(i, item)
	})
}

func (s *itemScanner) invalidItemError(i int, why string) error {
	return command.Errorf(command.CodeInvalidObject, "Problem validating %s: item %d: %s", s.what, i, why)
}

// readFieldOrNull is readField, but skips a null that stands for a missing value.
func (s *itemScanner) readFieldOrNull(i int, item *fileItem, key []byte) error {
	if s.skipsNulls && s.peekByte() == 'n' && slices.Contains(nullableKeys, string(key)) {
		return s.skipKeyword("null")
	}
	return s.readField(i, item, key)
}

// readField parses the JSON value of one key of the i-th file or DID in a request's list, and stores it in item.
func (s *itemScanner) readField(i int, item *fileItem, key []byte) error {
	switch string(key) {
	case "scope":
		return s.scopeField(i, item)
	case "name":
		return s.nameField(i, item)
	case "bytes":
		n, ok := s.readUint()
		if !ok || n > did.MaxFileBytes {
			return s.invalidItemError(i, "'bytes' is not a whole number from 0 to 9223372036854775807")
		}
		item.Bytes = n
		item.given |= fieldBytes
		return nil
	case "state":
		return s.stateField(i, item)
	case "adler32":
		item.given |= fieldAdler32
		return s.hexField(i, "adler32", 8, &item.Adler32)
	case "md5":
		item.given |= fieldMD5
		return s.hexField(i, "md5", 32, &item.Md5)
	case "sha256":
		item.given |= fieldSHA256
		return s.hexField(i, "sha256", 64, &item.Sha256)
	case "pfn":
		item.given |= fieldPFN
		return s.stringField(i, "pfn", &item.Pfn)
	case "path":
		item.given |= fieldPath
		return s.stringField(i, "path", &item.path)
	case "meta":
		item.given |= fieldMeta
		return s.metaField(i, item)
	case "tombstone":
		item.given |= fieldTombstone
		return s.tombstoneField(i, item)
	case "if_version":
		return s.versionField(i, item)
	case "replace":
		return s.replaceField(i, item)
	case "set_meta":
		return s.setMetaField(i, item)
	case "type":
		item.given |= fieldType
		return s.typeField(i)
	case "rules", "error_message", "broken_rule_id", "broken_message":
		item.given |= ignorableKeys[string(key)]
		return s.skipValue()
	default:
		return s.invalidItemError(i, "Additional properties are not allowed ('"+Abridge(key)+"' was unexpected)")
	}
}

func (s *itemScanner) stringField(i int, key string, field *string) error {
	b, err := s.textField(i, key)
	*field = string(b)
	return err
}

// textField reads the JSON string under key in the i-th item of a request's list. The result may alias the input.
func (s *itemScanner) textField(i int, key string) ([]byte, error) {
	if s.peekByte() != '"' {
		return nil, s.invalidItemError(i, "'"+key+"' is not of type 'string'")
	}
	return s.readString()
}

func (s *itemScanner) scopeField(i int, item *fileItem) error {
	b, err := s.textField(i, "scope")
	if err != nil {
		return err
	}
	if s.scope == "" || string(b) != s.scope {
		scope := string(b)
		if s.loose && !hasWord(scope) {
			return s.invalidItemError(i, "'scope' does not match '\\w'")
		}
		if !s.loose {
			if err := names.Validate("scope", scope); err != nil {
				return err
			}
		}
		s.scope = scope
	}
	item.Scope = s.scope
	item.given |= fieldScope
	return nil
}

func (s *itemScanner) nameField(i int, item *fileItem) error {
	if err := s.stringField(i, "name", &item.Name); err != nil {
		return err
	}
	item.given |= fieldName
	if s.loose {
		return nil
	}
	return names.ValidateDID(item.Name)
}

// hasWord reports whether a text has a letter, a digit or an underscore.
func hasWord(text string) bool {
	for i := range len(text) {
		ch := text[i]
		if ch|0x20 >= 'a' && ch|0x20 <= 'z' || ch >= '0' && ch <= '9' || ch == '_' || ch >= 0x80 {
			return true
		}
	}
	return false
}

func (s *itemScanner) stateField(i int, item *fileItem) error {
	b, err := s.textField(i, "state")
	if err != nil {
		return err
	}
	state, known := command.ParseReplicaState(string(b))
	if !known {
		return s.invalidItemError(i, "'"+Abridge(b)+"' is not one of '"+strings.Join(stateLetters, "', '")+"', nor a name such as 'AVAILABLE'")
	}
	item.State = uint32(state)
	item.given |= fieldState
	return nil
}

// typeField validates the DID type that the i-th item of a request's list gives, and discards it. No request needs
// it: replicas always belong to files, and a request that lists replicas gets each DID's type from the catalogue.
func (s *itemScanner) typeField(i int) error {
	if s.peekByte() != '"' {
		return s.skipValue()
	}
	b, err := s.readString()
	if err == nil && !knownChildType(string(b)) {
		err = s.invalidItemError(i, "'"+Abridge(b)+"' is not a DID type: the types are "+strings.Join(didTypes, ", "))
	}
	return err
}

func (s *itemScanner) versionField(i int, item *fileItem) error {
	if !s.conditional {
		return s.invalidItemError(i, "Additional properties are not allowed ('if_version' was unexpected)")
	}
	n, ok := s.readUint()
	if !ok || n == 0 {
		return s.invalidItemError(i, "'if_version' is not a positive whole number")
	}
	item.version = n
	item.given |= fieldVersion
	return nil
}

func (s *itemScanner) replaceField(i int, item *fileItem) error {
	if !s.replaces {
		return s.invalidItemError(i, "Additional properties are not allowed ('replace' was unexpected)")
	}
	raw, err := s.readRaw()
	if item.Replace = string(raw) == "true"; err == nil && !item.Replace && string(raw) != "false" {
		return s.invalidItemError(i, "'replace' is not of type 'boolean'")
	}
	return err
}

func (s *itemScanner) hexField(i int, key string, size int, field *string) error {
	b, err := s.textField(i, key)
	if err != nil {
		return err
	}
	valid := len(b) == size
	for _, ch := range b {
		valid = valid && (ch >= '0' && ch <= '9' || ch|0x20 >= 'a' && ch|0x20 <= 'f')
	}
	if !valid {
		return s.invalidItemError(i, "'"+key+"' is not "+strconv.Itoa(size)+" hexadecimal digits")
	}
	*field = string(b)
	return nil
}

func (s *itemScanner) metaField(i int, item *fileItem) (err error) {
	if s.peekByte() != '{' {
		return s.invalidItemError(i, "'meta' is not of type 'object'")
	}
	item.MetaRecord, err = s.readMetadata(valueAsSent)
	return err
}

func (s *itemScanner) setMetaField(i int, item *fileItem) (err error) {
	if !s.replaces {
		return s.invalidItemError(i, "Additional properties are not allowed ('set_meta' was unexpected)")
	}
	if s.peekByte() != '{' {
		return s.invalidItemError(i, "'set_meta' is not of type 'object'")
	}
	item.SetMetaRecord, err = s.readMetadata(compactValue)
	return err
}

func (s *itemScanner) tombstoneField(i int, item *fileItem) error {
	raw, err := s.readRaw()
	if err != nil || string(raw) == "null" {
		return err
	}
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return s.invalidItemError(i, "'tombstone' is not a time")
	}
	// A stored 0 means no tombstone, so a time at or before the Unix epoch is stored as 1 microsecond.
	micros, err := ParseTime("tombstone", text)
	item.Tombstone = max(micros, 1)
	return err
}
