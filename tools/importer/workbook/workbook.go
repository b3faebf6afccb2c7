// Package workbook reads the sheets of an .xlsx workbook (ECMA-376) row by row, in bounded memory.
//
// workbook.go finds the parts of the archive, and sheet.go reads the rows. A cell refers to a shared text (texts.go) or to a
// number format (format.go), which says whether its number is a date.
package workbook

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

const (
	// maxDirectory bounds the bytes of the list of files in the workbook's zip archive.
	maxDirectory = 4 << 20
	// maxKept bounds the unpacked bytes of a file in the workbook's zip archive whose content stays in memory,
	// such as the styles.
	maxKept = 16 << 20
	// maxStreamed bounds the unpacked bytes of a sheet, and of the table of strings that cells share. It also
	// bounds the temporary file that holds those strings.
	maxStreamed = 1<<32 - 1
	maxSheets   = 1000
)

// Book is an open workbook.
type Book struct {
	Sheets []*Sheet

	parts    map[string]*zip.File // the files in the workbook's zip archive, by lower-case name
	texts    sharedTexts
	formats  []format // number formats, indexed by a cell's style number
	from1904 bool
	// uncomputed is set if the program that wrote the file asks for all formulas to be computed
	// when the file is opened.
	uncomputed bool
}

// Open reads the list of sheets, the styles and the shared texts. The caller must close the Book.
func Open(ctx context.Context, from io.ReaderAt, size int64) (*Book, error) {
	budget := &directoryReader{from, maxDirectory}
	archive, err := zip.NewReader(budget, size)
	if err != nil {
		return nil, err
	}
	budget.left = -1
	b := &Book{parts: map[string]*zip.File{}}
	for _, part := range archive.File {
		b.parts[partName("", part.Name)] = part
	}
	if err := b.readWorkbook(ctx); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// directoryReader limits the bytes that archive/zip reads while it loads the archive's list of files into memory.
// It fails after left bytes. If left is -1, there is no limit.
type directoryReader struct {
	from io.ReaderAt
	left int
}

func (d *directoryReader) ReadAt(to []byte, offset int64) (int, error) {
	if d.left >= 0 {
		if len(to) > d.left {
			return 0, errors.New("it has too many parts")
		}
		d.left -= len(to)
	}
	return d.from.ReadAt(to, offset)
}

// Close removes the temporary file to which the workbook's shared strings were spilled, if there is one.
func (b *Book) Close() error { return b.texts.removeFile() }

func partName(folder, target string) string {
	if target = strings.ReplaceAll(target, `\`, "/"); !path.IsAbs(target) {
		target = path.Join("/", folder, target)
	}
	return strings.ToLower(path.Clean(target)[1:])
}

func (b *Book) findPart(name string) *zip.File { return b.parts[partName("", name)] }

func (b *Book) readWorkbook(ctx context.Context) error {
	top, err := b.readLinks(ctx, "")
	if err != nil {
		return err
	}
	main := cmp.Or(top.byType["officeDocument"], "xl/workbook.xml")
	related, err := b.readLinks(ctx, main)
	if err != nil {
		return err
	}
	err = b.walkPart(ctx, main, maxKept, visitor{start: func(_ string, e *xml.StartElement) error {
		switch e.Name.Local {
		// workbookPr says whether dates count from 1904 instead of 1900. An extension may add a second such element
		// without that attribute, which must not reset the flag.
		case "workbookPr":
			b.from1904 = b.from1904 || isTrue(attributeOf(e, "date1904"))
		case "calcPr":
			b.uncomputed = isTrue(attributeOf(e, "fullCalcOnLoad"))
		case "sheet":
			if len(b.Sheets) == maxSheets {
				return fmt.Errorf("it has more than %d sheets", maxSheets)
			}
			hidden := cmp.Or(attributeOf(e, "state"), "visible") != "visible"
			b.Sheets = append(b.Sheets, &Sheet{Name: attributeOf(e, "name"), Hidden: hidden, book: b, part: related.byID[attributeOf(e, "id")]})
		}
		return nil
	}})
	if err == nil && len(b.Sheets) == 0 {
		err = errors.New("it has no sheets")
	}
	if part := cmp.Or(related.byType["styles"], "xl/styles.xml"); err == nil && b.findPart(part) != nil {
		err = b.readFormats(ctx, part)
	}
	if part := cmp.Or(related.byType["sharedStrings"], "xl/sharedStrings.xml"); err == nil && b.findPart(part) != nil {
		err = b.readTexts(ctx, part)
	}
	return err
}

// links holds the names of the parts (files in the workbook's zip archive) to which one part refers, by the id and
// by the type of the reference.
type links struct{ byID, byType map[string]string }

// readLinks reads the references from a part (a file in the workbook's zip archive) to other parts. If part is "",
// it reads the archive's top-level references.
func (b *Book) readLinks(ctx context.Context, part string) (links, error) {
	found := links{map[string]string{}, map[string]string{}}
	folder, name := path.Split(partName("", part))
	if name = folder + "_rels/" + name + ".rels"; b.parts[name] == nil {
		return found, nil
	}
	return found, b.walkPart(ctx, name, maxKept, visitor{start: func(_ string, e *xml.StartElement) error {
		// Store the target file's name string from the zip directory instead of a copy, so that many references to
		// long names need no extra memory.
		if target := b.parts[partName(folder, attributeOf(e, "Target"))]; target != nil {
			found.byID[attributeOf(e, "Id")], found.byType[path.Base(attributeOf(e, "Type"))] = target.Name, target.Name
		}
		return nil
	}})
}

// visitor holds the optional callbacks for the start, text and end of XML elements. Element names have no namespace.
type visitor struct {
	start func(parent string, e *xml.StartElement) error
	text  func(parent, name string, text []byte) error
	end   func(name string) error
}

// walkPart parses the XML of a part (a file in the workbook's zip archive), and calls the callbacks of v. It
// refuses a part that unpacks to more than limit bytes. It reads the part to its end, so that archive/zip verifies
// the checksum.
func (b *Book) walkPart(ctx context.Context, name string, limit uint64, v visitor) error {
	part := b.findPart(name)
	switch {
	case part == nil:
		return fmt.Errorf("the part %s is missing", cmp.Or(name, "of this sheet"))
	case part.UncompressedSize64 > limit:
		return fmt.Errorf("%s is too large when unpacked: the limit is %d bytes", part.Name, limit)
	}
	content, err := part.Open()
	if err == nil {
		defer content.Close()
		err = v.walkTokens(ctx, listing.NewXMLReader(content))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", part.Name, err)
	}
	return nil
}

func (v visitor) walkTokens(ctx context.Context, tokens xml.TokenReader) error {
	open, ended := []string{"", ""}, errors.New("it has no XML element")
	for ctx.Err() == nil {
		token, err := tokens.Token()
		if errors.Is(err, io.EOF) {
			return ended
		}
		last := len(open) - 1
		switch token := token.(type) {
		case xml.StartElement:
			if open = append(open, token.Name.Local); v.start != nil {
				err = v.start(open[last], &token)
			}
		case xml.CharData:
			if v.text != nil {
				err = v.text(open[last-1], open[last], token)
			}
		case xml.EndElement:
			if open, ended = open[:last], nil; v.end != nil {
				err = v.end(token.Name.Local)
			}
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

func attributeOf(e *xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name && a.Name.Space != "xmlns" {
			return a.Value
		}
	}
	return ""
}

func isTrue(text string) bool { return text == "1" || text == "true" }
