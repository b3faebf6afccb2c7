package rse

import "strings"

// Candidates calls visit with each scope and name that this deterministic RSE may have mapped to a path. The
// path must have no empty segments, so the real name may have more slashes than the candidate. Scope or name is
// "" if the path does not reveal it. The candidates are not verified: the caller must compute the path of each
// matching file, and compare it. Commands do not use this search.
func (r *RSE) Candidates(path string, visit func(scope, name string)) {
	path = strings.TrimLeft(path, "/")
	each := func(scope, name string) bool {
		visit(scope, name)
		return true
	}
	switch {
	case r.template != nil:
		m := pathMatch{template: r.template, path: path, visit: each, steps: matchSteps, loose: true}
		if m.matchPieces(0, 0, false); m.steps < 0 {
			visit("", "")
		}
	case r.PathAlgorithm() == algorithmHash:
		identityFilesAt(path, func(scope, rest string) bool {
			const digits = len("ab/cd/")
			return len(rest) <= digits || rest[2] != '/' || rest[5] != '/' || each(scope, rest[digits:])
		})
	default:
		identityFilesAt(path, each)
	}
}
