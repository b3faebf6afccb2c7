package dump

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// The magic bytes of files that are not plain UTF-8. They are detected regardless of the file's name.
var (
	beginGzip = []byte{0x1f, 0x8b}
	beginZstd = []byte{0x28, 0xb5, 0x2f, 0xfd}
	// beginBzip2 holds the two ways in which a bzip2 file starts: with a block, or with the end of the
	// stream. The question mark stands for a digit from 1 to 9.
	beginBzip2 = [...]string{"BZh?1AY&SY", "BZh?\x17rE8P\x90"}
	// beginUTF8 is a byte order mark. Editors on Windows write it, and it belongs to no line.
	beginUTF8 = []byte{0xef, 0xbb, 0xbf}
	// beginZip starts a ZIP archive, which may be an Excel workbook.
	beginZip = []byte("PK\x03")
	// beginOffice starts an .xls file.
	beginOffice = []byte{0xd0, 0xcf, 0x11, 0xe0}
)

// maxWindow bounds the memory for zstd, in bytes. The program zstd has the same limit by default.
const maxWindow = 128 << 20

// text decompresses and decodes a source. It detects the format on the first read, so that opening a pipe
// does not wait for its writer.
type text struct {
	source   *bufio.Reader
	unpacked io.Reader // nil until the first read finds out whether the source is compressed
	plain    *bufio.Reader
	// returns is set if the lines end in a carriage return alone, as spreadsheets on a Mac write them.
	returns bool
	err     error // the error of begin
	end     func()
	from    io.Closer
}

// Text returns the text of a source as UTF-8 with lines that end in a line feed. The source may be compressed with
// gzip, bzip2 or zstd, and be in UTF-16. A byte order mark is left out. Closing the text closes the source.
func Text(from io.ReadCloser) io.ReadCloser { return newText(from) }

func newText(from io.ReadCloser) *text {
	return &text{source: bufio.NewReaderSize(from, fileBuffer), end: func() {}, from: from}
}

// Unpack is like Text for a source that has a name. If that ends in .gz or .zst, the source must be compressed.
func Unpack(name string, from io.ReadCloser) (io.ReadCloser, error) {
	t := newText(from)
	var err error
	switch {
	case strings.HasSuffix(name, endingGzip):
		err = t.unpackGzip()
	case strings.HasSuffix(name, endingZstd):
		err = t.unpackZstd()
	}
	if err != nil {
		return nil, err
	}
	return t, nil
}

// IsPacked reports whether a file with this name must be compressed.
func IsPacked(name string) bool {
	return strings.HasSuffix(name, endingGzip) || strings.HasSuffix(name, endingZstd)
}

func (t *text) unpackGzip() error {
	r, err := gzip.NewReader(t.source)
	if err != nil {
		return fmt.Errorf("cannot unpack gzip: %w", err)
	}
	t.unpacked = r
	return nil
}

func (t *text) unpackZstd() error {
	if _, err := t.source.Peek(len(beginZstd)); err != nil { // the decoder would take a shorter file for an empty text
		return fmt.Errorf("cannot unpack zstd: %w", err)
	}
	r, err := zstd.NewReader(t.source, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return err
	}
	t.unpacked, t.end = r, r.Close
	return nil
}

func isBzip2(magic []byte) bool {
	for _, begin := range beginBzip2 {
		if len(magic) == len(begin) && string(magic[:3]) == begin[:3] && magic[3] >= '1' && magic[3] <= '9' && string(magic[4:]) == begin[4:] {
			return true
		}
	}
	return false
}

// begin detects the source's compression and encoding.
func (t *text) begin() (err error) {
	if t.unpacked == nil {
		t.unpacked = t.source
		magic, _ := t.source.Peek(len(beginBzip2[0])) // the next read returns the error
		switch {
		case bytes.HasPrefix(magic, beginGzip):
			err = t.unpackGzip()
		case bytes.HasPrefix(magic, beginZstd):
			err = t.unpackZstd()
		case isBzip2(magic):
			t.unpacked = bzip2.NewReader(t.source)
		}
	}
	if err != nil {
		return err
	}
	plain, err := decode(bufio.NewReaderSize(t.unpacked, fileBuffer))
	if err == nil {
		t.plain, t.returns = plain, endsInReturns(plain)
	}
	return err
}

// decode returns a text as UTF-8 without a byte order mark.
func decode(from *bufio.Reader) (*bufio.Reader, error) {
	mark, _ := from.Peek(4) // the next read returns the error
	switch {
	case bytes.HasPrefix(mark, beginZip):
		return from, errors.New("this is an Excel workbook or a ZIP archive: save the table as CSV, or give dapple import the name of the .xlsx file")
	case bytes.HasPrefix(mark, beginOffice):
		return from, errors.New("this is an old or encrypted Excel workbook: save the table as CSV, or as .xlsx without a password")
	case bytes.HasPrefix(mark, beginUTF8):
		_, err := from.Discard(len(beginUTF8))
		return from, err
	case len(mark) < 4:
		return from, nil
	}
	// PowerShell writes UTF-16 with a byte order mark. Without one, the zero bytes of the first characters tell the order.
	little := mark[0] == 0xff && mark[1] == 0xfe || mark[1] == 0 && mark[3] == 0
	big := mark[0] == 0xfe && mark[1] == 0xff || mark[0] == 0 && mark[2] == 0
	if !little && !big {
		return from, nil
	}
	order := unicode.LittleEndian
	if big {
		order = unicode.BigEndian
	}
	return bufio.NewReaderSize(transform.NewReader(from, unicode.UTF16(order, unicode.UseBOM).NewDecoder()), fileBuffer), nil
}

// endsInReturns reports whether a text has carriage returns and no line feed. It waits for as much of the text as a
// reader of lines does, and at most for a full buffer.
func endsInReturns(text *bufio.Reader) bool {
	for {
		start, _ := text.Peek(text.Buffered())
		if bytes.IndexByte(start, '\n') >= 0 {
			return false
		}
		if all, err := text.Peek(len(start) + 1); err != nil { // it moves the bytes, so start is stale
			return bytes.IndexByte(all, '\r') >= 0
		}
	}
}

func (t *text) Read(b []byte) (int, error) {
	if t.plain == nil && t.err == nil {
		t.err = t.begin()
	}
	if t.err != nil {
		return 0, t.err
	}
	n, err := t.plain.Read(b)
	for i := 0; t.returns && i < n; i++ {
		if b[i] == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}

func (t *text) Close() error {
	t.end()
	return t.from.Close()
}
