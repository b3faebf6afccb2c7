package nodefile

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// FuzzNodeFiles reads any object as both files of a node. It says the same with a checksum and without
// one, as earlier releases wrote it. With a checksum and a changed byte, it is refused or says the same.
func FuzzNodeFiles(f *testing.F) {
	mark := replication.Mark{Index: 7, Term: 2}
	for _, content := range []any{
		Identity{Name: "n1", Incarnation: "0123456789abcdef", Cluster: "000102030405060708090a0b0c0d0e0f", Forming: 3, Started: true},
		memoryFile{memoryVersion, mark, map[string]replication.Mark{"n2@1": mark}, []memberMemory{{"n2@1", "n2:7080", true}}},
	} {
		object, err := json.Marshal(content)
		require.NoError(f, err)
		f.Add(object[:len(object)-1], uint16(10), byte('2'))
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, members []byte, at uint16, other byte) {
		sealed := fmt.Appendf(nil, "%s,\"crc32c\":\"%08x\"}\n", members, crc32.Checksum(members, crc32.MakeTable(crc32.Castagnoli)))
		want := loadFiles(t, dir, sealed)
		if want == nil {
			return
		}
		require.Equal(t, want, loadFiles(t, dir, fmt.Appendf(nil, "%s}", members)))
		require.Nil(t, loadFiles(t, dir, sealed[:int(at)%(len(sealed)-1)]), "it is cut off")
		sealed[int(at)%len(sealed)] = other
		if got := loadFiles(t, dir, sealed); got != nil {
			require.Equal(t, want, got)
		}
	})
}

// loadFiles returns what a text says as an identity and as a memory, or nil if it is neither.
func loadFiles(t *testing.T, dir string, text []byte) (said []any) {
	for _, name := range []string{IdentityName, MemoryName} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
		defer os.Remove(filepath.Join(dir, name))
	}
	identity, err := LoadIdentity(dir)
	if !errors.Is(err, halt.ErrFolderIncomplete) {
		require.NoError(t, err)
		require.True(t, identity.Name != "" && identity.Incarnation != "")
		said = append(said, identity)
	}
	memory, err := LoadMemory(pinned.Unchecked(dir), true)
	if !errors.Is(err, halt.ErrFolderIncomplete) {
		require.NoError(t, err)
		require.NotNil(t, memory.Peers())
		said = append(said, memory.now)
	}
	return said
}
