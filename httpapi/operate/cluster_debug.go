package operate

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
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

	archive, err := o.awaitArchive(req)
	if err != nil {
		req.Fail(err)
		return
	}

	hold, err := req.Shared.Gate.HoldArchive(len(archive))
	if err != nil {
		req.Fail(err)
		return
	}
	defer hold.Release()

	req.Header("Content-Disposition", `attachment; filename="dapple-debug.tar.gz"`)
	req.Write(http.StatusOK, "application/gzip", archive)
}

// awaitArchive returns the archive that another request is collecting, or collects a new one. So a crowd costs each
// member no more than one request does. The caller must not modify the archive.
func (o *Operator) awaitArchive(req *edge.Request) ([]byte, error) {
	defer pauseForMembers(req)()

	ctx := req.Context()
	for ctx.Err() == nil {
		archive, err, _ := o.archives.Do("", func() (any, error) { return o.collectArchive(ctx) })
		if errors.Is(err, context.Canceled) { // the client of the collecting request has left
			continue
		}

		packed, _ := archive.([]byte)
		return packed, err
	}
	return nil, ctx.Err()
}

func (o *Operator) collectArchive(ctx context.Context) (archive []byte, err error) {
	summary := diagnosis.Summary{Time: time.Now().UTC().Truncate(time.Second), Node: o.node, Version: o.version, Members: []string{}, Missed: map[string]string{}}
	reports, missed := collectReports[debugFiles](ctx, o, diagnosis.TopicDebug, diagnosis.DebugTime+time.Second)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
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
		return nil, err
	}
	return packFiles(files, summary.Time)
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
