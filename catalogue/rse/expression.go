package rse

import (
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Expression is an RSE expression, which selects a set of RSEs. Its primitives are NAME, key=value, key<number,
// key>number and *. They are joined by | (union), & (intersection) and \ (difference), which apply from left to
// right, and by parentheses. The set is not stored: each RSE is tested against the expression.
type Expression struct{ terms []term }

// term is an operator and its right operand: a primitive, or an expression in parentheses.
type term struct {
	operator  byte // '|', '&' or '\\', or 0 for the first term
	primitive primitive
	bracket   []term
}

type primitive struct {
	key, value string
	relation   byte    // '=', '<', '>', '*' for any RSE, or 0 for a key whose value is true
	number     float64 // the value for < and >; NaN if the value is not a number
}

// Limits of an expression.
const (
	maxExpression      = 8192 // characters
	maxExpressionDepth = 64   // nested parentheses
)

// EvaluationSpeed is the number of characters of an RSE expression that can be evaluated against one RSE in a
// microsecond. Commands use it to estimate the CPU time of an evaluation, which counts against their work limit.
const EvaluationSpeed = 200

var primitivePattern = regexp.MustCompile(`\A(?:([A-Za-z0-9._-]+)([=<>])([A-Za-z0-9_-]+)|[A-Za-z0-9]+(?:[_-][A-Za-z0-9]+)*|\*)`)

// ParseExpression parses an expression. The errors are CodeInvalidRSEExpression, and
// CodeInvalidObject if a property is compared with a value that it cannot have.
func ParseExpression(text string) (Expression, error) {
	if len(text) > maxExpression {
		return Expression{}, command.Errorf(command.CodeInvalidRSEExpression, "RSE expression is longer than %d characters", maxExpression)
	}
	if !hasBalancedParentheses(text) {
		return Expression{}, command.Errorf(command.CodeInvalidRSEExpression, "Problem with parentheses.")
	}
	p := expressionParser{rest: text}
	terms, err := p.parseTerms(0)
	if err == nil && p.rest != "" {
		err = errExpressionSyntax()
	}
	return Expression{terms}, err
}

func errExpressionSyntax() error {
	return command.Errorf(command.CodeInvalidRSEExpression, "Expression does not comply to RSE Expression syntax")
}

func hasBalancedParentheses(text string) bool {
	open := 0
	for i := range len(text) {
		switch text[i] {
		case '(':
			open++
		case ')':
			open--
		}
		if open < 0 {
			return false
		}
	}
	return open == 0
}

type expressionParser struct{ rest string }

func (p *expressionParser) parseTerms(depth int) ([]term, error) {
	if depth > maxExpressionDepth {
		return nil, command.Errorf(command.CodeInvalidRSEExpression, "RSE expression has more than %d brackets in one another", maxExpressionDepth)
	}
	var all []term
	operator := byte(0)
	for {
		t, err := p.parseTerm(depth)
		if err != nil {
			return nil, err
		}
		t.operator = operator
		all = append(all, t)
		if p.rest == "" || !strings.ContainsRune(`|&\`, rune(p.rest[0])) {
			return all, nil
		}
		operator, p.rest = p.rest[0], p.rest[1:]
	}
}

func (p *expressionParser) parseTerm(depth int) (term, error) {
	if inner, found := strings.CutPrefix(p.rest, "("); found {
		p.rest = inner
		bracket, err := p.parseTerms(depth + 1)
		if err != nil {
			return term{}, err
		}
		if p.rest, found = strings.CutPrefix(p.rest, ")"); !found {
			return term{}, errExpressionSyntax()
		}
		return term{bracket: bracket}, nil
	}
	m := primitivePattern.FindStringSubmatch(p.rest)
	if m == nil {
		return term{}, errExpressionSyntax()
	}
	p.rest = p.rest[len(m[0]):]
	condition, err := newPrimitive(m)
	return term{primitive: condition}, err
}

func newPrimitive(match []string) (primitive, error) {
	switch {
	case match[0] == "*":
		return primitive{relation: '*'}, nil
	case match[2] == "":
		return primitive{key: match[0]}, nil
	}
	p := primitive{key: match[1], relation: match[2][0], value: match[3]}
	if p.relation != '=' {
		p.number = expressionNumber(p.value)
		return p, nil
	}
	value, err := normalizePropertyValue(p.key, p.value)
	p.value = value
	return p, err
}

// In reports whether an RSE is in the set that the expression selects.
func (e Expression) In(r *RSE) bool { return inTerms(e.terms, r) }

func inTerms(terms []term, r *RSE) bool {
	in := false
	for i := range terms {
		t := &terms[i]
		var right bool
		if t.bracket != nil {
			right = inTerms(t.bracket, r)
		} else {
			right = t.primitive.matchesRSE(r)
		}
		switch t.operator {
		case '&':
			in = in && right
		case '\\':
			in = in && !right
		default:
			in = in || right
		}
	}
	return in
}

// Evaluate returns the RSEs in the set in ascending order of name. The caller must not modify them.
func (e Expression) Evaluate(v kv.View) ([]*RSE, error) {
	var all []*RSE
	for r, err := range allShared(v) {
		if err != nil {
			return nil, err
		}
		if e.In(r) {
			all = append(all, r)
		}
	}
	return all, nil
}

// ResolveExpression returns the RSEs that an expression selects, in ascending order of name. An empty set is
// CodeInvalidRSEExpression, as the API requires. The result may be cached: the caller must not modify it.
func ResolveExpression(v kv.View, text string) ([]*RSE, error) {
	known, err := kv.Cached(kv.CacheOf(v), kv.CacheSelections, struct{}{}, func() (*selections, error) { return &selections{}, nil })
	if err != nil {
		return nil, err
	}
	all, err := known.getOrResolve(text, func() ([]*RSE, error) { return parseAndEvaluate(v, text) })
	if err == nil && len(all) == 0 {
		err = command.Errorf(command.CodeInvalidRSEExpression, "RSE Expression resulted in an empty set.")
	}
	return all, err
}

func parseAndEvaluate(v kv.View, text string) ([]*RSE, error) {
	e, err := ParseExpression(text)
	if err != nil {
		return nil, err
	}
	return e.Evaluate(v)
}

func (p *primitive) matchesRSE(r *RSE) bool {
	switch p.relation {
	case '*':
		return true
	case '<', '>':
		value, found := r.Attribute(p.key)
		if !found {
			return false
		}
		have := attributeNumber(value)
		return p.relation == '<' && have < p.number || p.relation == '>' && have > p.number
	case 0:
		value, known := propertyValue(r, p.key)
		if !known {
			value, _ = r.Attribute(p.key)
		}
		return value == "true"
	}
	if value, known := propertyValue(r, p.key); known {
		return value == p.value
	}
	value, found := r.Attribute(p.key)
	return found && value == names.NormalizeAttribute(p.value)
}

// attributeNumber converts the value of an attribute to a number. true is 1 and false is 0.
func attributeNumber(value string) float64 {
	switch value {
	case "true":
		return 1
	case "false":
		return 0
	default:
		return expressionNumber(value)
	}
}

// expressionNumber parses a decimal number. Any other text becomes NaN, which is neither less nor greater.
func expressionNumber(text string) float64 {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || strings.ContainsAny(text, "xX_") {
		return math.NaN()
	}
	return n
}
