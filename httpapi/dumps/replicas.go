package dumps

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// sendReplicas sends the replicas at the RSEs of an expression, or at all RSEs for "", file by file. A page
// ends after pageTime even if it is empty, because an RSE may have few of the files. The scan stops when it has
// seen all replicas of these RSEs.
func sendReplicas(v state.View, st *edge.Stream, expression string, pageTime time.Duration) error {
	rses, err := findDumpRSEs(v, expression)
	if err != nil {
		return err
	}
	left, err := rses.countReplicas(v)
	if err != nil {
		return err
	}
	var (
		paths rse.PathBuilder
		read  int
		began = time.Now()
	)
	for f, err := range query.AllFiles(v) {
		if err != nil {
			return err
		}
		if left == 0 {
			return nil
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
			if at == nil {
				continue
			}
			left--
			line := dump.Replica{
				RSE: at.Name, Scope: f.Scope, Name: f.Name, Checksum: f.Adler32, Bytes: f.Bytes, Created: timeText(r.Created),
				Path: at.pathOf(&paths, r), Updated: timeText(r.Updated), State: string(rune(r.State)),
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

// timeText returns a log time as replica dumps write it.
func timeText(micros int64) string { return dump.FormatTime(time.UnixMicro(micros)) }
