package importer

import (
	"bytes"
	"io"
	"slices"
	"strconv"
	"strings"
)

// recordingReader is a reader that keeps the raw text of the current table row, because the CSV
// reader drops leading spaces.
type recordingReader struct {
	from  io.Reader
	text  bytes.Buffer
	start int64 // the position in the input at which text begins
}

func (r *recordingReader) Read(to []byte) (int, error) {
	n, err := r.from.Read(to)
	r.text.Write(to[:n])
	return n, err
}

// takeUntil returns the raw input from the byte offset that was passed to the previous call up to offset. The
// result is valid until the next Read.
func (r *recordingReader) takeUntil(offset int64) []byte {
	text := r.text.Next(int(offset - r.start))
	r.start = offset
	return text
}

func isSpaced(cell string) bool { return strings.TrimSpace(cell) != cell }

// isNameColumn reports whether a column has the name or the path of a file.
func (t *table) isNameColumn(column int) bool {
	return column < len(t.columns) && (t.columns[column].kind == columnName || t.columns[column].kind == columnPath)
}

// spacedCells returns the untrimmed cells of a row if only its name or path has leading or trailing
// spaces. If no cell has any, or other cells do too, it returns nil: the spaces are then only
// padding.
func (t *table) spacedCells(cells []string, text []byte) []string {
	if t.padded || !bytes.Contains(text, []byte(" ")) && !slices.ContainsFunc(cells, isSpaced) {
		return nil
	}
	if row := bytes.TrimLeft(text, "\r\n"); bytes.HasPrefix(row, []byte(" ")) || bytes.Contains(row, []byte(string(t.separator)+" ")) {
		exact := t.newCSVReader(bytes.NewReader(row))
		exact.TrimLeadingSpace = false
		if written, err := exact.Read(); err == nil && len(written) == len(cells) {
			cells = written
		}
	}
	found := false
	for i, cell := range cells {
		if strings.TrimSpace(cell) == "" || !isSpaced(cell) {
			continue
		}
		if !t.isNameColumn(i) {
			return nil
		}
		found = true
	}
	if !found {
		return nil
	}
	return cells
}

// keepSpaces restores the leading and trailing spaces of a file's name and path. Call it only if
// the file's scope accepts paths as names.
func (r *importRun) keepSpaces(i *item) {
	s := i.spaced
	if s == nil || s.file.Scope != i.file.Scope {
		return
	}
	switch {
	case len(i.replicas) == 0 || !i.replicas[0].isURL:
		i.replicas = s.replicas
	case i.replicas[0].namesFile && webURL.MatchString(i.replicas[0].pfn):
		return // a space of the name would be escaped
	case i.replicas[0].namesFile:
		i.replicas = s.replicas
	}
	i.file.Name = s.file.Name
	r.addWarning(i, "spaces at the ends of a name or path are kept, because the scope accepts any path: if they are a mistake, remove them", strconv.Quote(s.file.Name))
}
