package importer

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// cutReader calls cut when so many bytes have been read.
type cutReader struct {
	io.Reader
	left int
	cut  func()
}

func (r *cutReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b[:min(len(b), 512)])
	if r.left -= n; r.left <= 0 {
		r.cut()
	}
	return n, err
}

// An import that is interrupted twice and resumed ends with the whole catalogue, and does not read again
// what it has imported.
func TestImportResumes(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s := newSite(t)
	const files = 3000
	text, checkpoint := lines(files), filepath.Join(t.TempDir(), "checkpoint")
	cfg := Config{Targets: s.urls, User: testcluster.User, Password: testcluster.Password, Clients: 4, Batch: 7, Checkpoint: checkpoint}
	seen := int64(0)
	for _, part := range []int{len(text) / 3, len(text) * 2 / 3} {
		ctx, cancel := context.WithCancel(t.Context())
		summary, err := Run(ctx, cfg, Source{"in", &cutReader{strings.NewReader(text), part, cancel}, "1"})
		require.ErrorIs(t, err, context.Canceled)
		seen += summary.Lines
	}
	var saved struct{ Line int }
	b, err := os.ReadFile(checkpoint)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(b, &saved))
	require.Positive(t, saved.Line)
	require.Less(t, saved.Line, files)

	for want, source := range map[string]Source{
		"an import of":     {"other", strings.NewReader(text), "1"},
		"in has changed":   {"in", strings.NewReader(text), "2"},
		"in cannot resume": {"in", strings.NewReader(text), ""},
	} {
		_, err = Run(t.Context(), cfg, source)
		require.ErrorIs(t, err, ErrConfig)
		require.ErrorContains(t, err, want)
	}

	cfg.Resuming = func(source string, line int) {
		require.Equal(t, fmt.Sprint("in:", saved.Line+1), fmt.Sprint(source, ":", line))
	}
	summary, err := Run(t.Context(), cfg, Source{"in", strings.NewReader(text), "1"})
	require.NoError(t, err)
	require.EqualValues(t, files-saved.Line, summary.Lines)
	for d := range files / 100 {
		require.Len(t, s.replicas(t, fmt.Sprintf("d%d", d)), 100)
	}
	require.NoFileExists(t, checkpoint, "all is imported")

	require.NoError(t, os.WriteFile(checkpoint, []byte("text"), 0o600))
	_, err = Run(t.Context(), cfg, Source{"in", strings.NewReader(text), "1"})
	require.ErrorIs(t, err, ErrConfig)
}

// An import with refused items does not seem to succeed when it is repeated, or when it resumes after
// them.
func TestCheckpointKeepsRefusals(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s := newSite(t)
	text, checkpoint := "{}\n"+lines(3000), filepath.Join(t.TempDir(), "checkpoint")
	cfg := Config{Targets: s.urls, User: testcluster.User, Password: testcluster.Password, Batch: 7, Checkpoint: checkpoint}
	for range 2 {
		summary, err := Run(t.Context(), cfg, Source{"in", strings.NewReader(text), "1"})
		require.NoError(t, err)
		require.Equal(t, []int64{3001, 1}, []int64{summary.Lines, summary.Refused})
	}
	ctx, cancel := context.WithCancel(t.Context())
	_, err := Run(ctx, cfg, Source{"in", &cutReader{strings.NewReader(text), len(text) * 2 / 3, cancel}, "1"})
	require.ErrorIs(t, err, context.Canceled)
	require.FileExists(t, checkpoint)
	summary, err := Run(t.Context(), cfg, Source{"in", strings.NewReader(text), "1"})
	require.NoError(t, err)
	require.Less(t, summary.Lines, int64(3000), "it resumed")
	require.EqualValues(t, 1, summary.Refused)
}

// The position waits for the first window that has not ended.
func TestCheckpointKeepsTheOrder(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "checkpoint")
	sources, none := []Source{{Name: "a", Version: "1"}, {Name: "b", Version: "1"}}, func() int64 { return 0 }
	c, err := openCheckpoint(Config{Checkpoint: file}, sources, none)
	require.NoError(t, err)
	first, second, third := c.beginWindow(position{0, 10}), c.beginWindow(position{0, 20}), c.beginWindow(position{1, 5})
	require.NoError(t, second())
	require.NoFileExists(t, file)
	require.NoError(t, first())
	again, err := openCheckpoint(Config{Checkpoint: file}, sources, none)
	require.NoError(t, err)
	require.Equal(t, position{0, 20}, again.saved.position)
	require.NoError(t, third())
	again, err = openCheckpoint(Config{Checkpoint: file}, sources, none)
	require.NoError(t, err)
	require.Equal(t, position{1, 5}, again.saved.position)
	require.True(t, again.saved.covers(0, 99))
	require.True(t, again.saved.covers(1, 5))
	require.False(t, again.saved.covers(1, 6))
	_, err = openCheckpoint(Config{Checkpoint: file, Dataset: client.DIDName{Scope: "data", Name: "set"}}, sources, none)
	require.ErrorContains(t, err, `not "data:set"`)
}

// Rucio's replica dumps are imported as they are: one line per replica, in any order of RSEs.
func TestImportOfReplicaDumps(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.addRSE(t, "LOOSE", false)
	const date = "2026-01-01 00:00:00"
	line := func(columns ...string) string { return strings.Join(columns, "\t") + "\n" }
	text := line("ONE", "data", "a", "0cc737eb", "500", date, "", date, "A") +
		line("LOOSE", "data", "a", "cc737eb", "500", date, "x/y/a", date, "U") + // without its leading zero
		line("ONE", "data", "b", "", "6", date, "", date) +
		line("ONE", "data", "c", "", "6", date, "data/00/11/b", date, "X") +
		"ONE\tdata\n"
	_, refused, err := s.run(t, text, func(c *Config) { c.Dataset.Scope, c.Dataset.Name = "data", "all" })
	require.NoError(t, err)
	require.Len(t, refused, 2)
	require.Contains(t, refused[0], "in:4: no state X")
	require.Contains(t, refused[1], "in:5: not a line of a replica dump")
	require.Equal(t, map[string]map[string]string{"a": {"ONE": "AVAILABLE", "LOOSE": "UNAVAILABLE"}, "b": {"ONE": "AVAILABLE"}}, s.replicas(t, "all"))
	const pfn = "davs://loose.example:443/d/x/y/a"
	for dids, err := range s.DIDsOfPFNs(t.Context(), []string{pfn}) {
		require.NoError(t, err)
		require.Equal(t, "a", dids[pfn].Name)
	}
}

// A dump of one catalogue, imported into another, makes the same one.
func TestImportOfADump(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	from, to := newSite(t), newSite(t)
	for _, s := range []site{from, to} {
		s.addRSE(t, "LOOSE", false)
	}
	text := lines(250) + `{"scope":"data","name":"p","bytes":1,"md5":"d41d8cd98f00b204e9800998ecf8427e",` +
		`"replicas":[{"rse":"LOOSE","state":"BAD","pfn":"davs://loose.example:443/d/x/p"}],"datasets":[{"scope":"data","name":"d1"},{"scope":"data","name":"d2"}]}` + "\n"
	_, _, err := from.run(t, text)
	require.NoError(t, err)
	first := from.dump(t)
	require.Equal(t, 251, strings.Count(first, "\n"))
	_, refused, err := to.run(t, first)
	require.NoError(t, err)
	require.Empty(t, refused)
	require.Equal(t, first, to.dump(t))
}

func (s site) dump(t *testing.T) string {
	t.Helper()
	d, err := s.DumpFiles(t.Context())
	require.NoError(t, err)
	defer d.Close()
	require.NotZero(t, d.Index)
	text, err := io.ReadAll(d)
	require.NoError(t, err)
	return string(text)
}

// A position outside of the sources is refused: the import would crash, or skip everything.
func TestCheckpointOutsideOfTheSources(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "checkpoint")
	for _, source := range []string{"-1", "1"} {
		require.NoError(t, os.WriteFile(file, []byte(`{"sources":[{"name":"a","version":"1"}],"source":`+source+`}`), 0o600))
		_, err := openCheckpoint(Config{Checkpoint: file}, []Source{{Name: "a", Version: "1"}}, nil)
		require.ErrorIs(t, err, ErrConfig)
	}
}
