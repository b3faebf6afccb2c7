package subscription

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"sync"
)

// pattern is a regular expression that matches from the start of a text. The state machine evaluates patterns, so
// matching must take linear time. Go's regexp guarantees that, but has no look-ahead. So a pattern with look-ahead
// becomes several Go expressions.
type pattern []branch

// branch is one alternative of a pattern. It matches a text if all expressions in must match, and none in mustNot.
type branch struct {
	must, mustNot []expression
	size          int // total number of instructions in the branch's compiled regular expressions
}

// expression reports whether a regular expression matches a text. It compiles the expression on its first call. The
// delay lets a pattern that is too large be refused before it is compiled.
type expression func(text string) bool

// MatchString reports whether the pattern matches the beginning of a text.
func (p pattern) MatchString(text string) bool {
	matches := func(r expression) bool { return r(text) }
	return slices.ContainsFunc(p, func(b branch) bool {
		return !slices.ContainsFunc(b.must, func(r expression) bool { return !matches(r) }) && !slices.ContainsFunc(b.mustNot, matches)
	})
}

// maxLookAheads is the maximum number of look-aheads, (?=x) or (?!x), in a pattern. Each is compiled as a separate
// regular expression that repeats the part of the pattern before it.
const maxLookAheads = 20

// compilePattern parses a pattern. Beyond Go's syntax, it allows (?=x) and (?!x) outside other groups, after a
// part of fixed length. Errors are those of package regexp.
func compilePattern(text string) (pattern, error) {
	whole, size, err := compileAnchored(text)
	if err == nil {
		return pattern{{must: []expression{whole}, size: size}}, nil
	}
	var p pattern
	left := maxLookAheads
	flags := leadingFlags.FindString(text)
	for _, alternative := range splitAlternatives(text[len(flags):]) {
		b, ok := newBranch(flags, alternative, &left)
		if !ok {
			return nil, err
		}
		p = append(p, b)
	}
	return p, nil
}

func compileAnchored(text string) (_ expression, size int, err error) {
	text = "^(?:" + text + ")"
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, 0, err
	}

	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) }) // text has been parsed, so MustCompile cannot panic
	highest := highestSpelled(text)
	matches := func(value string) bool { return compiled().MatchString(withStandIns(value, highest)) }

	return matches, countInstructions(parsed), nil
}

// leadingFlags are the flags of a whole pattern, such as (?i).
var leadingFlags = regexp.MustCompile(`\A\(\?[ims]+\)`)

// newBranch parses one alternative (a part between top-level | signs) of a regular expression. Go's regexp has no
// look-ahead, so each (?=x) or (?!x) is joined with the text before it into a separate expression that must, or
// must not, match. That works only if the text before it matches a fixed number of characters. left is the number
// of look-aheads still allowed.
func newBranch(flags, text string, left *int) (b branch, ok bool) {
	add := func(to *[]expression, text string) bool {
		r, size, err := compileAnchored(text)
		*to, b.size = append(*to, r), b.size+size
		return err == nil
	}
	before, repeats := flags, ""
	for _, part := range splitGroups(text) {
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
		// Refuse a repetition operator right after the look-ahead, because the look-ahead might then apply zero
		// times.
		repeats = "*+?{"
		if isAhead {
			ok = add(&b.must, before+"(?:"+ahead)
		} else {
			ok = add(&b.mustNot, before+"(?:"+not)
		}
		if !ok {
			return b, false
		}
		before += "(?:)" // an empty group replaces the look-ahead, so that the text before and after it cannot merge
	}
	ok = add(&b.must, before)
	return b, ok
}

// splitAlternatives splits a pattern at each | outside of groups.
func splitAlternatives(text string) (all []string) {
	start := 0
	walkPattern(text, func(i, depth int) {
		if depth == 0 && text[i] == '|' {
			all = append(all, text[start:i])
			start = i + 1
		}
	})
	return append(all, text[start:])
}

// splitGroups splits an alternative into its outermost groups and the text between them.
func splitGroups(text string) (all []string) {
	start, before := 0, 0
	walkPattern(text, func(i, depth int) {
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

// walkPattern calls visit for each byte of a pattern that is neither escaped nor in a character class. depth is
// the number of open groups after the byte.
func walkPattern(text string, visit func(i, depth int)) {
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

// classEnd returns the index of the bracket that closes the character class at i. A leading ] belongs to the class.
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
