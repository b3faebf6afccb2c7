//go:build linux

package testservers

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

const diskSize = "512m"

// Server is a running storage. Its methods use its disks, not its protocol.
type Server struct {
	// URL is the address with the prefix /data, as an RSE's protocol has it.
	URL string
	// Login is USER:PASSWORD if the server needs it.
	Login string
	// Disks are the file systems: one per data server.
	Disks []string

	// nameOf returns the name below the prefix of a file on a disk, or "" if the file is the server's own.
	nameOf func(t *testing.T, disk, file string) string
}

// Folder returns a local folder in the place of a server.
func Folder(t *testing.T) *Server {
	t.Helper()
	disk := t.TempDir()
	require.NoError(t, os.Mkdir(disk+"/data", 0o755))
	return &Server{URL: "file://localhost" + disk + "/data", Disks: []string{disk}, nameOf: plainName}
}

func plainName(_ *testing.T, disk, file string) string {
	name, below := strings.CutPrefix(file, disk+"/data/")
	if !below {
		return ""
	}
	return name
}

// Paths returns where the disks have each name. A name has several paths if several servers have it.
func (s *Server) Paths(t *testing.T) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for _, disk := range s.Disks {
		require.NoError(t, filepath.WalkDir(disk, func(file string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			if name := s.nameOf(t, disk, file); name != "" {
				all[name] = append(all[name], file)
			}
			return nil
		}))
	}
	return all
}

// Put writes a file to one of the disks of a WebDAV server.
func (s *Server) Put(t *testing.T, disk int, name, content string) {
	t.Helper()
	file := filepath.Join(s.Disks[disk], "data", name)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoError(t, os.WriteFile(file, []byte(content), 0o644))
	run(t, "chown", "-R", serverUser, s.Disks[disk])
}

// Rot changes the first byte of a file, and keeps its time.
func (s *Server) Rot(t *testing.T, name string) {
	t.Helper()
	files := s.Paths(t)[name]
	require.Len(t, files, 1, name)
	info, err := os.Stat(files[0])
	require.NoError(t, err)
	content, err := os.ReadFile(files[0])
	require.NoError(t, err)
	content[0]++
	require.NoError(t, os.WriteFile(files[0], content, 0o644))
	require.NoError(t, os.Chtimes(files[0], info.ModTime(), info.ModTime()))
}

// Fill shrinks the disks so that each has only so many free bytes.
func (s *Server) Fill(t *testing.T, free uint64) {
	t.Helper()
	for _, disk := range s.Disks {
		var space syscall.Statfs_t
		require.NoError(t, syscall.Statfs(disk, &space))
		run(t, "mount", "-o", fmt.Sprintf("remount,size=%d", (space.Blocks-space.Bfree)*uint64(space.Bsize)+free), disk)
	}
}
