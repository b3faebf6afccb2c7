package account

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// permission says who may perform an action, in the language of docs/reference/permissions.md. It allows the
// action if all conditions of any one alternative hold.
type permission struct {
	text  string
	anyOf []alternative
	// since is the feature level from which this permission applies. Below that level, the older permission in the
	// field before applies instead.
	since  uint64
	before *permission
	// source is the setting or policy that the permission comes from, or "" for a built-in default.
	source string
}

type alternative struct {
	text  string
	allOf []condition
}

// condition is one condition, such as attribute:KEY=VALUE.
type condition struct {
	*conditionKind
	text string
	key  string
	// values lists the attribute values that satisfy the condition. If it is nil, any value but "false" does.
	values []string
}

// conditionKind describes a keyword of the permission language, such as "owner" or "attribute".
type conditionKind struct {
	// asks is the set of object kinds that the condition examines, or 0 for none. The condition is valid only for an
	// action on at least one of these kinds.
	asks About
	// hasArgument is set if the keyword is followed by a colon and an argument.
	hasArgument bool
	holds       func(q *accessRequest, c condition) (bool, error)
}

// About is a bit set of the kinds of object that an action applies to.
type About uint8

// The kinds of object that an action applies to.
const (
	// AboutAccount marks an action on an account. Pass its name as the first of Authorize's objects.
	AboutAccount About = 1 << iota
	// AboutRSE marks an action on RSEs. The target passed to the permission check must list those RSEs with their
	// attributes (Object.Places).
	AboutRSE
	// AboutScope marks an action on a scope. Pass its name as the first of Authorize's objects.
	AboutScope
	// AboutNew marks an action that registers replicas. The target passed to the permission check must describe the
	// affected files, by implementing the interface Files.
	AboutNew
	// AboutStates marks an action that changes the states of replicas. The target passed to the permission check
	// must describe the affected files, by implementing the interface Files.
	AboutStates
)

var conditionKinds = map[string]*conditionKind{
	"root":      {holds: func(*accessRequest, condition) (bool, error) { return false, nil }}, // never needs to hold: root is allowed before any condition is evaluated
	"anyone":    {holds: func(*accessRequest, condition) (bool, error) { return true, nil }},
	"admin":     {holds: func(q *accessRequest, _ condition) (bool, error) { return IsAdmin(q.v, q.account) }},
	"self":      {asks: AboutAccount, holds: func(q *accessRequest, _ condition) (bool, error) { return q.objects[0] == q.account, nil }},
	"owner":     {asks: AboutScope | AboutNew | AboutStates, holds: (*accessRequest).ownsScopes},
	"room":      {asks: AboutNew, holds: func(q *accessRequest, _ condition) (bool, error) { return q.checkFiles(Files.HaveRoom) }},
	"uploader":  {asks: AboutStates, holds: func(q *accessRequest, _ condition) (bool, error) { return q.checkFiles(Files.AreUploadsOf) }},
	"scope":     {asks: AboutScope, hasArgument: true, holds: func(q *accessRequest, c condition) (bool, error) { return matchesWildcard(c.key, q.objects[0]), nil }},
	"rse":       {asks: AboutRSE, hasArgument: true, holds: (*accessRequest).matchesRSEs},
	"listed":    {asks: AboutRSE, hasArgument: true, holds: (*accessRequest).isListed},
	"attribute": {hasArgument: true, holds: (*accessRequest).hasAttribute},
}

// maxConditions is the maximum number of conditions of a permission. It bounds the cost of a permission check,
// because each condition may read an account attribute from the store.
const maxConditions = 64

// parsePermission parses conditions that are joined by "or" and "and". "and" has the higher precedence.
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
	slices.SortStableFunc(p.anyOf, func(a, b alternative) int { return a.quotaConditions() - b.quotaConditions() })
	return p, nil
}

// quotaConditions returns the number of "room" conditions in the alternative. Such a condition allows an action
// only within the account's free quota, so alternatives without one are tried first.
func (a alternative) quotaConditions() (n int) {
	for _, c := range a.allOf {
		if c.text == "room" {
			n++
		}
	}
	return n
}

func parseCondition(text string) (condition, error) {
	name, rest, more := strings.Cut(text, ":")
	w := conditionKinds[name]
	if w == nil || more != w.hasArgument || more && rest == "" || strings.Count(rest, "{") != strings.Count(rest, "}") {
		return condition{}, fmt.Errorf("'%s' is no condition: there are root, admin, owner, self, room, uploader, anyone, "+
			"attribute:KEY=VALUE, rse:KEY=VALUE, rse:PATTERN, scope:PATTERN and listed:KEY", text)
	}
	key, value, has := strings.Cut(rest, "=")
	c := condition{conditionKind: w, text: text, key: key}
	if has {
		for v := range strings.SplitSeq(value, "|") {
			c.values = append(c.values, names.NormalizeAttribute(v))
		}
	}
	return c, nil
}

// mustParse parses a built-in permission, and panics if it is invalid.
func mustParse(text string) *permission {
	p, err := parsePermission(text)
	if err != nil {
		panic(err)
	}
	return p
}

// customPermission returns a permission that is granted if the callback holds returns true. Use it for a condition
// that the text syntax of permissions cannot express.
func customPermission(text string, holds func(*accessRequest, condition) (bool, error)) *permission {
	return &permission{text: text, anyOf: []alternative{{text, []condition{{conditionKind: &conditionKind{holds: holds}}}}}}
}

// permissionSince returns a permission that depends on the feature level. At the given level and above, it is the
// permission parsed from the parameter now. Below that level, it is the parameter before.
func permissionSince(level uint64, now string, before *permission) *permission {
	p := mustParse(now)
	p.since, p.before = level, before
	return p
}

// atLevel returns the version of the permission that applies at a feature level.
func (p *permission) atLevel(level uint64) *permission {
	for p.since > level {
		p = p.before
	}
	return p
}

// findAlternative returns the first of the permission's alternatives (its parts joined by "or") whose conditions
// all hold, or nil. Alternatives that require free quota are tried last.
func (p *permission) findAlternative(q *accessRequest) (*alternative, error) {
	for i := range p.anyOf {
		all := true
		for _, c := range p.anyOf[i].allOf {
			holds, err := c.holds(q, c)
			if err != nil {
				return nil, err
			}
			if all = holds; !all {
				q.unmet = append(q.unmet, c.text)
				break
			}
		}
		if all {
			return &p.anyOf[i], nil
		}
	}
	return nil, nil
}

// accessRequest holds the account and the objects for which a permission is evaluated.
type accessRequest struct {
	v       kv.View
	account string
	objects []string
	object  Object
	// places caches the RSEs that the action concerns, because object.Places may be expensive. It is valid if placed
	// is set.
	places []Place
	placed bool
	// unmet has the first false condition of each alternative that was tried, for the text of a refusal.
	unmet []string
}

// ownsScopes reports whether the requesting account owns the scope that the action concerns. For an action on
// files, it must own the scopes of all of them.
func (q *accessRequest) ownsScopes(condition) (bool, error) {
	if _, ok := q.object.(Files); ok {
		return q.checkFiles(Files.AreOwnedBy)
	}
	// No account owns a whole RSE or its trash, even if a scope has the RSE's name.
	if q.object != nil {
		if perFile, err := kv.Reached(q.v, kv.Level12); err != nil || perFile {
			return false, err
		}
	}
	return OwnsScope(q.v, q.account, q.objects[0])
}

func (q *accessRequest) checkFiles(holds func(Files, kv.View, string) (bool, error)) (bool, error) {
	files, ok := q.object.(Files)
	if !ok {
		return false, nil
	}
	return holds(files, q.v, q.account)
}

// findPlaces sets q.places to the RSEs that the action concerns.
func (q *accessRequest) findPlaces() (err error) {
	if q.object != nil && !q.placed {
		q.places, err = q.object.Places(q.v)
		q.placed = err == nil
	}
	return err
}

// holdsAtAllRSEs reports whether the action concerns at least one RSE, and holds returns true for each.
func (q *accessRequest) holdsAtAllRSEs(holds func(at Place) (bool, error)) (bool, error) {
	if err := q.findPlaces(); err != nil {
		return false, err
	}
	for _, at := range q.places {
		if ok, err := holds(at); err != nil || !ok {
			return false, err
		}
	}
	return len(q.places) > 0, nil
}

func (q *accessRequest) matchesRSEs(c condition) (bool, error) {
	return q.holdsAtAllRSEs(func(at Place) (bool, error) {
		if c.values == nil {
			return matchesWildcard(c.key, at.Name), nil
		}
		value, found := at.Attributes.Attribute(c.key)
		return found && slices.Contains(c.values, value), nil
	})
}

func (q *accessRequest) isListed(c condition) (bool, error) {
	return q.holdsAtAllRSEs(func(at Place) (bool, error) {
		return at.Lists(c.key, q.account), nil
	})
}

// Lists reports whether an attribute of the RSE, a list separated by commas, names an account.
func (at Place) Lists(key, account string) bool {
	list, _ := at.Attributes.Attribute(key)
	for name := range strings.SplitSeq(list, ",") {
		if name == account {
			return true
		}
	}
	return false
}

// hasAttribute reports whether the account has the attribute that a condition names. In that name, {KEY} stands
// for the value of the RSE's attribute KEY, and a trailing star for any text.
func (q *accessRequest) hasAttribute(c condition) (bool, error) {
	before, inner, found := strings.Cut(c.key, "{")
	if !found {
		return q.accountHas(c, c.key)
	}
	key, after, _ := strings.Cut(inner, "}")
	return q.holdsAtAllRSEs(func(at Place) (bool, error) {
		value, _ := at.Attributes.Attribute(key)
		if value == "" {
			return false, nil
		}
		return q.accountHas(c, before+value+after)
	})
}

func (q *accessRequest) accountHas(c condition, key string) (bool, error) {
	prefix, star := strings.CutSuffix(key, "*")
	if !star {
		value, found, err := accountAttribute(q.v, q.account, key)
		return found && c.acceptsValue(value), err
	}
	attributes, err := Attributes(q.v, q.account)
	return slices.ContainsFunc(attributes, func(a Attribute) bool {
		return strings.HasPrefix(a.Key, prefix) && c.acceptsValue(a.Value)
	}), err
}

func (c condition) acceptsValue(value string) bool {
	if c.values == nil {
		return value != "false"
	}
	return slices.Contains(c.values, value)
}

// matchesWildcard reports whether a name matches a pattern, in which a leading or trailing star stands for any text.
func matchesWildcard(pattern, name string) bool {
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
