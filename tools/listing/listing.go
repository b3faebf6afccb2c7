// Package listing reads lists of stored files as sites and tools write them
// (docs/reference/formats.md). It detects the format from the first lines, and holds only those in
// memory. It also has the titles and checksum cells of tables, which the import and the storage check share.
package listing

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/dump"
)

// Entry is a file or a folder of a listing.
type Entry struct {
	// Path is as the listing has it, without the scheme and host of a URL.
	Path  string
	IsDir bool
	// Bytes is the size, if Sized is set.
	Bytes uint64
	Sized bool
	// Adler32, MD5 and SHA256 are checksums in lower-case hexadecimal with leading zeros, or "" if the listing gives none.
	Adler32, MD5, SHA256 string
	// CalledSHA256 is set if the listing names the algorithm of SHA256. Other algorithms have 64 digits too.
	CalledSHA256 bool
	// Unusable is set if the listing gives a size or checksum that cannot be used: only a rounded size, or only a
	// checksum of another algorithm.
	Unusable bool
	// Doubt names a column that does not look like the meaning that its position gives it, or is "".
	Doubt string
	// PathIsChecksum is set if the first column has only a checksum, and the third is no time, so the path may be there.
	PathIsChecksum bool
}

// headLength is the number of leading bytes from which the format of a listing is detected.
const headLength = 64 << 10

var (
	beginXML  = regexp.MustCompile(`^\s*<(\?xml|dump[\s>])`)
	beginJSON = regexp.MustCompile(`^\s*(\[\s*)?\{\s*"|^\s*\[\s*\]\s*$`)
)

// Read visits the entries of a listing. An error begins with the name of the listing.
func Read(name string, from io.Reader, visit func(Entry) error) error {
	text, head, err := peekHead(name, from)
	if err != nil {
		return err
	}

	switch {
	case beginXML.Match(head):
		err = readSynCat(text, func(r Row) error { return visit(r.Entry) })
	case beginJSON.Match(head):
		err = readObjects(text, head, func(object []byte, _ func() int) error {
			e, err := ParseObject(object)
			if err != nil {
				return err
			}
			return visit(e)
		})
	default:
		form := FindForm(head)
		return dump.EachLine(name, text, func(_ int, line []byte) error {
			e, err := form.Parse(string(line))
			if err != nil || e.Path == "" {
				return err
			}
			return visit(e)
		})
	}
	return withName(name, err)
}

// withName puts the name of the listing before an error, if there is one.
func withName(name string, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// peekHead returns a reader of the whole listing, and its first bytes, which are valid until it is read.
func peekHead(name string, from io.Reader) (text *bufio.Reader, head []byte, err error) {
	text = bufio.NewReaderSize(from, headLength)
	head, err = text.Peek(headLength)
	if err != nil && err != io.EOF { //nolint:errorlint // a reader returns io.EOF itself
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, head, nil
}

// Form is a line-based listing format, such as the output of md5sum.
type Form struct {
	// Name identifies the format in messages, usually by the program that writes it. It is "" for bare
	// paths.
	Name string
	// Ambiguous is set if a line of this format could also be read as a bare path whose name begins with a number.
	Ambiguous bool
	// Padded is set if all of the first lines end in white space, which then belongs to no path.
	Padded bool
	// separator is the character between the columns path, size, time and checksum, or 0 for other formats.
	separator   rune
	isInventory bool
	// pattern matches one line. It has the named group "path" and, depending on the format, "size", "sum",
	// "algorithm", "time", "kind", "bucket" and "more".
	pattern *regexp.Regexp
	// finish, if set, fills in further fields of a parsed entry. group returns the text that a named group of pattern
	// matched.
	finish func(e *Entry, group func(string) string)
}

// headLines is the number of lines from which the format is detected.
const headLines = 50

// FindForm returns the format that matches most of the first lines of a listing, or the zero Form,
// which stands for bare paths.
func FindForm(head []byte) Form {
	var lines []string
	for line := range bytes.Lines(head) {
		if text := strings.TrimRight(string(line), "\r\n"); !nonEntry.MatchString(text) {
			lines = append(lines, text)
		}
		if len(lines) == headLines {
			break
		}
	}
	form, found := findHashdeep(head)
	if !found {
		form = findFitting(lines)
	}
	form.Padded = len(lines) > 1 && !slices.ContainsFunc(lines, func(line string) bool { return line == strings.TrimRight(line, " \t") })
	return form
}

// findFitting returns the first format that matches most of the lines, or the zero Form.
func findFitting(lines []string) Form {
	for _, form := range forms {
		fitting := 0
		for _, line := range lines {
			if form.pattern.MatchString(line) {
				fitting++
			}
		}
		if 2*fitting > len(lines) {
			form.Ambiguous = form.Name == rcloneLs && areNumbered(lines)
			return form
		}
	}
	return Form{}
}

// Begins reports whether the first line of a listing after its preamble has this format. It returns false for bare
// paths.
func (f Form) Begins(head []byte) bool {
	for line := range bytes.Lines(head) {
		if f.pattern != nil && !preamble.Match(line) {
			return f.pattern.Match(bytes.TrimRight(line, "\r\n"))
		}
	}
	return false
}

// preamble matches an empty line, a comment, or a header whose titles agree with the columns of a listing.
var preamble = regexp.MustCompile(`(?i)^\s*$|^#|^\W*bucket\W+(path|name|key|file)\W+(size|bytes)\b|^\W*(path|name|key|file)\W+(size|bytes)(\W+(in )?bytes)?` +
	`(\W+[\w -]*(time|date|modif|creat)[^|\t]*([|\t][\w -]*(sum|adler|md5|hash|etag)[^|\t]*)?)?\W*$`)

// numbered matches the number at the start of a line and, if it follows, the time that rclone lsl prints.
var numbered = regexp.MustCompile(`^([0-9]+) (` + dateTime + `\.)?`)

// areNumbered reports whether all lines begin with a number of the same length and a space. Such numbers are more
// likely dates or ids in file names than file sizes.
func areNumbered(lines []string) bool {
	digits := strings.IndexByte(lines[0], ' ')
	return !slices.ContainsFunc(lines, func(line string) bool {
		part := numbered.FindStringSubmatch(line)
		return part == nil || len(part[1]) != digits || part[2] != ""
	})
}

// nonEntry matches a line that is not an entry: an empty line, a comment, a header or a total.
var nonEntry = regexp.MustCompile(`^\s*$|^#|^(?i)\W*(bucket\W+)?(path|name|key|file)\W+(size|bytes)\b|^\s*Total (Objects|Size): `)

// Parse reads a line without its line break. The path is "" if the line names no file.
func (f Form) Parse(line string) (Entry, error) {
	e, _, err := f.parseWithHost(line)
	return e, err
}

// parseWithHost is like Parse, but also returns the host of a URL, or the bucket of an inventory.
func (f Form) parseWithHost(line string) (e Entry, host string, err error) {
	if f.pattern == nil {
		if !isBlank(line) {
			e.setPath(line)
		}
		return e, hostOf(line), nil
	}
	part := f.pattern.FindStringSubmatch(line)
	if part == nil {
		if nonEntry.MatchString(line) {
			return e, "", nil
		}
		return e, "", fmt.Errorf("%.200q is not a line of %s, as the other lines are", line, f.Name)
	}
	group := func(name string) string {
		for i, found := range f.pattern.SubexpNames() {
			if found == name && part[i] != "" {
				return part[i]
			}
		}
		return ""
	}
	e.setPath(group("path"))
	e.setSize(group("size"))
	e.setChecksum(group("algorithm"), group("sum"))
	e.IsDir = e.IsDir || group("kind") != ""
	if f.finish != nil {
		f.finish(&e, group)
	}

	if f.isInventory {
		return e, group("bucket"), nil
	}
	return e, hostOf(group("path")), nil
}

func isBlank(line string) bool { return strings.TrimSpace(line) == "" }
