package listing

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
)

// maxEntry bounds the length of an element or object in bytes, so that an unterminated one cannot exhaust
// memory.
const maxEntry = 4 << 20

var errBreaksOff = fmt.Errorf("the listing breaks off, or has an entry of more than %d bytes: copy it again", maxEntry)

// synCatEntry describes one file in a storage dump in the SynCat XML format. The storage system dCache writes a
// file's details as child elements, and DPM writes them as XML attributes.
type synCatEntry struct {
	Name          string `xml:"name,attr"`
	SizeAttribute string `xml:"size,attr"`
	Size          string `xml:"size"`
	Checksums     []struct {
		Kind  string `xml:"name,attr"`
		Value string `xml:",chardata"`
	} `xml:"checksum"`
}

func readSynCat(from io.Reader, visit func(Row) error) error {
	limited := &io.LimitedReader{R: from}
	decoder := xml.NewTokenDecoder(NewXMLReader(limited))
	for {
		limited.N = maxEntry
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) && limited.N > 0 {
			return nil
		}
		if err != nil {
			return fmt.Errorf("not a complete listing in SynCat XML: %w", err)
		}
		start, isStart := token.(xml.StartElement)
		if !isStart || start.Name.Local != "entry" {
			continue
		}
		var given synCatEntry
		if err := decoder.DecodeElement(&given, &start); err != nil {
			return fmt.Errorf("not a complete listing in SynCat XML: %w", err)
		}
		if given.Name == "" {
			return errors.New("an entry has no name")
		}
		if err := visit(Row{Entry: given.toEntry(), Host: hostOf(given.Name)}); err != nil {
			return err
		}
	}
}

func (s *synCatEntry) toEntry() (e Entry) {
	e.setPath(s.Name)
	e.setSize(cmp.Or(s.Size, s.SizeAttribute))
	for _, sum := range s.Checksums {
		e.setChecksum(sum.Kind, sum.Value)
	}
	e.Unusable = e.Unusable && e.Adler32+e.MD5+e.SHA256 == ""
	return e
}

// lineBreaks counts the line breaks that are written to it.
type lineBreaks int

func (n *lineBreaks) Write(text []byte) (int, error) {
	*n += lineBreaks(bytes.Count(text, []byte{'\n'}))
	return len(text), nil
}

// readObjects visits JSON objects, in an array or not. line returns the number of the line in which the object begins.
// head has the first bytes of the text.
func readObjects(from io.Reader, head []byte, visit func(object []byte, line func() int) error) error {
	inArray := bytes.HasPrefix(bytes.TrimSpace(head), []byte("["))
	limited := &io.LimitedReader{R: from, N: maxEntry}
	var read lineBreaks
	decoder := json.NewDecoder(io.TeeReader(limited, &read))
	if inArray {
		_, _ = decoder.Token() // consume the "[", which was already peeked, so this cannot fail
	}
	for number := 1; decoder.More(); number++ {
		limited.N = maxEntry
		var text json.RawMessage
		if err := decoder.Decode(&text); err != nil {
			return fmt.Errorf("object %d: %w: %w", number, errBreaksOff, err)
		}

		line := func() int {
			var later lineBreaks
			_, _ = io.Copy(&later, decoder.Buffered()) // cannot fail: both are in memory
			return 1 + int(read-later) - bytes.Count(text, []byte{'\n'})
		}
		if err := visit(text, line); err != nil {
			return fmt.Errorf("object %d: %w", number, err)
		}
	}
	if inArray {
		if _, err := decoder.Token(); err != nil {
			return errBreaksOff
		}
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return cmp.Or(err, errors.New("there is more after the array: join the listings into one array"))
	}
	return nil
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
	e.Path, e.IsDir = given.Path, given.IsDir
	if given.Size != "-1" { // rclone writes -1 for an unknown size
		e.setSize(strings.TrimSuffix(string(given.Size), ".0"))
	}
	for kind, sum := range given.Hashes {
		e.setChecksum(kind, sum)
	}
	e.Unusable = e.Unusable && e.Adler32+e.MD5+e.SHA256 == ""
	return e, nil
}
