package query

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
	"github.com/dapple-catalogue/dapple/command"
)

type operator byte

const (
	opEqual operator = iota
	opNotEqual
	opLess
	opLessEqual
	opGreater
	opGreaterEqual
)

// operators contains the suffix that selects each comparison in a search key, such as "gte" in length.gte.
var operators = [...]string{opEqual: "", opNotEqual: "ne", opLess: "lt", opLessEqual: "lte", opGreater: "gt", opGreaterEqual: "gte"}

// keyScope is the key of a DID's scope. A condition on it applies in addition to the scope of the search.
const keyScope = "scope"

type condition struct {
	key       string
	field     did.ShownField // the DID field to compare, if the key is built in rather than user-defined
	operator  operator
	kind      searchKind
	text      string // the value to compare with, as the client wrote it; may be a wildcard pattern
	wild      bool
	wildcards string
	any       bool // the value is a single wildcard, which matches everything
	none      bool // the condition matches DIDs that have no value for the key
	number    did.Decimal
	micros    int64 // the value in microseconds, if it is a time
	// quoted is set if the value is in quotation marks, and exact is then the text between them.
	quoted bool
	exact  string
	// inRange is set if the condition orders the values of a user-defined key by time.
	inRange func(stored string) bool
}

// searchKind says how the values of a key are compared.
type searchKind byte

const (
	searchText searchKind = iota
	searchNumber
	searchBoolean
	searchTime
	searchJSON // user-defined metadata, compared as a number, time, boolean or text, depending on the value
)

// parseCondition parses one condition. onlyOwn is set if the search uses user-defined keys and no built-in ones.
func parseCondition(c Condition, onlyOwn bool) (condition, error) {
	key, suffix, _ := strings.Cut(c.Key, ".")
	switch c.Key {
	case "created_after":
		key, suffix = "created_at", "gte"
	case "created_before":
		key, suffix = "created_at", "lte"
	}
	at := slices.Index(operators[:], suffix)
	if at < 0 || strings.HasSuffix(c.Key, ".") {
		return condition{}, command.Errorf(command.CodeInvalidFilter, "the filter '%.64s' has an unknown operator: there are .gt, .gte, .lt, .lte and .ne. "+
			"Lists of files also have .in, .has, .like and .ilike", c.Key)
	}
	parsed := condition{key: key, operator: operator(at), text: c.Value, none: c.None}
	if err := parsed.resolveKey(onlyOwn); err != nil {
		return condition{}, err
	}
	parsed.useWildcards("*%")
	ordered := parsed.isOrdering()
	switch {
	case parsed.none && ordered:
		return condition{}, command.Errorf(command.CodeInvalidFilter, "the filter '%.64s' cannot be compared with None: only whether there is a value can be asked", c.Key)
	case parsed.wild && ordered:
		return condition{}, command.Errorf(command.CodeInvalidFilter, "Wildcards can only be used with equality operators")
	case isName(key) && ordered:
		return condition{}, command.Errorf(command.CodeInvalidFilter, "%s operator must be an equality operator.", strings.ToUpper(key[:1])+key[1:])
	case parsed.any || parsed.none:
		return parsed, nil
	}
	return parsed, parsed.parseValue()
}

// isName reports whether a key is name, scope or account. Every DID has these, and "None" is an ordinary value for them.
func isName(key string) bool { return key == "name" || key == keyScope || key == "account" }

// resolveKey determines from the condition's key which DID field it tests, and whether values are compared as
// text, numbers, booleans or times. It returns CodeKeyNotFound if the key is neither built in nor accepted as
// user-defined metadata.
func (c *condition) resolveKey(onlyOwn bool) error {
	field, shown := did.FindShown(c.key)
	c.field = field
	switch {
	case isName(c.key):
		return nil
	case !shown && (onlyOwn || isUserKey(c.key)):
		c.kind = searchJSON
	case !shown:
		return command.Errorf(command.CodeKeyNotFound, "'%s' keyword could not be coerced to model class attribute. Attribute not found.", c.key)
	case field.Kind == did.MetaInteger:
		c.kind = searchNumber
	case field.Kind == did.MetaBoolean:
		c.kind = searchBoolean
	case field.Kind == did.MetaTime:
		c.kind = searchTime
	}
	c.none = c.none || c.text == "None"
	return nil
}

// parseValue parses the condition's value as a number, boolean or time, if its kind is one of these.
func (c *condition) parseValue() error {
	c.readQuotes()
	ok, form := true, ""
	switch c.kind {
	case searchNumber:
		form = "a number"
		c.number, ok = did.ParseDecimal(cmp.Or(c.exact, c.text))
	case searchBoolean:
		form = "True or False"
		switch strings.ToLower(c.text) {
		case "true", "1":
			c.text = "true"
		case "false", "0":
			c.text = "false"
		default:
			ok = false
		}
	case searchTime:
		form = "a time such as 2026-12-31T23:59:59"
		if c.isOrdering() {
			c.micros, ok = rangetime.Parse(c.text)
		} else {
			c.micros, ok = did.ParseSearchTime(c.text)
		}
	case searchJSON:
		if c.isOrdering() {
			c.inRange = timeRange(c.operator, c.text)
		}
	case searchText:
		if c.key == keyGUID {
			c.text = strings.ToLower(strings.ReplaceAll(c.text, "-", ""))
		}
	}
	if !ok {
		return command.Errorf(command.CodeInvalidFilter, "the filter '%s' cannot be compared with '%.80s': it takes %s, or None", c.key, c.text, form)
	}
	return nil
}

// readQuotes recognizes a metadata value in single or double quotation marks, which Rucio takes as text.
func (c *condition) readQuotes() {
	last := len(c.text) - 1
	if last > 0 && (c.text[0] == '"' || c.text[0] == '\'') && c.text[last] == c.text[0] && !isName(c.key) {
		c.quoted, c.exact = true, c.text[1:last]
	}
}

// subject is a DID that conditions are applied to. Its metadata is read at most once.
type subject struct {
	run    *searchRun
	ref    kv.Ref
	did    *did.DID
	loaded bool
	meta   []did.MetadataEntry
}

// holdsFor reports whether a DID satisfies the condition. If the DID has no value for the key, it satisfies only a
// condition that asks for None, or a not-equal (ne) condition on a built-in key.
func (c *condition) holdsFor(s *subject) (bool, error) {
	if c.any {
		return c.operator == opEqual, nil
	}
	value, found, err := s.valueFor(c)
	if err != nil {
		return false, err
	}
	if c.none {
		if c.kind == searchJSON {
			found = found && value != "null" && value != `"None"`
		}
		return found == (c.operator == opNotEqual), nil
	}
	if !found {
		return c.operator == opNotEqual && c.kind != searchJSON, nil
	}
	switch c.kind {
	case searchNumber:
		n, ok := did.ParseDecimal(value)
		return ok && c.acceptsOrder(n.Compare(c.number)), nil
	case searchTime:
		return c.holdsTime(value)
	case searchJSON:
		return c.holdsJSON(value), nil
	}
	return c.holdsText(value), nil
}

// holdsText compares a value as text. A quoted condition equals the text between its quotation marks, and also
// a value that was stored with them.
func (c *condition) holdsText(value string) bool {
	if c.quoted && (value == c.exact || c.isOrdering()) {
		return c.acceptsOrder(strings.Compare(value, c.exact))
	}
	if c.wild {
		return c.matchWildcard(value) == (c.operator == opEqual)
	}
	return c.acceptsOrder(strings.Compare(value, c.text))
}

// holdsTime compares a time in microseconds. Equality with a whole second ignores the fraction, because the API
// shows only seconds.
func (c *condition) holdsTime(value string) (bool, error) {
	micros, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return false, kv.RecordError(kv.ErrRecord, "time of", c.key)
	}
	const second = 1_000_000
	if !c.isOrdering() && c.micros%second == 0 {
		micros -= micros % second
	}
	return c.acceptsOrder(cmp.Compare(micros, c.micros)), nil
}

// holdsJSON reports whether the JSON value of a user-defined metadata key satisfies the condition. It compares as a
// number, time or boolean if the condition's value is one, and otherwise as text. Values that are equal here must
// have the same key in the metadata index (did.SearchTerm), or an indexed search would miss matches.
func (c *condition) holdsJSON(value string) bool {
	text := value
	if strings.HasPrefix(value, `"`) && json.Unmarshal([]byte(value), &text) != nil {
		return false
	}
	if c.wild || c.quoted {
		return c.holdsText(text)
	}
	if c.inRange != nil {
		return c.inRange(text)
	}
	if want, ok := did.ParseDecimal(c.text); ok {
		n, isNumber := did.ParseDecimal(text)
		if !c.isOrdering() && (!isNumber || hasLeadingZero(text) || hasLeadingZero(c.text)) {
			return c.holdsText(text)
		}
		return isNumber && c.acceptsOrder(n.Compare(want))
	}
	if want, ok := did.ParseSearchTime(c.text); ok {
		t, isTime := did.ParseSearchTime(text)
		if !isTime {
			return c.operator == opNotEqual
		}
		return c.acceptsOrder(cmp.Compare(t, want))
	}
	if strings.EqualFold(c.text, text) && (text == "true" || text == "false") {
		return c.acceptsOrder(0) // booleans are equal regardless of case, because Python clients write True and False
	}
	return c.acceptsOrder(strings.Compare(text, c.text))
}

// hasLeadingZero reports whether a number is written like the id 007.
func hasLeadingZero(number string) bool {
	digits := strings.TrimLeft(number, "+-")
	return len(digits) > 1 && digits[0] == '0' && digits[1] >= '0' && digits[1] <= '9'
}

func (c *condition) isOrdering() bool { return c.operator != opEqual && c.operator != opNotEqual }

func (c *condition) acceptsOrder(order int) bool {
	switch c.operator {
	case opEqual:
		return order == 0
	case opNotEqual:
		return order != 0
	case opLess:
		return order < 0
	case opLessEqual:
		return order <= 0
	case opGreater:
		return order > 0
	default:
		return order >= 0
	}
}

// valueFor returns the DID's value for the key of a condition as text, or false if it has none.
func (s *subject) valueFor(c *condition) (string, bool, error) {
	switch c.key {
	case "name":
		return s.ref.Name, true, nil
	case keyScope:
		scope, err := s.run.names.Name(s.run.v, s.ref.Scope)
		return scope, true, err
	case "account":
		name, err := kv.AccountName(s.run.v, s.did.Account)
		return name, true, err
	}
	if !s.loaded && (c.kind == searchJSON || !c.field.Recorded) {
		meta, err := did.LoadMetadata(s.run.v, s.ref, s.did)
		if err != nil {
			return "", false, err
		}
		s.meta, s.loaded = meta, true
	}
	if c.kind == searchJSON {
		value, found := did.FindMetadata(s.meta, c.key)
		return value, found, nil
	}
	value, found := c.field.Value(s.did, s.meta)
	return value, found, nil
}
