package listing

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"strings"
)

// maxEntry bounds the length of a row, an element or an object in bytes, so that an unterminated one cannot exhaust
// memory.
const maxEntry = 4 << 20

var errTooLong = fmt.Errorf("this is longer than %d bytes", maxEntry)

// lenient lets the decoder pass on the faults that concern only one object.
var lenient = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

// Object is a JSON value in a list.
type Object struct {
	// Number counts the objects from 1.
	Number int
	// Text is valid until the next object is read.
	Text []byte

	decoder *jsontext.Decoder
	read    lineBreaks
}

// line returns the line in which the object begins.
func (o *Object) line() int {
	return 1 + int(o.read) - bytes.Count(o.decoder.UnreadBuffer(), []byte{'\n'}) - bytes.Count(o.Text, []byte{'\n'})
}

// lineBreaks counts the line breaks that are written to it.
type lineBreaks int

func (n *lineBreaks) Write(text []byte) (int, error) {
	*n += lineBreaks(bytes.Count(text, []byte{'\n'}))
	return len(text), nil
}

// EachObject visits JSON objects, in an array or not. Its errors begin with the name of the list and an object's number.
func EachObject(name string, from io.Reader, visit func(*Object) error) error {
	o := &Object{}
	limited := &io.LimitedReader{R: from, N: maxEntry}
	o.decoder = jsontext.NewDecoder(io.TeeReader(limited, &o.read), lenient...)

	err := o.readAll(limited, visit)
	syntax, isMalformed := errors.AsType[*jsontext.SyntacticError](err)
	switch {
	case err == nil:
		return nil
	case limited.N <= 0:
		err = errTooLong
	case errors.Is(err, io.ErrUnexpectedEOF):
		err = errors.New("the list breaks off: copy it again")
	case isMalformed:
		err = fmt.Errorf("this is not valid JSON: %w. JSON has null instead of NaN and Infinity, and no comma before a closing bracket", syntax.Err)
	}
	return fmt.Errorf("%s, object %d: %w", name, o.Number, err)
}

func (o *Object) readAll(limited *io.LimitedReader, visit func(*Object) error) (err error) {
	inArray := o.decoder.PeekKind() == jsontext.KindBeginArray
	if inArray {
		_, _ = o.decoder.ReadToken() // cannot fail: it was just seen
	}

	for o.Number = 1; !inArray || o.decoder.PeekKind() != jsontext.KindEndArray; o.Number++ {
		o.Text, err = o.decoder.ReadValue()
		if errors.Is(err, io.EOF) && limited.N > 0 {
			return nil
		}
		if err != nil {
			return err
		}

		limited.N = maxEntry
		if err := visit(o); err != nil {
			return err
		}
	}

	if _, err := o.decoder.ReadToken(); err != nil {
		return err
	}
	switch _, err := o.decoder.ReadToken(); {
	case err == nil:
		return errors.New("there is more after the array: join the lists into one array")
	case errors.Is(err, io.EOF):
		return nil
	default:
		return err
	}
}

// ParseObject reads an object of rclone lsjson.
func ParseObject(text []byte) (e Entry, err error) {
	var given struct {
		Path   string
		Size   json.Number
		IsDir  bool
		Hashes map[string]string
	}
	if json.Unmarshal(text, &given) != nil || given.Path == "" {
		return e, fmt.Errorf("%.200s is not an object of rclone lsjson, with a Path and a Size", text)
	}

	e.Location, e.IsDir = ReadLocation(given.Path), given.IsDir
	if given.Size != "-1" { // rclone writes -1 for an unknown size
		e.setSize(strings.TrimSuffix(string(given.Size), ".0"))
	}
	e.setHashes(given.Hashes)
	return e, nil
}

// setHashes sets the checksums under rclone's key Hashes.
func (e *Entry) setHashes(hashes map[string]string) {
	for kind, sum := range hashes {
		e.setChecksum(kind, sum)
	}
	e.Unusable = e.Unusable && e.Adler32+e.MD5+e.SHA256 == ""
}
