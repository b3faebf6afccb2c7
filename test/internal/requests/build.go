package requests

import (
	"fmt"
	"net/url"
	"strings"
)

// Filler decides what a request contains.
type Filler struct {
	// Include reports whether the request has a parameter or a field of an object. Build also asks for
	// required ones, but not for the variables of the path.
	Include func(Place) bool
	// Count returns the number of items of an array, of keys of an object without fields, or of
	// repetitions of a query parameter.
	Count func(Place) int
	// Value returns the value of a place for which IsValue is true.
	Value func(Place) any
	// Choose returns a number below n, to select one of n alternative shapes. If it is nil, Build uses the first.
	Choose func(n int) int
}

// Request is a generated request.
type Request struct {
	Path   string // escaped
	Query  url.Values
	Header map[string]string
	Body   any // for json.Marshal; nil if the operation has no body
}

// Target returns the path with the query.
func (r Request) Target() string {
	if len(r.Query) == 0 {
		return r.Path
	}
	return r.Path + "?" + r.Query.Encode()
}

// Build returns a request to the operation. It calls the filler in a fixed order, so a seeded filler
// always gets the same request.
func (o *Operation) Build(f Filler) Request {
	r := Request{Path: o.Path, Query: url.Values{}, Header: map[string]string{}}
	for _, parameter := range o.Parameters {
		p := parameter.place()
		if p.In != InPath && !f.Include(p) {
			continue
		}
		switch value := fmt.Sprint(f.Value(p)); p.In {
		case InPath:
			r.Path = strings.ReplaceAll(r.Path, p.At, url.PathEscape(value))
		case InQuery:
			for range f.Count(p) {
				r.Query.Add(p.Name, value)
			}
		default:
			r.Header[p.Name] = value
		}
	}
	if o.Body != nil {
		r.Body = f.fill(Place{Shape: o.Body, In: InBody})
	}
	return r
}

// fill returns the JSON value of a place.
func (f Filler) fill(p Place) any {
	if f.Choose != nil && len(p.Alternatives) > 0 {
		if i := f.Choose(1 + len(p.Alternatives)); i > 0 {
			p.Shape = p.Alternatives[i-1]
		}
	}
	switch {
	case p.IsValue():
		return f.Value(p)
	case p.Kind == Array:
		return f.fillArray(p)
	default:
		return f.fillObject(p)
	}
}

func (f Filler) fillArray(p Place) []any {
	items := []any{}
	if p.Item != nil {
		for i := range f.Count(p) {
			items = append(items, f.fill(p.itemPlace(i)))
		}
	}
	return items
}

func (f Filler) fillObject(p Place) map[string]any {
	object := map[string]any{}
	if len(p.Fields) == 0 {
		for i := range f.Count(p) {
			object[fmt.Sprint("k", i)] = f.Value(p.freePlace(i))
		}
	}
	for _, field := range p.Fields {
		if place := p.fieldPlace(field); f.Include(place) {
			object[field.Name] = f.fill(place)
		}
	}
	return object
}
