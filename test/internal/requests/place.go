package requests

import "strings"

// Place is a position in a request: a parameter, the body, or a value in the body.
type Place struct {
	*Shape
	In Part
	// At identifies the place within its operation: {variable}, ?parameter or Header:. In the body, it is a
	// path such as .files[].name, and "" for the whole body. The values of an object without fields end in .*
	At     string
	Parent *Place // nil for a parameter and for the whole body
	// Depth is the number of objects and arrays around the place.
	Depth int
	// Index is the sum of the positions in all arrays and free objects around the place, so it is 0 only in first items.
	Index int
}

// IsValue reports whether the place holds a single value, and no object or array. Every parameter does.
func (p Place) IsValue() bool { return p.In != InBody || p.Kind != Object && p.Kind != Array }

// IsFree reports whether the place is a value of an object that accepts any key.
func (p Place) IsFree() bool { return strings.HasSuffix(p.At, ".*") }

// Contains reports whether at identifies this place or one inside it.
func (p Place) Contains(at string) bool {
	rest, found := strings.CutPrefix(at, p.At)
	return found && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

func (p Parameter) place() Place {
	at := p.Name + ":"
	switch p.In {
	case InPath:
		at = "{" + p.Name + "}"
	case InQuery:
		at = "?" + p.Name
	}
	return Place{Shape: p.Shape, In: p.In, At: at}
}

func (p Place) child(s *Shape, step string, position int) Place {
	return Place{Shape: s, In: p.In, At: p.At + step, Parent: &p, Depth: p.Depth + 1, Index: p.Index + position}
}

func (p Place) fieldPlace(f *Shape) Place    { return p.child(f, "."+f.Name, 0) }
func (p Place) itemPlace(position int) Place { return p.child(p.Item, "[]", position) }
func (p Place) freePlace(position int) Place { return p.child(&Shape{}, ".*", position) }

// Places returns the parameters, and then all places of the body, each before the places inside it.
// It leaves out the alternatives of shapes.
func (o *Operation) Places() (all []Place) {
	for _, p := range o.Parameters {
		all = append(all, p.place())
	}
	if o.Body == nil {
		return all
	}
	return appendPlaces(all, Place{Shape: o.Body, In: InBody})
}

func appendPlaces(all []Place, p Place) []Place {
	all = append(all, p)
	switch {
	case p.Kind == Array && p.Item != nil:
		return appendPlaces(all, p.itemPlace(0))
	case p.Kind == Object && len(p.Fields) == 0:
		return append(all, p.freePlace(0))
	case p.Kind == Object:
		for _, f := range p.Fields {
			all = appendPlaces(all, p.fieldPlace(f))
		}
	}
	return all
}
