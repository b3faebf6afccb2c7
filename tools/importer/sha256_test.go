package importer

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

const helloSHA256 = "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"

func TestFormsOfASHA256(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "a"), []byte("hello"), 0o600))
	for _, c := range []struct {
		text, source, column, meta string
		isChecksum, warns          bool
	}{
		{text: "name,size,SHA-256\na,5,SUM\n", isChecksum: true},
		{text: "name,size,checksum\na,5,sha256:SUM\n", isChecksum: true},
		{text: "name,size,hash\na,5,SUM\n", column: "hash=sha256", isChecksum: true},
		{text: "name,size,sha256\na,5,SUM\n", meta: "*", isChecksum: true},
		{text: `{"name":"a","size":5,"sha256":"SUM"}`, isChecksum: true},
		{text: `{"name":"a","size":5,"sha256":"SUM"}`, meta: "*", isChecksum: true},
		{text: "SUM  a\n", source: "CRC-study.txt", isChecksum: true, warns: true},
		{text: "SUM a\r\n", source: "manifest-sha256.txt", isChecksum: true},
		{text: "SUM a\r\n", source: "manifest-blake2b-256.txt", warns: true},
		{text: "name,size,sha256\na,5,SUM\n", column: "sha256="},
		{text: "name,size,sha256\na,5,NA\n"},
		{text: "name,size,sha256\na,5,2cf24dba", warns: true},
		{text: "name,size,sha256\na,5,pending\n", meta: "sha256"},
		{text: `{"name":"a","size":5,"sha256":true}`, meta: "*"},
	} {
		var files []File
		var warnings []string
		cfg := Config{Scope: "s", RSE: "R", Columns: strings.Fields(c.column), Meta: strings.Fields(c.meta), Warning: func(text string) { warnings = append(warnings, text) }}
		cfg.Ignored = func(i Ignored) { warnings = append(warnings, i.Columns...) }
		if strings.HasPrefix(c.text, "SUM") {
			cfg.Folder = folder
		}
		text := strings.NewReader(strings.ReplaceAll(c.text, "SUM", strings.ToUpper(helloSHA256)))
		summary, err := Preview(t.Context(), cfg, func(f File) { files = append(files, f) }, Source{Name: c.source, Reader: text})
		require.NoError(t, err, c)
		require.Len(t, files, 1, c)
		require.Equal(t, map[bool]string{true: helloSHA256}[c.isChecksum], files[0].SHA256, c)
		require.Equal(t, c.isChecksum, summary.WithoutChecksum == 0, c)
		require.Equal(t, c.meta != "", files[0].Meta["sha256"] != nil, c)
		require.Equal(t, c.warns, warnings != nil, "%v: %v", c, warnings)
	}
}

func (s site) sha256Of(t *testing.T, name string) (sum string) {
	t.Helper()
	for file, err := range s.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "data", Name: name}}}) {
		require.NoError(t, err)
		sum = file.SHA256
	}
	return sum
}

func TestSHA256SurvivesADumpAndIsCompared(t *testing.T) {
	t.Parallel()
	from, to := newSite(t), newSite(t)
	_, refused, err := from.run(t, "did,size,rse,sha256\ndata:a,5,ONE,"+helloSHA256)
	require.NoError(t, err)
	require.Empty(t, refused)
	dumped, err := from.DumpFiles(t.Context())
	require.NoError(t, err)
	defer dumped.Close()
	text, err := io.ReadAll(dumped)
	require.NoError(t, err)
	_, refused, err = to.run(t, string(text))
	require.NoError(t, err)
	require.Empty(t, refused)
	require.Equal(t, helloSHA256, to.sha256Of(t, "a"))

	other := "did,size,rse,sha256\ndata:a,5,TWO," + strings.Repeat("0", 64)
	_, refused, err = to.run(t, other)
	require.NoError(t, err)
	require.Len(t, refused, 1)
	summary, err := Rehearse(t.Context(), Config{Targets: to.urls, User: testcluster.User, Password: testcluster.Password}, func(File) {}, Source{Reader: strings.NewReader(other)})
	require.NoError(t, err)
	require.EqualValues(t, 1, summary.Refused)
}
