// Package listing reads lists of files as people, sites and tools write them (docs/reference/formats.md), for both the
// import and the storage check. It detects the form from the first lines, and holds only those in memory.
//
// header_search.go finds the header of a table, and naming.go and header.go name its columns. table_text.go splits its
// rows, and objects.go a JSON list. listing.go and line_formats.go read the forms without titles. location.go reads
// each path or URL, and sites.go finds the RSE of a URL. row.go begins the rows of the storage check.
package listing

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Entry is a file or a folder of a listing.
type Entry struct {
	Location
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
	// Refusal says why the entry may describe another file than it seems to, or is nil.
	Refusal error
	// PathIsChecksum is set if the first column has only a checksum, and the third is no time, so the path may be there.
	PathIsChecksum bool
	// IsKey is set if the path is the key of an object, which may begin at the top of its bucket.
	IsKey bool

	bucket            string // of an inventory
	hasFurtherColumns bool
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
	separator rune
	// width is the most frequent number of cells in the first lines, or -1 if the format has no columns.
	width       int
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

	form.width = -1
	counts := map[int]int{}
	for _, line := range lines {
		count := form.countCells(line)
		if counts[count]++; count > 1 && counts[count] > counts[form.width] {
			form.width = count
		}
	}

	form.Padded = len(lines) > 1 && !slices.ContainsFunc(lines, func(line string) bool { return line == strings.TrimRight(line, " \t") })
	return form
}

func (f Form) countCells(line string) int {
	if f.separator == 0 {
		return 1
	}
	return 1 + strings.Count(line, string(f.separator))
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
func (f Form) Parse(line string) (e Entry, err error) {
	if f.pattern == nil {
		return parseBarePath(line), nil
	}

	part := f.pattern.FindStringSubmatch(line)
	if part == nil {
		if nonEntry.MatchString(line) {
			return e, nil
		}
		return e, fmt.Errorf("%.200q is not a line of %s, as the other lines are", line, f.Name)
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

	// A line with a bar in its path has more cells than the others.
	if f.separator == '|' && strings.Contains(group("path"), "|") && f.countCells(line) <= f.width {
		e.doubtPosition("the path contains a |")
	}
	return e, nil
}

// parseBarePath reads a line with only a path. The path may be quoted, as in a list of dark files.
func parseBarePath(line string) (e Entry) {
	if strings.TrimSpace(line) == "" {
		return e
	}

	e.setPath(line)
	if unquoted, err := strconv.Unquote(line); err == nil && line[0] == '"' {
		e.setPath(unquoted)
		e.Written = cmp.Or(e.Written, line)
	}
	return e
}
