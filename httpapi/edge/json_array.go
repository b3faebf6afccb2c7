package edge

import "bytes"

// jsonArray turns the lines of a stream into one JSON array, part by part. An array that breaks off
// has no closing bracket.
type jsonArray struct {
	// complete is set before the last chunk is converted, so that it gets the closing bracket.
	complete bool
	// begun is set once the array has an item. inLine is set if the previous chunk ended in the middle of a line.
	begun, inLine bool
	part          []byte
}

// convertLines returns the next part of the array, which is valid until the next call. If a is nil, it
// returns the lines unchanged.
func (a *jsonArray) convertLines(lines []byte) []byte {
	if a == nil {
		return lines
	}
	b := a.part[:0]
	for line := range bytes.Lines(lines) {
		value, ends := bytes.CutSuffix(line, []byte("\n"))
		switch {
		case a.inLine:
		case len(value) == 0: // keeps an idle connection open
			b = append(b, '\n')
		case a.begun:
			b = append(b, ",\n"...)
		default:
			b, a.begun = append(b, '['), true
		}
		b, a.inLine = append(b, value...), !ends
	}
	if a.complete {
		if !a.begun {
			b = append(b, '[')
		}
		b = append(b, "]\n"...)
	}
	a.part = b
	return b
}
