package operate

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

// debugFiles maps the names of files to their contents.
type debugFiles = map[string][]byte

// sendDebugArchive responds with the files for a bug report from all members. Each member has removed its secrets.
func (o *Operator) sendDebugArchive(req *edge.Request) {
	const action = "DebugArchive"
	err := req.May(account.ActionOperate, "collect the files for a bug report")
	req.Audit(action, edge.Outcome(err), 0, nil)
	if err != nil {
		req.Fail(err)
		return
	}

	summary := diagnosis.Summary{Time: time.Now().UTC().Truncate(time.Second), Node: o.node, Version: o.version, Members: []string{}, Missed: map[string]string{}}
	reports, missed := collectReports[debugFiles](o, req, diagnosis.TopicDebug, diagnosis.DebugTime+time.Second)
	for _, member := range missed {
		summary.Missed[member.Name] = member.Reason
	}

	files := debugFiles{}
	for _, report := range reports {
		summary.Members = append(summary.Members, report.member)
		for name, content := range report.content {
			files[path.Join(diagnosis.ArchiveFolder, "members", report.member, path.Base(name))] = content
		}
	}
	if files[diagnosis.SummaryFile], err = json.MarshalIndent(summary, "", "  "); err != nil {
		req.Fail(err)
		return
	}

	archive, err := packFiles(files, summary.Time)
	if err != nil {
		req.Fail(err)
		return
	}
	req.Header("Content-Disposition", `attachment; filename="dapple-debug.tar.gz"`)
	st := req.Stream("application/gzip").Uncompressed()
	st.Finish(st.Put(append(st.Open(), archive...)))
}

// packFiles returns a gzipped tar archive whose files only their owner can read.
func packFiles(files debugFiles, modified time.Time) ([]byte, error) {
	var packed bytes.Buffer
	compressor := gzip.NewWriter(&packed)
	archive := tar.NewWriter(compressor)

	for _, name := range slices.Sorted(maps.Keys(files)) {
		header := tar.Header{Name: name, Mode: 0o600, Size: int64(len(files[name])), ModTime: modified}
		if err := archive.WriteHeader(&header); err != nil {
			return nil, err
		}
		if _, err := archive.Write(files[name]); err != nil {
			return nil, err
		}
	}

	err := errors.Join(archive.Close(), compressor.Close())
	return packed.Bytes(), err
}
