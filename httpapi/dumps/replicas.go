package dumps

import (
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/dump"
)

// sendReplicas sends the replicas at the RSEs of an expression, or at all RSEs for "", file by file. A page ends
// after pageTime even if it is empty, because the scan may read many files without a match while the index by RSE is
// being built. Unless onlyScopes is nil, it leaves out the files of other scopes. Unless path is "", it sends only
// the replicas that have this path, or lie in this folder.
func sendReplicas(v state.View, st *edge.Stream, expression, path string, onlyScopes map[string]bool, pageTime time.Duration) error {
	rses, err := findDumpRSEs(v, expression)
	if err != nil {
		return err
	}
	files := query.AllFiles(v)
	switch ids := slices.Sorted(maps.Keys(rses)); {
	case path != "" && (len(ids) != 1 || rses[ids[0]].Deterministic || st.IsPage()):
		return command.Errorf(command.CodeInvalidValue, "'path' needs an rse_expression that selects one non-deterministic RSE, and cannot be read in pages")
	case path != "":
		files = query.FilesAtPath(v, ids[0], path)
	case expression != "":
		files = query.FilesAtRSEs(v, ids)
	}
	var (
		paths rse.PathBuilder
		read  int
		times timeTexts
		began = time.Now()
	)
	for f, err := range files {
		if err != nil {
			return err
		}
		if read++; read%flushFiles == 0 && !st.IsPage() {
			if err := st.Flush(); err != nil {
				return err
			}
		}
		paths.SetFile(f.Scope, f.Name)
		for i := range f.Replicas {
			r := &f.Replicas[i]
			at := rses[r.RSE]
			if at == nil || onlyScopes != nil && !onlyScopes[f.Scope] {
				continue
			}
			line := dump.Replica{
				RSE: at.Name, Scope: f.Scope, Name: f.Name, Checksum: f.Adler32, Bytes: f.Bytes, Created: times.formatTime(r.Created),
				Path: at.pathOf(&paths, r), Updated: times.formatTime(r.Updated), State: string(rune(r.State)),
			}
			if err := st.Item(nil, line.Append(st.Open())); err != nil {
				return err
			}
		}
		if st.IsPage() && time.Since(began) > pageTime {
			return st.EndPage()
		}
	}
	return nil
}

// timeTexts caches the last formatted timestamp, because consecutive replicas often have the same one.
type timeTexts struct {
	micros int64
	text   string
}

// formatTime formats a time in microseconds since 1970 for a replica dump.
func (t *timeTexts) formatTime(micros int64) string {
	if t.text == "" || micros != t.micros {
		*t = timeTexts{micros, dump.FormatTime(time.UnixMicro(micros))}
	}
	return t.text
}
