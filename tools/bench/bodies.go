package bench

// The text that follows a file's name in each item of a request body.
const (
	newFileTail     = `","bytes":1048576,"adler32":"0cc737eb"}`
	availableTail   = `","state":"A"}`
	unavailableTail = `","state":"U"}`
	plainTail       = `"}`
)

// appendAtRSE appends the start of a JSON request body that lists files at the RSE with the given number, up to
// the bracket that opens the list.
func appendAtRSE(b []byte, rse int) []byte {
	b = append(b, `{"rse":"`...)
	b = appendRSE(b, rse)
	return append(b, `","files":[`...)
}

// appendItems appends the JSON objects of count files to a request body, and closes the list and the body.
// number(i) returns the number in the name of file i, and tail is the text that follows each name.
func appendItems(b []byte, run string, series, count int, number func(i int) int, tail string) []byte {
	return appendNamedItems(b, count, tail, func(b []byte, i int) []byte { return appendName(b, run, series, number(i)) })
}

// appendNamedItems is appendItems for any names. name appends the name of the i-th item.
func appendNamedItems(b []byte, count int, tail string, name func(b []byte, i int) []byte) []byte {
	for i := range count {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, `{"scope":"`+scope+`","name":"`...)
		b = name(b, i)
		b = append(b, tail...)
	}
	return append(b, "]}"...)
}

// numberedFrom returns a function that numbers files consecutively from first.
func numberedFrom(first int) func(int) int {
	return func(i int) int { return first + i }
}
