package listing

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
)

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

func readSynCat(name string, from io.Reader, visit func(Row) error) error {
	limited := &io.LimitedReader{R: from}
	decoder := xml.NewTokenDecoder(NewXMLReader(limited))
	for number := 0; ; {
		limited.N = maxEntry
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) && limited.N > 0 {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: not a complete listing in SynCat XML: %w", name, err)
		}
		start, isStart := token.(xml.StartElement)
		if !isStart || start.Name.Local != "entry" {
			continue
		}
		var given synCatEntry
		if err := decoder.DecodeElement(&given, &start); err != nil {
			return fmt.Errorf("%s: not a complete listing in SynCat XML: %w", name, err)
		}
		if given.Name == "" {
			return fmt.Errorf("%s: an entry has no name", name)
		}

		number++
		e := given.toEntry()
		if err := visit(Row{Entry: e, Line: number, IsObject: true, Origin: e.Server()}); err != nil {
			return fmt.Errorf("%s: %w", name, err)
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
