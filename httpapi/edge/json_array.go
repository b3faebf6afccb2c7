package edge

import "bytes"

// jsonArray converts a stream of JSON lines into one JSON array, chunk by chunk. If the stream is interrupted, the
// array gets no closing bracket, so it cannot pass for a complete list.
type jsonArray struct {
	// complete is set when the stream has ended without an error, so that its last chunk gets the array's closing
	// bracket.
	complete bool
	// begun is set once the array has an item. inLine is set if the previous chunk ended in the middle of a line.
	begun, inLine bool
	part          []byte
}

// convertLines converts a chunk of newline-delimited JSON into the next part of a JSON array. The result is valid
// until the next call. If a is nil, it returns the lines unchanged.
func (a *jsonArray) convertLines(lines []byte) []byte {
	if a == nil {
		return lines
	}
	b := a.part[:0]
	for line := range bytes.Lines(lines) {
		value, ends := bytes.CutSuffix(line, []byte("\n"))
		switch {
		case a.inLine:
		case len(value) == 0: // pass on an empty line, which the stream sends as a keep-alive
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
