package rse

import "strings"

// MixesScopes reports whether the RSE's paths contain the scope, but a name can still lead to the path of another
// scope's file. With the template {scope}_{name}, a:b_c has the path of a_b:c.
func (r *RSE) MixesScopes() bool {
	return r.template != nil && r.template.determinesScope() && !r.template.delimitsScope()
}

// delimitsScope reports whether the paths have a long digest of the scope, or the scope and a slash before any part
// of the name.
func (t *pathTemplate) delimitsScope() bool {
	afterName := false
	for i, p := range t.pieces {
		switch p.field {
		case fieldOfName:
			afterName = true
		case fieldOfScope, fieldOfScopePath:
			if !afterName && !p.sliced && i+1 < len(t.pieces) && strings.HasPrefix(t.pieces[i+1].literal, "/") {
				return true
			}
		default:
			if p.hasWholeField() && digestSizes[p.field] >= 32 && p.of != fieldOfName {
				return true
			}
		}
	}
	return false
}
