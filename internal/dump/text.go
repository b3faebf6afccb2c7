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

	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// The magic bytes of files that are not plain UTF-8. They are detected regardless of the file's name.
var (
	magicGzip = []byte{0x1f, 0x8b}
	magicZstd = []byte{0x28, 0xb5, 0x2f, 0xfd}
	// magicBzip2 holds the two ways in which a bzip2 file starts: with a block, or with the end of
	// the stream. The question mark stands for a digit from 1 to 9.
	magicBzip2 = [...]string{"BZh?1AY&SY", "BZh?\x17rE8P\x90"}
	// magicZip starts a ZIP archive, which may be an Excel workbook.
	magicZip = []byte("PK\x03")
	// magicOffice starts an .xls file.
	magicOffice = []byte{0xd0, 0xcf, 0x11, 0xe0}
)

// maxWindow bounds the memory for zstd, in bytes. The program zstd has the same limit by default.
const maxWindow = 128 << 20

// textReader decompresses and decodes a source. It detects the format on the first read, so that
// opening a pipe does not wait for its writer.
type textReader struct {
	source   *bufio.Reader
	unpacked io.Reader // nil until the first read finds out whether the source is compressed
	plain    *bufio.Reader
	// hasBareCR is set if the lines end in a carriage return alone, as spreadsheets on a Mac write
	// them.
	hasBareCR    bool
	err          error // the error of detectFormat
	closeDecoder func()
	from         io.Closer
}

// Text returns the text of a source as UTF-8 with lines that end in a line feed. The source may be compressed with
// gzip, bzip2 or zstd, and be in UTF-16 with a byte order mark, which is left out. Closing the text closes the source.
func Text(from io.ReadCloser) io.ReadCloser { return newTextReader(from) }

func newTextReader(from io.ReadCloser) *textReader {
	return &textReader{source: bufio.NewReaderSize(from, fileBuffer), closeDecoder: func() {}, from: from}
}

// Unpack is like Text for a named source. If the name ends in .gz or .zst, the source must be
// compressed in that format.
func Unpack(name string, from io.ReadCloser) (io.ReadCloser, error) {
	t := newTextReader(from)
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

// IsPacked reports whether a file's name ends in .gz or .zst, so that its content is expected to be compressed.
func IsPacked(name string) bool {
	return strings.HasSuffix(name, endingGzip) || strings.HasSuffix(name, endingZstd)
}

func (t *textReader) unpackGzip() error {
	r, err := gzip.NewReader(t.source)
	if err != nil {
		return fmt.Errorf("cannot unpack gzip: %w", err)
	}
	t.unpacked = r
	return nil
}

func (t *textReader) unpackZstd() error {
	if _, err := t.source.Peek(len(magicZstd)); err != nil { // the decoder would take a shorter file for an empty text
		return fmt.Errorf("cannot unpack zstd: %w", err)
	}
	r, err := zstd.NewReader(t.source, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return err
	}
	t.unpacked, t.closeDecoder = r, r.Close
	return nil
}

func isBzip2(magic []byte) bool {
	for _, begin := range magicBzip2 {
		if len(magic) == len(begin) && string(magic[:3]) == begin[:3] && magic[3] >= '1' && magic[3] <= '9' && string(magic[4:]) == begin[4:] {
			return true
		}
	}
	return false
}

// detectFormat detects the source's compression and encoding.
func (t *textReader) detectFormat() (err error) {
	if t.unpacked == nil {
		t.unpacked = t.source
		// Ignore an error from Peek: the next read returns it again.
		magic, _ := t.source.Peek(len(magicBzip2[0]))
		switch {
		case bytes.HasPrefix(magic, magicGzip):
			err = t.unpackGzip()
		case bytes.HasPrefix(magic, magicZstd):
			err = t.unpackZstd()
		case isBzip2(magic):
			t.unpacked = bzip2.NewReader(t.source)
		}
	}
	if err != nil {
		return err
	}
	plain, err := decodeToUTF8(t.unpacked)
	if err == nil {
		t.plain, t.hasBareCR = plain, usesBareCR(plain)
	}
	return err
}

// decodeToUTF8 returns a text as UTF-8 without a byte order mark.
func decodeToUTF8(from io.Reader) (*bufio.Reader, error) {
	text := bufio.NewReaderSize(transform.NewReader(from, unicode.BOMOverride(transform.Nop)), fileBuffer)

	// Ignore an error from Peek: the next read returns it again.
	mark, _ := text.Peek(len(magicOffice))
	switch {
	case bytes.HasPrefix(mark, magicZip):
		return nil, errors.New("this is an Excel workbook or a ZIP archive: save the table as CSV, or give dapple import the name of the .xlsx file")
	case bytes.HasPrefix(mark, magicOffice):
		return nil, errors.New("this is an old or encrypted Excel workbook: save the table as CSV, or as .xlsx without a password")
	}
	return text, textfile.CheckEncoding(mark)
}

// usesBareCR reports whether a text has carriage returns and no line feed. It blocks until the
// first line feed, the end of the text or a full buffer.
func usesBareCR(text *bufio.Reader) bool {
	for {
		start, _ := text.Peek(text.Buffered())
		if bytes.IndexByte(start, '\n') >= 0 {
			return false
		}
		// Peek may move the buffered bytes, so start must not be used after this call.
		if all, err := text.Peek(len(start) + 1); err != nil {
			return bytes.IndexByte(all, '\r') >= 0
		}
	}
}

func (t *textReader) Read(b []byte) (int, error) {
	if t.plain == nil && t.err == nil {
		t.err = t.detectFormat()
	}
	if t.err != nil {
		return 0, t.err
	}
	n, err := t.plain.Read(b)
	for i := 0; t.hasBareCR && i < n; i++ {
		if b[i] == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}

func (t *textReader) Close() error {
	t.closeDecoder()
	return t.from.Close()
}
