package rse

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// matchSteps limits the search that splits one path into a scope and a name by a path template. Without a
// limit, a template with many unconstrained fields could take practically forever.
const matchSteps = 1 << 14

// MaxMatchSteps is the maximum number of search steps to find the scopes and names behind all PFNs of one command,
// since feature level 8.
const MaxMatchSteps = 1 << 20

// LookSteps is the cost of one lookup in the catalogue, counted against MaxMatchSteps. A path may fit several
// scopes and names, and a lookup tells whether such a file exists.
const LookSteps = 64

// digestSteps is the cost of hashing a candidate scope and name. It counts against the limit on search steps for
// splitting a path into a scope and a name.
const digestSteps = 16

// isReversible reports whether a file's scope and name can be recovered from the path that the template makes.
func (t *pathTemplate) isReversible() bool {
	scope, name := false, false
	for i := range t.pieces {
		p := &t.pieces[i]
		scope = scope || p.hasWholeField() && (p.field == fieldOfScope || p.field == fieldOfScopePath && !p.sliced)
		name = name || p.hasWholeField() && p.field == fieldOfName
	}
	return scope && name
}

// determinesScope reports whether files of different scopes have different paths.
func (t *pathTemplate) determinesScope() bool {
	return slices.ContainsFunc(t.pieces, func(p pathPiece) bool {
		return p.hasWholeField() && (p.field == fieldOfScope || p.field == fieldOfScopePath || digestSizes[p.field] >= 32 && p.of != fieldOfName)
	})
}

// filesAt calls visit with each scope and name that the path template maps to the given path, the shortest scope
// first, until visit returns false. It returns the number of search steps that it took.
func (t *pathTemplate) filesAt(path string, visit func(scope, name string) bool) (steps int) {
	return t.filesWithin(matchSteps, path, visit)
}

// filesWithin calls visit with each scope and name that the template maps to a path, until visit returns false or
// the search has used the given number of steps. It returns the number of steps taken.
func (t *pathTemplate) filesWithin(steps int, path string, visit func(scope, name string) bool) (taken int) {
	if len(path) > maxTemplatePath {
		return 0 // the path is longer than any that a path template produces
	}
	m := pathMatch{template: t, path: path, visit: visit, steps: steps}
	m.matchPieces(0, 0, false)
	return steps - m.steps
}

// pathMatch runs a path template backwards: it recovers a file's scope and name from its path. There may be several
// answers. If the template joins scope and name with "_", then "a_b_c" is a:b_c or a_b:c. So it tries every
// possible end of the scope and of the name, and verifies each result by building the path again.
type pathMatch struct {
	template    *pathTemplate
	path        string
	visit       func(scope, name string) bool
	scope, name string // the fields matched so far, or "" while unknown
	digest      lastDigest
	digestOf    [2]string // the scope and name from which the cached digest was computed
	steps       int
	// loose makes the match approximate, for RSE.Candidates. Template pieces that stand for a part of the scope or
	// name, or for a digest, then match any text of their length, and results are not verified.
	loose bool
}

// matchPieces is one step of the backtracking search for the scope and name in a path. A template is a list of
// pieces, each a literal text or a field such as the scope. It matches the pieces from index i on against the path
// from offset p on. empty is set if the previous piece matched an empty text. It returns false if the whole search
// must stop; a mere mismatch returns true.
func (m *pathMatch) matchPieces(i, p int, empty bool) bool {
	if m.steps--; m.steps < 0 {
		return false
	}
	if i == len(m.template.pieces) {
		if m.loose {
			return p < len(m.path) || m.visit(m.scope, m.name)
		}
		if p < len(m.path) || m.scope == "" || m.name == "" {
			return true
		}
		made := m.template.appendPath(make([]byte, 0, len(m.path)), m.scope, m.name)
		return string(made) != m.path || m.visit(m.scope, m.name)
	}
	piece, rest := &m.template.pieces[i], m.path[p:]
	switch {
	case piece.field == "":
		return m.matchLiteral(i, p, empty, piece.literal)
	case !m.loose && m.isComputable(piece):
		return m.matchComputed(i, p, piece)
	case piece.hasWholeField() && piece.field == fieldOfName:
		return m.captureField(i, p, &m.name, piece.recoverField)
	case piece.hasWholeField() && (piece.field == fieldOfScope || piece.field == fieldOfScopePath):
		return m.captureField(i, p, &m.scope, piece.recoverField)
	}
	first, last := 0, min(len(rest), piece.maxBytes())
	if size := digestSizes[piece.field]; size > 0 {
		first = len(piece.renderText("", "", &lastDigest{}))
		last = min(first, last)
	}
	for n := first; n <= last; n++ {
		if !m.matchPieces(i+1, p+n, n == 0) {
			return false
		}
	}
	return true
}

// matchComputed matches piece i of a path template against the path at offset p. It handles the pieces, such as a
// hash, whose text can be computed from the file's scope and name, once those are matched.
func (m *pathMatch) matchComputed(i, p int, piece *pathPiece) bool {
	rest := m.path[p:]
	if digestSizes[piece.field] > 0 {
		if !piece.startsWithDigest(rest) {
			return true
		}
		m.steps -= digestSteps
	}
	if of := [2]string{m.scope, m.name}; m.digestOf != of {
		m.digest, m.digestOf = lastDigest{}, of
	}
	text := piece.renderText(m.scope, m.name, &m.digest)
	if p == 0 {
		text = strings.TrimLeft(text, "/")
	}
	return !strings.HasPrefix(rest, text) || m.matchPieces(i+1, p+len(text), text == "")
}

// startsWithDigest reports whether text begins with as many hexadecimal digits as this digest piece of a path
// template produces.
func (p *pathPiece) startsWithDigest(text string) bool {
	size := digestSizes[p.field]
	if p.sliced {
		from, to := p.sliceBounds(size)
		size = to - from
	}
	return len(text) >= size && names.IsHex(text[:size], size)
}

// matchLiteral matches piece i of a path template, a literal text, at path offset p. It allows for slashes that
// were dropped when the path was built. If the previous piece was empty, the literal's leading slash may be
// missing, as in "a/b" for "a//b". At the end of the path, its trailing slash may be missing.
func (m *pathMatch) matchLiteral(i, p int, empty bool, literal string) bool {
	rest := m.path[p:]
	if strings.HasPrefix(rest, literal) && !m.matchPieces(i+1, p+len(literal), false) {
		return false
	}
	if tail, found := strings.CutPrefix(literal, "/"); found && empty && strings.HasPrefix(rest, tail) {
		if !m.matchPieces(i+1, p+len(tail), tail == "") {
			return false
		}
	}
	head, found := strings.CutSuffix(literal, "/")
	return !found || rest != head || m.matchPieces(i+1, len(m.path), false)
}

// isComputable reports whether the text of a template piece can be computed from the scope and name that are
// already matched.
func (m *pathMatch) isComputable(p *pathPiece) bool {
	switch of := p.of; {
	case p.field == fieldOfName || of == fieldOfName:
		return m.name != ""
	case p.field == fieldOfScope || p.field == fieldOfScopePath || of == fieldOfScope:
		return m.scope != ""
	default:
		return m.scope != "" && m.name != ""
	}
}

// captureField guesses where a file's scope or name ends in a path. The field starts at offset p. For each possible
// end, it stores the guess in field and matches the template's pieces after i against the rest. unjoin converts the
// path's text back to the field's value, for example "user/jo" to "user.jo". It returns false if the whole search
// must stop.
func (m *pathMatch) captureField(i, p int, field *string, unjoin func(string) string) bool {
	defer func() { *field = "" }()
	longest := templateName
	if field == &m.scope {
		longest = templateScope
	}
	for end := p + 1; end <= len(m.path); end++ {
		end = m.fieldEnd(i+1, end)
		*field = unjoin(m.path[p:end])
		if len(*field) > longest {
			return true
		}
		if !m.matchPieces(i+1, end, false) {
			return false
		}
		if p == 0 && field == &m.name {
			*field = "/" + *field
			if !m.matchPieces(i+1, end, false) {
				return false
			}
		}
	}
	return true
}

// fieldEnd skips the offsets in a path at which a scope or name cannot end. If the template has "/" after the
// field, for example, the field can end only at a slash. piece is the index of the template piece after the field.
// The result is the first offset, from end on, at which that piece's literal text occurs. It is the length of the
// path if there is none, or if no piece follows.
func (m *pathMatch) fieldEnd(piece, end int) int {
	if piece == len(m.template.pieces) {
		return len(m.path)
	}
	if at := strings.Index(m.path[end:], m.template.pieces[piece].literal); at >= 0 {
		return end + at
	}
	return len(m.path)
}

// recoverField returns the file's scope or name from the text that this piece of a path template produced for it.
// It undoes the replacement of separators, such as dots by slashes.
func (p *pathPiece) recoverField(text string) string {
	switch {
	case p.field == fieldOfScopePath:
		return strings.ReplaceAll(text, "/", ".")
	case p.join != p.separator:
		return strings.ReplaceAll(text, p.join, p.separator)
	default:
		return text
	}
}
