package mover

import (
	"crypto/md5"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// Files that were written after their creation date, but before their import, are copied and repaired.
func TestImportedFilesAreNotChanged(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	require.NoError(t, s.SetRSEAttribute(t.Context(), "ONE", "trash_days", "0"))
	written := time.Now()
	add := func(rse, folder, name, content, adler32 string) {
		store(t, folder, name, content, written)
		file := client.NewFile{Scope: "data", Name: name, Bytes: 7, Adler32: adler32, Meta: map[string]any{"created_at": "2016-01-01T00:00:00"}}
		require.NoError(t, s.AddReplicas(t.Context(), rse, []client.NewFile{file}))
		s.want(clientName(name), rse)
	}
	add("ONE", one, "bare", "content", "")
	add("ONE", one, "rotten", "CONTENT", checksumsOf("content").Adler32)
	add("TWO", two, "rotten", "content", checksumsOf("content").Adler32)
	s.want(clientName("bare"), "TWO")

	m, err := New(s.cfg) // a mover of another site may not report, and decides by itself
	require.NoError(t, err)
	for modified, want := range map[time.Time]bool{written: false, time.Now().Add(time.Second): true} {
		file := &storedFile{DeletionJob: client.DeletionJob{Job: client.Job{Scope: "data", Name: "bare", RSE: "ONE"}}}
		changed, err := m.scrubber.seemsChanged(t.Context(), file, storage.Info{Modified: modified})
		require.NoError(t, err)
		require.Equal(t, want, changed)
	}

	_, found := s.survey()
	require.Zero(t, found.Changed)
	require.Equal(t, "content", contentOf(t, two, "bare"))
	require.Equal(t, "content", contentOf(t, one, "rotten"))
}

func TestOverwrittenCopyAtHashedPathIsRepaired(t *testing.T) {
	t.Parallel()
	for _, days := range []string{"0", "7"} {
		s := newSite(t)
		one, hashed := s.folder("ONE"), s.folder("HASHED")
		require.NoError(t, s.SetRSEAttribute(t.Context(), "HASHED", "lfn2pfn_algorithm", "hash"))
		require.NoError(t, s.SetRSEAttribute(t.Context(), "HASHED", "trash_days", days))
		file := s.put("ONE", one, "f", "content")
		s.want(file, "ONE")
		s.want(file, "HASHED")
		s.run()
		sum := md5.Sum([]byte("data:f"))
		path := fmt.Sprintf("%02x/%02x/f", sum[0], sum[1])
		require.FileExists(t, filepath.Join(hashed, "data", path))
		edit(t, hashed, path, "another program's output")

		done, found := s.survey()
		require.Equal(t, []int64{1, 0, 1}, []int64{found.Damaged, found.Changed, done.Copied})
		require.Equal(t, "content", contentOf(t, hashed, path))
	}
}
