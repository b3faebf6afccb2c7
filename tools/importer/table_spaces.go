package importer

import (
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// hasSpacedName reports whether only the name or path of a row has leading or trailing spaces. If other cells have
// some too, they are only padding.
func (t *table) hasSpacedName(cells []string) (found bool) {
	for n, cell := range cells[:min(len(cells), len(t.Columns))] {
		if trimmed := strings.TrimSpace(cell); trimmed == "" || trimmed == cell {
			continue
		}
		if meaning := t.Columns[n].Meaning; n != t.Names && meaning != listing.Name && meaning != listing.DID && meaning != listing.Path {
			return false
		}
		found = true
	}
	return found && !t.IsPadded
}

// keepSpaces restores the leading and trailing spaces of a file's name and path. Call it only if
// the file's scope accepts paths as names.
func (r *importRun) keepSpaces(i *item) {
	s := i.spaced
	if s == nil || s.file.Scope != i.file.Scope {
		return
	}

	// A URL would have escapes for the spaces of its path.
	if len(i.replicas) > 0 && i.replicas[0].url != nil && i.replicas[0].url.namesFile {
		if s.replicas[0].url == nil || s.file.Name == i.file.Name {
			return
		}
	}

	i.replicas, i.file.Name = s.replicas, s.file.Name
	r.addWarning(i, "spaces at the ends of a name or path are kept, because the scope accepts any path: if they are a mistake, remove them", strconv.Quote(s.file.Name))
}
