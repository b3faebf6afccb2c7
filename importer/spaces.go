package importer

import (
	"bytes"
	"io"
	"slices"
	"strconv"
	"strings"
)

// recording is a reader that keeps the raw text of the current table row, because the CSV reader drops
// leading spaces.
type recording struct {
	from  io.Reader
	text  bytes.Buffer
	start int64 // the offset of text
}

func (r *recording) Read(to []byte) (int, error) {
	n, err := r.from.Read(to)
	r.text.Write(to[:n])
	return n, err
}

// until returns the text from the last call up to an offset. It is valid until the next Read.
func (r *recording) until(offset int64) []byte {
	text := r.text.Next(int(offset - r.start))
	r.start = offset
	return text
}

func isSpaced(cell string) bool { return strings.TrimSpace(cell) != cell }

// isNaming reports whether a column has the name or the path of a file.
func (t *table) isNaming(column int) bool {
	return column < len(t.columns) && (t.columns[column].about == aboutName || t.columns[column].about == aboutPath)
}

// spacedCells returns the cells of a row as they are written if only its name or path has spaces at its ends.
// Otherwise, spaces align the table, and it returns nil.
func (t *table) spacedCells(cells []string, text []byte) []string {
	if t.padded || !bytes.Contains(text, []byte(" ")) && !slices.ContainsFunc(cells, isSpaced) {
		return nil
	}
	if row := bytes.TrimLeft(text, "\r\n"); bytes.HasPrefix(row, []byte(" ")) || bytes.Contains(row, []byte(string(t.separator)+" ")) {
		exact := t.reader(bytes.NewReader(row))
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
		if !t.isNaming(i) {
			return nil
		}
		found = true
	}
	if !found {
		return nil
	}
	return cells
}

// keepSpaces gives a file its name and path with the spaces at their ends. Call it if the names of its scope are paths.
func (r *importRun) keepSpaces(i *item) {
	if s := i.spaced; s != nil && s.file.Scope == i.file.Scope {
		i.file.Name, i.replicas = s.file.Name, s.replicas
		r.note(i, "spaces at the ends of a name or path are kept, because the scope accepts any path: if they are a mistake, remove them", strconv.Quote(s.file.Name))
	}
}
