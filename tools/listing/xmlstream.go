package listing

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/charmap"
)

// maxHeld bounds the bytes of the current token and of all open tags together, because encoding/xml keeps both in memory.
const maxHeld = 1 << 20

var errTooLarge = fmt.Errorf("the XML has a text or nested tags of more than %d bytes", maxHeld)

// xmlReader is an xml.TokenReader that reads a document of any size in bounded memory. It refuses a document which is
// not well-formed, or which needs too much memory.
type xmlReader struct {
	decoder *xml.Decoder
	limited io.LimitedReader
	// held has one element per nesting depth: the total bytes of the start tags that are open at that depth, which
	// the decoder keeps in memory.
	held []int64
}

// NewXMLReader returns a reader of a document.
func NewXMLReader(from io.Reader) xml.TokenReader {
	r := &xmlReader{limited: io.LimitedReader{R: from}, held: []int64{0}}
	r.decoder = xml.NewDecoder(&r.limited)
	r.decoder.CharsetReader = decodeCharset
	return r
}

// Token returns the next token, which is valid until the next call. It returns io.EOF only if no element is open.
func (r *xmlReader) Token() (xml.Token, error) {
	held, start := r.held[len(r.held)-1], r.decoder.InputOffset()
	r.limited.N = maxHeld - held
	token, err := r.decoder.Token()
	if r.limited.N <= 0 {
		return nil, errTooLarge
	}
	switch token.(type) {
	case xml.StartElement:
		r.held = append(r.held, held+r.decoder.InputOffset()-start)
	case xml.EndElement:
		r.held = r.held[:len(r.held)-1]
	}
	return token, err
}

// decodeCharset is the decoder's CharsetReader. It passes UTF-16 through, because such a file was
// converted to UTF-8 when it was opened.
func decodeCharset(name string, from io.Reader) (io.Reader, error) {
	switch strings.ToLower(name) {
	case "utf8", "utf-16", "us-ascii", "ascii":
		return from, nil
	case "iso-8859-1", "latin1":
		return charmap.ISO8859_1.NewDecoder().Reader(from), nil
	}
	return nil, errors.New("save it in UTF-8")
}
