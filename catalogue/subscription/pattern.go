package subscription

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"sync"
)

// pattern is a regular expression that matches from the beginning of a text. Go's expressions take
// linear time, which apply needs, and so know no look-ahead. A pattern with look-ahead becomes several
// expressions.
type pattern []branch

// branch is one alternative of a pattern. It matches a text if all expressions of must do, and none
// of mustNot.
type branch struct {
	must, mustNot []expression
	size          int // instructions of all expressions
}

// expression compiles itself when it is first needed, so that its size can be checked before.
type expression func() *regexp.Regexp

// MatchString reports whether the pattern matches the beginning of a text.
func (p pattern) MatchString(text string) bool {
	matches := func(r expression) bool { return r().MatchString(text) }
	return slices.ContainsFunc(p, func(b branch) bool {
		return !slices.ContainsFunc(b.must, func(r expression) bool { return !matches(r) }) && !slices.ContainsFunc(b.mustNot, matches)
	})
}

// maxLookAheads is the maximum number of look-aheads in a pattern. Each costs an expression as long as what
// is before it.
const maxLookAheads = 20

// compile reads a pattern. It also allows (?=x) and (?!x) outside of other groups, after something of a fixed
// length. An error says what Go's package regexp says.
func compile(text string) (pattern, error) {
	whole, size, err := anchored(text)
	if err == nil {
		return pattern{{must: []expression{whole}, size: size}}, nil
	}
	var p pattern
	left := maxLookAheads
	flags := leadingFlags.FindString(text)
	for _, alternative := range alternatives(text[len(flags):]) {
		b, ok := newBranch(flags, alternative, &left)
		if !ok {
			return nil, err
		}
		p = append(p, b)
	}
	return p, nil
}

func anchored(text string) (_ expression, size int, err error) {
	text = "^(?:" + text + ")"
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, 0, err
	}
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) }), instructions(parsed), nil // only parsing can fail
}

// leadingFlags are the flags of a whole pattern, such as (?i).
var leadingFlags = regexp.MustCompile(`\A\(\?[ims]+\)`)

// newBranch reads an alternative. A look-ahead after text of a fixed length is about one place, so
// "what is before it, then what it asks for" can be matched by itself. left counts down look-aheads.
func newBranch(flags, text string, left *int) (b branch, ok bool) {
	add := func(to *[]expression, text string) bool {
		r, size, err := anchored(text)
		*to, b.size = append(*to, r), b.size+size
		return err == nil
	}
	before, repeats := flags, ""
	for _, part := range parts(text) {
		ahead, isAhead := strings.CutPrefix(part, "(?=")
		not, isNot := strings.CutPrefix(part, "(?!")
		if part != "" && strings.IndexByte(repeats, part[0]) >= 0 {
			return b, false
		}
		repeats = ""
		if !isAhead && !isNot {
			before += part
			continue
		}
		*left--
		if *left < 0 || !hasFixedLength(before) {
			return b, false
		}
		repeats = "*+?{" // a look-ahead that is repeated may not be asked for at all
		if isAhead {
			ok = add(&b.must, before+"(?:"+ahead)
		} else {
			ok = add(&b.mustNot, before+"(?:"+not)
		}
		if !ok {
			return b, false
		}
		before += "(?:)" // so that what is on both sides stays apart
	}
	ok = add(&b.must, before)
	return b, ok
}

// alternatives splits a pattern at each | outside of groups.
func alternatives(text string) (all []string) {
	start := 0
	walk(text, func(i, depth int) {
		if depth == 0 && text[i] == '|' {
			all = append(all, text[start:i])
			start = i + 1
		}
	})
	return append(all, text[start:])
}

// parts splits an alternative into its outermost groups and what is between them.
func parts(text string) (all []string) {
	start, before := 0, 0
	walk(text, func(i, depth int) {
		switch {
		case text[i] == '(' && before == 0:
			all = append(all, text[start:i])
			start = i
		case text[i] == ')' && depth == 0 && before > 0:
			all = append(all, text[start:i+1])
			start = i + 1
		}
		before = depth
	})
	return append(all, text[start:])
}

// walk visits the characters that are no literals: it leaves out escaped ones and classes. depth is the
// number of groups that are open after the character.
func walk(text string, visit func(i, depth int)) {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
			continue
		case '[':
			i = classEnd(text, i)
			continue
		case '(':
			depth++
		case ')':
			depth--
		}
		visit(i, depth)
	}
}

// classEnd returns the index of the bracket that ends the class at i. One that comes first is part
// of it.
func classEnd(text string, i int) int {
	i++
	if i < len(text) && text[i] == '^' {
		i++
	}
	for first := i; i < len(text); i++ {
		switch {
		case text[i] == '\\':
			i++
		case text[i] == ']' && i > first:
			return i
		}
	}
	return i
}

// hasFixedLength reports whether everything that an expression matches has the same length.
func hasFixedLength(text string) bool {
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return false
	}
	_, fixed := fixedLength(parsed)
	return fixed
}

// fixedLength returns the number of characters that an expression matches, or false if it varies.
func fixedLength(r *syntax.Regexp) (n int, fixed bool) {
	switch r.Op {
	case syntax.OpEmptyMatch, syntax.OpBeginLine, syntax.OpEndLine, syntax.OpBeginText, syntax.OpEndText, syntax.OpWordBoundary, syntax.OpNoWordBoundary:
		return 0, true
	case syntax.OpLiteral:
		return len(r.Rune), true
	case syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return 1, true
	case syntax.OpCapture:
		return fixedLength(r.Sub[0])
	case syntax.OpRepeat:
		n, fixed = fixedLength(r.Sub[0])
		return n * r.Min, fixed && r.Min == r.Max
	case syntax.OpConcat:
		for _, sub := range r.Sub {
			length, constant := fixedLength(sub)
			if !constant {
				return 0, false
			}
			n += length
		}
		return n, true
	case syntax.OpAlternate:
		n, fixed = fixedLength(r.Sub[0])
		for _, sub := range r.Sub[1:] {
			length, same := fixedLength(sub)
			fixed = fixed && same && length == n
		}
		return n, fixed
	default:
		return 0, false
	}
}
