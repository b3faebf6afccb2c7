package rucio

import (
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
)

// ParseFilters parses the filters of a search: a Python dictionary or JSON object, or a list of them. Keys are
// strings, and values are strings, numbers, booleans or None.
func ParseFilters(text string) ([][]query.Condition, error) {
	p := literalParser{text: text}
	groups, ok := p.readGroups()
	p.skipSpace()
	if !ok || p.at != len(text) {
		return nil, command.Errorf(command.CodeInvalidFilter, "the filters cannot be read at character %d", p.at+1)
	}
	return groups, nil
}

// literalParser parses a Python literal from left to right.
type literalParser struct {
	text string
	at   int
}

// skipSpace skips white space and returns the character that follows, 0 at the end.
func (p *literalParser) skipSpace() byte {
	for p.at < len(p.text) && strings.IndexByte(" \t\r\n", p.text[p.at]) >= 0 {
		p.at++
	}
	if p.at == len(p.text) {
		return 0
	}
	return p.text[p.at]
}

// skipByte skips white space, and consumes the next byte if it is b. It reports whether it did.
func (p *literalParser) skipByte(b byte) bool {
	if p.skipSpace() != b {
		return false
	}
	p.at++
	return true
}

func (p *literalParser) readGroups() ([][]query.Condition, bool) {
	if p.skipSpace() == '{' {
		group, ok := p.readGroup()
		return [][]query.Condition{group}, ok
	}
	var groups [][]query.Condition
	ok := p.readItems('[', ']', func() bool {
		group, ok := p.readGroup()
		groups = append(groups, group)
		return ok
	})
	return groups, ok
}

func (p *literalParser) readGroup() ([]query.Condition, bool) {
	var group []query.Condition
	ok := p.readItems('{', '}', func() bool {
		key, ok := p.readQuoted()
		if !ok || !p.skipByte(':') {
			return false
		}
		value, none, ok := p.readValue()
		group = append(group, query.Condition{Key: key, Value: value, None: none})
		return ok
	})
	return group, ok
}

// readItems reads comma-separated items between brackets. A trailing comma is allowed.
func (p *literalParser) readItems(open, end byte, item func() bool) bool {
	if !p.skipByte(open) {
		return false
	}
	for !p.skipByte(end) {
		if !item() {
			return false
		}
		if !p.skipByte(',') {
			return p.skipByte(end)
		}
	}
	return true
}

func (p *literalParser) readValue() (value string, none, ok bool) {
	if b := p.skipSpace(); b == '\'' || b == '"' {
		value, ok = p.readQuoted()
		return value, false, ok
	}
	start := p.at
	for p.at < len(p.text) && strings.IndexByte(",]} \t\r\n", p.text[p.at]) < 0 {
		p.at++
	}
	value = p.text[start:p.at]
	switch value {
	case "True", "False", "true", "false":
		return value, false, true
	case "None", "null":
		return "None", true, true
	}
	_, err := strconv.ParseFloat(value, 64)
	return value, false, err == nil
}

// readQuoted reads a text in single or double quotes with the usual escapes.
func (p *literalParser) readQuoted() (string, bool) {
	quote := p.skipSpace()
	if quote != '\'' && quote != '"' {
		return "", false
	}
	var b strings.Builder
	for p.at++; p.at < len(p.text); p.at++ {
		switch ch := p.text[p.at]; ch {
		case quote:
			p.at++
			return b.String(), true
		case '\\':
			p.at++
			if p.at == len(p.text) {
				return "", false
			}
			if !p.readEscape(&b) {
				return "", false
			}
		default:
			b.WriteByte(ch)
		}
	}
	return "", false
}

// readEscape decodes the escape sequence after a backslash into b.
func (p *literalParser) readEscape(b *strings.Builder) bool {
	digits := 0
	switch ch := p.text[p.at]; ch {
	case 'n':
		b.WriteByte('\n')
	case 't':
		b.WriteByte('\t')
	case 'r':
		b.WriteByte('\r')
	case '\\', '\'', '"', '/':
		b.WriteByte(ch)
	case 'x':
		digits = 2
	case 'u':
		digits = 4
	default:
		return false
	}
	if digits == 0 {
		return true
	}
	if len(p.text)-p.at-1 < digits {
		return false
	}
	n, err := strconv.ParseUint(p.text[p.at+1:p.at+1+digits], 16, 32)
	if err != nil || n >= 0xd800 && n < 0xe000 { // half of a surrogate pair
		return false
	}
	b.WriteRune(rune(n))
	p.at += digits
	return true
}
