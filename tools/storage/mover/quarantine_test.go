package mover

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Quarantined files are deleted once their time is over, but not those that have been registered since.
func TestDeletesQuarantinedFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, ctx := s.folder("ONE"), t.Context()
	write := func(name string) string {
		path := filepath.Join(one, "data", name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte("dark"), 0o644))
		return path
	}
	dark, known := write("dark"), write("known")
	require.NoError(t, s.Quarantine(ctx, "ONE", []string{"data/dark", "data/known", "data/gone"}))
	s.put("ONE", one, "known", "dark")
	quarantined := func(rse string) (paths []string) {
		for file, err := range s.ListQuarantined(ctx, rse, time.Time{}) {
			require.NoError(t, err)
			paths = append(paths, file.Path)
		}
		return paths
	}

	s.cfg.Copy, s.cfg.Delete, s.cfg.Quarantined = false, false, time.Hour
	require.Zero(t, s.run().Deleted)
	require.FileExists(t, dark)

	s.cfg.Quarantined = time.Nanosecond
	require.EqualValues(t, 2, s.run().Deleted)
	require.NoFileExists(t, dark)
	require.FileExists(t, known)
	require.Empty(t, quarantined("ONE"))

	// A file that cannot be deleted stays quarantined.
	s.addRSE("FAR", "root://far.example:1094/x/")
	require.NoError(t, s.AddRSE(ctx, "NOWAY", client.RSESettings{}))
	available := func(yes bool) {
		require.NoError(t, s.Call(ctx, "PUT", []string{"rses", "ONE"}, map[string]bool{"availability_delete": yes}, nil))
	}
	available(false)
	dark = write("dark")
	for _, rse := range []string{"FAR", "NOWAY", "ONE"} {
		require.NoError(t, s.Quarantine(ctx, rse, []string{"data/dark"}))
	}
	require.Equal(t, Progress{Failed: 1}, s.run())
	for _, rse := range []string{"FAR", "NOWAY", "ONE"} {
		require.Equal(t, []string{"data/dark"}, quarantined(rse))
	}
	require.FileExists(t, dark)
	available(true)
	require.EqualValues(t, 1, s.run().Deleted)
	require.NoFileExists(t, dark)
}

// A quarantined file is deleted by exactly its name, and nothing else that the name could mean.
func TestDeletesOnlyTheQuarantinedFile(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, start := range map[string]func(*testing.T, string) string{
		"folder": func(_ *testing.T, folder string) string { return "file://localhost" + folder },
		"apache": apache,
		"webdav": startWebDAV, // deletes folders with what is in them
	} {
		t.Run(name, func(t *testing.T) {
			s, folder := newSite(t), t.TempDir()
			s.cfg.Copy, s.cfg.Delete, s.cfg.Quarantined, s.cfg.Folders = false, false, time.Nanosecond, []string{folder}
			s.addRSE("SITE", start(t, folder))
			data := filepath.Join(folder, "data")
			for _, file := range []string{"run1", "ab", "collection/f"} {
				s.put("SITE", folder, file, "registered")
			}
			dark := []string{"run1#old", "a%62", "beside?old"}
			for _, file := range append(dark, "beside") {
				require.NoError(t, os.WriteFile(filepath.Join(data, file), nil, 0o644))
			}
			for _, dir := range []string{data, filepath.Join(data, "collection")} { // Apache is another user
				require.NoError(t, os.Chmod(dir, 0o777))
			}
			paths := []string{"data//run1", "data/collection"}
			for _, file := range dark {
				paths = append(paths, "data/"+file)
			}
			require.NoError(t, s.Quarantine(t.Context(), "SITE", paths))
			require.Equal(t, Progress{Deleted: 3, Failed: 1}, s.run(), "a collection is no file")
			for _, file := range dark {
				require.NoFileExists(t, filepath.Join(data, file))
			}
			for _, file := range []string{"run1", "ab", "collection/f", "beside"} {
				require.FileExists(t, filepath.Join(data, file))
			}
		})
	}
}

// The replicas at a staging area count too, also for another RSE with the same folder.
func TestKeepsReplicasAtStagingAreas(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	stage := s.folder("STAGE")
	s.addRSE("DISK", "file://localhost"+stage)
	require.NoError(t, s.Call(t.Context(), "PUT", []string{"rses", "STAGE"}, map[string]bool{"staging_area": true}, nil))
	for _, rse := range []string{"STAGE", "DISK"} {
		require.NoError(t, s.Quarantine(t.Context(), rse, []string{"data/f"}))
	}
	s.put("STAGE", stage, "f", "content")
	s.cfg.Copy, s.cfg.Delete, s.cfg.Quarantined = false, false, time.Nanosecond
	require.Zero(t, s.run())
	require.FileExists(t, filepath.Join(stage, "data", "f"))
}
