package rucio

import (
	"errors"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
)

// errNeedsSlowPath stops the fast scan of a list at invalid or unusual input. The caller then parses the list
// again with encoding/json.
var errNeedsSlowPath = errors.New("no plain item")

// fastItemScanner quickly parses a JSON list of DIDs in a request body. It accepts only input that the slower,
// general parser (DecodeItems) would read in the same way, and produces no error messages. If it fails, the caller
// parses the list again with DecodeItems.
type fastItemScanner struct {
	itemScanner
	// seen are the fields of the current item that were read. A duplicate key is left to the slow path.
	seen itemFields
}

func newFastItemScanner(raw []byte) fastItemScanner {
	return fastItemScanner{b: raw, what: "dids"}
}

// scanItems reads a list of at most limit items, which must all have a scope and a name. It calls next to
// allocate each item, and field for each of its keys.
func (s *fastItemScanner) scanItems(limit int, next func() *fileItem, field func(i int, item *fileItem, key []byte) error) (ok bool) {
	err := s.readArray(func(i int) error {
		if i >= limit {
			return errNeedsSlowPath
		}
		item := next()
		s.seen = 0
		if err := s.readObject(func(key []byte) error { return field(i, item, key) }); err != nil {
			return err
		}
		if item.given&fieldScope == 0 || item.given&fieldName == 0 {
			return errNeedsSlowPath
		}
		return nil
	})
	return err == nil && s.expectEnd() == nil
}

// markSeen records that a field was read, and returns errNeedsSlowPath for a duplicate.
func (s *fastItemScanner) markSeen(field itemFields) error {
	if s.seen&field != 0 {
		return errNeedsSlowPath
	}
	s.seen |= field
	return nil
}

// scanChildren parses a JSON list of DIDs to attach, at a tenth of the cost of encoding/json. ok is false if the
// list is invalid or unusual. The caller must then parse it with encoding/json (decodeChildren).
func scanChildren(keys *KeyRecord, raw []byte, limit int, strict bool) (children []*command.Child, ok bool) {
	s := childScanner{fastItemScanner: newFastItemScanner(raw), keys: keys, strict: strict, children: []*command.Child{}}
	ok = s.scanItems(limit, s.nextChild, s.readChildField)
	return s.children, ok
}

// childScanner decodes a JSON list of DIDs to attach into command.Child values.
type childScanner struct {
	fastItemScanner
	keys     *KeyRecord
	strict   bool
	children []*command.Child
	chunk    []childItem
}

// childItem holds one DID to attach and its file fields, such as size and checksums, so that both take one
// allocation.
type childItem struct {
	child command.Child
	file  fileItem
}

// nextChild appends an empty entry to the list of DIDs to attach, and returns the entry's file fields for the
// scanner to fill in. Entries are allocated in growing chunks, because most lists are short but some have
// thousands.
func (s *childScanner) nextChild() *fileItem {
	if len(s.chunk) == 0 {
		s.chunk = make([]childItem, min(max(len(s.children), 4), 128))
	}
	item := &s.chunk[0]
	s.chunk = s.chunk[1:]
	item.child.File = &item.file.NewFile
	s.children = append(s.children, &item.child)
	return &item.file
}

func (s *childScanner) readChildField(i int, item *fileItem, key []byte) error {
	field := childFields[string(key)]
	switch {
	case field == 0 && s.strict:
		return errNeedsSlowPath
	case field == 0:
		s.keys.Ignore(string(key))
		return s.skipValue()
	}
	if err := s.markSeen(field); err != nil {
		return err
	}
	if s.peekByte() == 'n' {
		return s.readNull(field)
	}
	switch field {
	case fieldType:
		return s.typeField()
	case fieldMeta:
		meta, err := s.readMetadata(compactValue)
		item.MetaRecord = meta
		return err
	case fieldRules:
		s.keys.Ignore("rules")
		return s.skipValue()
	case fieldBytes:
		s.children[len(s.children)-1].HasBytes = true
	}
	return s.readField(i, item, key)
}

// childFields maps the JSON keys that an item in a list of DIDs to attach may have to their field flags.
var childFields = map[string]itemFields{
	"scope": fieldScope, "name": fieldName, "bytes": fieldBytes, "state": fieldState, "adler32": fieldAdler32,
	"md5": fieldMD5, "sha256": fieldSHA256, "pfn": fieldPFN, "type": fieldType, "meta": fieldMeta, "rules": fieldRules,
}

// readNull consumes a JSON null as the value of a field, which then counts as missing. In strict mode, or for the
// scope or the name, it returns errNeedsSlowPath instead.
func (s *childScanner) readNull(field itemFields) error {
	if s.strict || field == fieldScope || field == fieldName {
		return errNeedsSlowPath
	}
	return s.skipKeyword("null")
}

func (s *childScanner) typeField() error {
	text, err := s.readString()
	if err == nil && !knownChildType(string(text)) {
		err = errNeedsSlowPath
	}
	return err
}

// scanNames quickly parses the scopes and names in a JSON list of DIDs. ok is false if the list is invalid or
// unusual. The caller must then parse it with encoding/json (decodeNames).
func scanNames(keys *KeyRecord, raw []byte, limit int) (names []did.FullName, ok bool) {
	names = []did.FullName{}
	var item fileItem
	s := newFastItemScanner(raw)
	next := func() *fileItem {
		item.given = 0
		names = append(names, did.FullName{})
		return &item
	}
	ok = s.scanItems(limit, next, func(i int, item *fileItem, key []byte) error {
		field := childFields[string(key)]
		if field != fieldScope && field != fieldName {
			keys.Ignore(string(key))
			return s.skipValue()
		}
		if err := s.markSeen(field); err != nil {
			return err
		}
		err := s.readField(i, item, key)
		names[len(names)-1] = did.FullName{Scope: item.Scope, Name: item.Name}
		return err
	})
	return names, ok
}
