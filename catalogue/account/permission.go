package account

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// permission says who may apply an action, in the language of docs/reference/permissions.md: one of several
// alternatives, of which all conditions must hold.
type permission struct {
	text  string
	anyOf []alternative
	// since is the feature level from which on the permission applies. Below it, before does.
	since  uint64
	before *permission
	// source is the setting or policy that the permission is from. Those of this program have none.
	source string
}

type alternative struct {
	text  string
	allOf []condition
}

// condition is one condition, such as attribute:KEY=VALUE.
type condition struct {
	*word
	text string
	key  string
	// values are those that fit. None stands for any but "false".
	values []string
}

// word is the first word of a condition.
type word struct {
	// asks holds kinds of object, or 0. The condition is valid only for an action on at least one of these kinds.
	asks About
	// follows is set if something follows the word, after a colon.
	follows bool
	holds   func(q *question, c condition) (bool, error)
}

// About tells what an action is about.
type About uint8

// The kinds of object that an action applies to.
const (
	AboutAccount About = 1 << iota // the name is the first object
	AboutRSE                       // Object.Places has more than the name
	AboutScope                     // the name is the first object
	AboutNew                       // replicas to register: Object is Files
	AboutStates                    // states of replicas: Object is Files
)

var words = map[string]*word{
	"root":      {holds: func(*question, condition) (bool, error) { return false, nil }}, // root may do everything anyway
	"anyone":    {holds: func(*question, condition) (bool, error) { return true, nil }},
	"admin":     {holds: func(q *question, _ condition) (bool, error) { return IsAdmin(q.v, q.account) }},
	"self":      {asks: AboutAccount, holds: func(q *question, _ condition) (bool, error) { return q.objects[0] == q.account, nil }},
	"owner":     {asks: AboutScope | AboutNew | AboutStates, holds: (*question).owns},
	"room":      {asks: AboutNew, holds: func(q *question, _ condition) (bool, error) { return q.files(Files.HaveRoom) }},
	"uploader":  {asks: AboutStates, holds: func(q *question, _ condition) (bool, error) { return q.files(Files.AreUploadsOf) }},
	"scope":     {asks: AboutScope, follows: true, holds: func(q *question, c condition) (bool, error) { return fits(c.key, q.objects[0]), nil }},
	"rse":       {asks: AboutRSE, follows: true, holds: (*question).isAt},
	"listed":    {asks: AboutRSE, follows: true, holds: (*question).isListed},
	"attribute": {follows: true, holds: (*question).hasAttribute},
}

// maxConditions is the maximum number of conditions of a permission. Each may read an attribute.
const maxConditions = 64

// parsePermission reads conditions that are joined by "or" and "and", which binds tighter.
func parsePermission(text string) (*permission, error) {
	p := &permission{text: text}
	parts := strings.Fields(text)
	if len(parts)%2 == 0 || len(parts) >= 2*maxConditions {
		return nil, fmt.Errorf("'%s' is not 1 to %d conditions with 'or' or 'and' between them", text, maxConditions)
	}
	for i := 0; i < len(parts); i += 2 {
		c, err := parseCondition(parts[i])
		if err != nil {
			return nil, err
		}
		switch {
		case i == 0 || parts[i-1] == "or":
			p.anyOf = append(p.anyOf, alternative{parts[i], []condition{c}})
		case parts[i-1] == "and":
			last := &p.anyOf[len(p.anyOf)-1]
			last.text += " and " + parts[i]
			last.allOf = append(last.allOf, c)
		default:
			return nil, fmt.Errorf("'%s' stands where 'or' or 'and' must be", parts[i-1])
		}
	}
	slices.SortStableFunc(p.anyOf, func(a, b alternative) int { return a.rooms() - b.rooms() })
	return p, nil
}

// rooms returns how many conditions ask for room. Alternatives with such conditions allow less, so they are tried last.
func (a alternative) rooms() (n int) {
	for _, c := range a.allOf {
		if c.text == "room" {
			n++
		}
	}
	return n
}

func parseCondition(text string) (condition, error) {
	name, rest, more := strings.Cut(text, ":")
	w := words[name]
	if w == nil || more != w.follows || more && rest == "" || strings.Count(rest, "{") != strings.Count(rest, "}") {
		return condition{}, fmt.Errorf("'%s' is no condition: there are root, admin, owner, self, room, uploader, anyone, "+
			"attribute:KEY=VALUE, rse:KEY=VALUE, rse:PATTERN, scope:PATTERN and listed:KEY", text)
	}
	key, value, has := strings.Cut(rest, "=")
	c := condition{word: w, text: text, key: key}
	if has {
		for v := range strings.SplitSeq(value, "|") {
			c.values = append(c.values, names.NormalizeAttribute(v))
		}
	}
	return c, nil
}

// mustParse is for the permissions of this program.
func mustParse(text string) *permission {
	p, err := parsePermission(text)
	if err != nil {
		panic(err)
	}
	return p
}

// onlyIf returns a permission that the language has no word for.
func onlyIf(text string, holds func(*question, condition) (bool, error)) *permission {
	return &permission{text: text, anyOf: []alternative{{text, []condition{{word: &word{holds: holds}}}}}}
}

// since returns a permission that applies from a feature level on, in place of another one.
func since(level uint64, now string, before *permission) *permission {
	p := mustParse(now)
	p.since, p.before = level, before
	return p
}

// at returns the permission of a feature level.
func (p *permission) at(level uint64) *permission {
	for p.since > level {
		p = p.before
	}
	return p
}

// decide returns the first alternative that allows what is asked, or nil. It needs room only if no other one does.
func (p *permission) decide(q *question) (*alternative, error) {
	for i := range p.anyOf {
		all := true
		for _, c := range p.anyOf[i].allOf {
			holds, err := c.holds(q, c)
			if err != nil {
				return nil, err
			}
			if all = holds; !all {
				break
			}
		}
		if all {
			return &p.anyOf[i], nil
		}
	}
	return nil, nil
}

// question is an account that wants to apply an action to something.
type question struct {
	v       kv.View
	account string
	objects []string
	object  Object
	// places are those of the object, since the first condition that asked for them: an object may have to search.
	places []Place
	placed bool
}

// owns reports whether the account owns the scope, or those of all files.
func (q *question) owns(condition) (bool, error) {
	if _, ok := q.object.(Files); ok {
		return q.files(Files.AreOwnedBy)
	}
	return OwnsScope(q.v, q.account, q.objects[0])
}

func (q *question) files(holds func(Files, kv.View, string) (bool, error)) (bool, error) {
	files, ok := q.object.(Files)
	if !ok {
		return false, nil
	}
	return holds(files, q.v, q.account)
}

// everywhere reports whether something is so at each RSE that the action is about, and that there is one.
func (q *question) everywhere(holds func(at Place) (bool, error)) (bool, error) {
	if q.object == nil {
		return false, nil
	}
	if !q.placed {
		places, err := q.object.Places(q.v)
		if err != nil {
			return false, err
		}
		q.places, q.placed = places, true
	}
	for _, at := range q.places {
		if ok, err := holds(at); err != nil || !ok {
			return false, err
		}
	}
	return len(q.places) > 0, nil
}

func (q *question) isAt(c condition) (bool, error) {
	return q.everywhere(func(at Place) (bool, error) {
		if c.values == nil {
			return fits(c.key, at.Name), nil
		}
		value, found := at.Attributes.Attribute(c.key)
		return found && slices.Contains(c.values, value), nil
	})
}

func (q *question) isListed(c condition) (bool, error) {
	return q.everywhere(func(at Place) (bool, error) {
		list, _ := at.Attributes.Attribute(c.key)
		return slices.Contains(strings.Split(list, ","), q.account), nil
	})
}

// hasAttribute looks at an attribute of the account. {KEY} in its name stands for the value of the RSE's attribute
// KEY, and a star at the end for any text.
func (q *question) hasAttribute(c condition) (bool, error) {
	before, inner, found := strings.Cut(c.key, "{")
	if !found {
		return q.accountHas(c, c.key)
	}
	key, after, _ := strings.Cut(inner, "}")
	return q.everywhere(func(at Place) (bool, error) {
		value, _ := at.Attributes.Attribute(key)
		if value == "" {
			return false, nil
		}
		return q.accountHas(c, before+value+after)
	})
}

func (q *question) accountHas(c condition, key string) (bool, error) {
	prefix, star := strings.CutSuffix(key, "*")
	if !star {
		value, found, err := accountAttribute(q.v, q.account, key)
		return found && c.accepts(value), err
	}
	attributes, err := Attributes(q.v, q.account)
	return slices.ContainsFunc(attributes, func(a Attribute) bool {
		return strings.HasPrefix(a.Key, prefix) && c.accepts(a.Value)
	}), err
}

func (c condition) accepts(value string) bool {
	if c.values == nil {
		return value != "false"
	}
	return slices.Contains(c.values, value)
}

// fits reports whether a name is a pattern, in which a star at the beginning or the end stands for any text.
func fits(pattern, name string) bool {
	rest, anyStart := strings.CutPrefix(pattern, "*")
	rest, anyEnd := strings.CutSuffix(rest, "*")
	switch {
	case anyStart && anyEnd:
		return strings.Contains(name, rest)
	case anyStart:
		return strings.HasSuffix(name, rest)
	case anyEnd:
		return strings.HasPrefix(name, rest)
	default:
		return name == rest
	}
}
