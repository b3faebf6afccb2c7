// Package workbook reads the sheets of an Excel workbook as CSV, row by row. Large parts of a workbook are
// unpacked into temporary files, not into memory.
package workbook

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/xuri/excelize/v2"
)

const (
	// inMemory is the size up to which a sheet, or the texts of all sheets, stay in memory, in bytes.
	inMemory = 4 << 20
	// maxOther bounds the unpacked size of all other parts, such as styles and pictures, which always stay there.
	maxOther = 128 << 20
	// maxUnpacked bounds the unpacked size of a workbook, and so its temporary files.
	maxUnpacked = 4 << 30
)

// Is reports whether a file begins as a workbook does. It does not move the file's offset.
func Is(f *os.File) bool {
	var begin [4]byte
	_, err := f.ReadAt(begin[:], 0)
	return err == nil && string(begin[:]) == "PK\x03\x04"
}

// Book is an open workbook.
type Book struct {
	file     *excelize.File
	from1904 bool

	mu   sync.Mutex // an abandoned read may still run during Close
	rows []*excelize.Rows
}

// Open opens a workbook.
func Open(name string) (*Book, error) {
	if err := checkParts(name); err != nil {
		return nil, err
	}
	file, err := excelize.OpenFile(name, excelize.Options{UnzipSizeLimit: maxUnpacked, UnzipXMLSizeLimit: inMemory})
	var props excelize.WorkbookPropsOptions
	if err == nil {
		props, err = file.GetWorkbookProps()
	}
	if err != nil {
		if file != nil {
			_ = file.Close()
		}
		return nil, unreadable(err)
	}
	return &Book{file: file, from1904: props.Date1904 != nil && *props.Date1904}, nil
}

func unreadable(err error) error {
	return fmt.Errorf("this is no .xlsx workbook that can be read: %w; save the table as CSV", err)
}

// checkParts refuses an archive that is no workbook, is damaged, or would need too much memory.
func checkParts(name string) error {
	archive, err := zip.OpenReader(name)
	if err != nil {
		return unreadable(err)
	}
	defer archive.Close() //nolint:errcheck // it is only read
	var all, other uint64
	sheets := 0
	for _, part := range archive.File {
		size, name := min(part.UncompressedSize64, maxUnpacked+1), strings.ToLower(part.Name)
		isSheet := strings.HasPrefix(name, "xl/worksheets/sheet") && strings.HasSuffix(name, ".xml")
		if all += size; size <= inMemory || !isSheet && name != "xl/sharedstrings.xml" {
			other += size
		}
		if all > maxUnpacked || other > maxOther {
			return unreadable(errors.New("it is too large when unpacked"))
		}
		if strings.HasPrefix(name, "xl/worksheets/") && strings.HasSuffix(name, ".xml") {
			sheets++
		}
		if err := checkSum(part); err != nil {
			return unreadable(fmt.Errorf("%s: %w", part.Name, err))
		}
	}
	if sheets == 0 {
		return unreadable(errors.New("it has no sheets"))
	}
	return nil
}

// checkSum reads a part to its end, where its checksum is verified. The library takes a damaged sheet for a shorter one.
func checkSum(part *zip.File) error {
	content, err := part.Open()
	if err != nil {
		return err
	}
	defer content.Close()
	_, err = io.Copy(io.Discard, io.LimitReader(content, maxUnpacked))
	return err
}

// Close removes the temporary files.
func (b *Book) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, rows := range b.rows {
		_ = rows.Close() // a read has returned its error
	}
	return b.file.Close()
}

// Sheet is a sheet of a workbook.
type Sheet struct {
	Name   string
	Hidden bool
}

// Sheets returns the sheets in their order.
func (b *Book) Sheets() (all []Sheet) {
	for _, name := range b.file.GetSheetList() {
		visible, err := b.file.GetSheetVisible(name)
		all = append(all, Sheet{name, err == nil && !visible})
	}
	return all
}

// CSV returns a sheet as text, with one line for each row. Numbers have all their digits, regardless of how the sheet shows them.
func (b *Book) CSV(sheet string) io.Reader { return &text{book: b, sheet: sheet} }

// text reads a sheet twice side by side, because only the shown value of a cell tells a date from a number.
type text struct {
	book       *Book
	sheet      string
	raw, shown *excelize.Rows
	buffer     bytes.Buffer
	err        error
}

func (t *text) Read(to []byte) (int, error) {
	t.book.mu.Lock()
	defer t.book.mu.Unlock()
	for t.err == nil && t.buffer.Len() < len(to) {
		t.err = t.next()
	}
	if t.buffer.Len() == 0 {
		return 0, t.err
	}
	return t.buffer.Read(to)
}

// next appends a row to the buffer.
func (t *text) next() (err error) {
	for _, rows := range []**excelize.Rows{&t.raw, &t.shown} {
		if *rows == nil {
			if *rows, err = t.book.file.Rows(t.sheet); err != nil {
				return err
			}
			t.book.rows = append(t.book.rows, *rows)
		}
	}
	if !t.raw.Next() || !t.shown.Next() {
		return cmp.Or(t.raw.Error(), t.shown.Error(), io.EOF)
	}
	cells, err := t.raw.Columns(excelize.Options{RawCellValue: true})
	shown, errShown := t.shown.Columns()
	if err = cmp.Or(err, errShown); err != nil {
		return err
	}
	for i := range min(len(cells), len(shown)) {
		cells[i] = t.book.value(cells[i], shown[i])
	}
	w := csv.NewWriter(&t.buffer)
	_ = w.Write(cells) // into memory
	w.Flush()
	return nil
}

var (
	digits    = regexp.MustCompile(`[0-9]+`)
	shownTime = regexp.MustCompile(`[0-9]:[0-9]{2}`)
)

// isDate reports whether a cell shows at least two parts of the time that its number stands for, and no other number.
// A row that is read as a stream does not have the formats of its cells.
func isDate(at time.Time, raw, shown string) bool {
	whole, _, _ := strings.Cut(raw, ".")
	groups := digits.FindAllString(shown, -1)
	if at.Year() < firstYear || strings.HasPrefix(strings.Join(groups, ""), whole) {
		return false
	}
	parts := []int{at.Year(), at.Year() % 100, int(at.Month()), at.Day(), at.Hour(), (at.Hour()+11)%12 + 1, at.Minute(), at.Second()}
	for _, group := range groups {
		if n, err := strconv.Atoi(group); err != nil || !slices.Contains(parts, n) {
			return false
		}
	}
	return len(groups) > 1 || len(groups) == 1 && strings.Contains(shown, at.Format("Jan"))
}

// firstYear is the earliest year of a date. Smaller numbers are too easily taken for one.
const firstYear = 1901

// value returns the text of a cell by its stored and its shown value.
func (b *Book) value(raw, shown string) string {
	n, err := strconv.ParseFloat(raw, 64)
	if err != nil || raw == shown {
		return raw
	}
	at, _ := excelize.ExcelDateToTime(n, b.from1904) // the zero time for a negative number
	at = at.Round(time.Second)
	switch {
	case shown == "TRUE" || shown == "FALSE", strings.TrimLeft(shown, "0") == raw: // or an id with leading zeros
		return shown
	case isDate(at, raw, shown):
		return strings.TrimSuffix(at.Format(time.DateTime), " 00:00:00")
	case shownTime.MatchString(shown):
		return shown
	case strings.Trim(raw, "0123456789") == "":
		return raw
	}
	return strconv.FormatFloat(n, 'f', -1, 64) // 0.1 is stored as 0.10000000000000001
}
