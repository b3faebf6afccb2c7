package storagecheck

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// replace gives a file the content of a number, at a path of its own.
func (s *site) replace(t *testing.T, name string, number int) {
	t.Helper()
	path := filepath.Join(s.folder, fmt.Sprint(name, number))
	require.NoError(t, os.WriteFile(path, []byte{byte(number)}, 0o644))
	item := client.NewFile{Scope: "data", Name: name, Bytes: 1, MD5: fmt.Sprintf("%032d", number), PFN: "file://localhost" + path}
	for known := range s.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "data", Name: name}}, Versions: true}) {
		item.IfVersion = known.Versions[rse]
	}
	item.Replace = item.IfVersion != 0
	require.NoError(t, s.AddReplicas(t.Context(), rse, []client.NewFile{item}))
}

// purge empties the only trash entry of a file, and lets a mover purge it.
func (s *site) purge(t *testing.T, name string) {
	t.Helper()
	entries, err := client.Collect(s.ListTrash(t.Context(), client.TrashQuery{Scope: "data", Name: name}))
	require.NoError(t, err)
	require.NoError(t, s.EmptyTrash(t.Context(), []uint64{entries[0].ID}))
	m, err := mover.New(mover.Config{Client: s.Client, Delete: true, Once: true, Folders: []string{s.folder}, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	require.NoError(t, m.Run(t.Context()))
	require.NoFileExists(t, filepath.Join(s.folder, entries[0].Path))
}

// One outdated copy has an entry only before the listing, and another one only after it.
func TestTrashThatChangesDuringTheListingIsNotDark(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	require.NoError(t, s.Call(t.Context(), "PUT", []string{"rses", rse}, map[string]bool{"deterministic": false}, nil))
	s.replace(t, "purged", 1)
	s.replace(t, "purged", 2)
	summary, lost, dark := s.check(t, Config{Listing: func(_ context.Context, visit func(storage.File) error) error {
		s.replace(t, "brief", 1)
		s.replace(t, "brief", 2)
		files, err := os.ReadDir(s.folder)
		require.NoError(t, err)
		for _, file := range files {
			require.NoError(t, visit(storage.File{Path: file.Name()}))
		}
		s.purge(t, "purged")
		return visit(storage.File{Path: "unknown"})
	}})
	require.Empty(t, lost)
	require.Equal(t, []string{"unknown"}, dark)
	require.Equal(t, Summary{Replicas: 2, Listed: 3, Trashed: 2, Dark: 1}, summary)
}
