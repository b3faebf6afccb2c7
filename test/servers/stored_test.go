//go:build linux

package servers

import (
	"context"
	"crypto/md5"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// file returns a file below the prefix of the server, as a mover sees it.
func (s *suite) file(t *testing.T, name string) storage.Stored {
	t.Helper()
	replicas, err := storage.OpenReplicas(nil, storage.WebAccess{HTTP: site.HTTP, Password: func(string) (string, error) { return s.server.Login, nil }})
	require.NoError(t, err)
	replica, err := replicas.Find([]string{s.server.URL + "/" + name})
	require.NoError(t, err)
	return replica.(storage.Stored)
}

func contentOf(text string) storage.Content {
	return storage.Content{
		Size: int64(len(text)), Adler32: adler32Of(text),
		Open:     func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil },
		Compare:  func(io.Reader) error { return storage.ErrDamaged }, // only a file that looks wrong is read
		Mine:     func(context.Context) bool { return true },
		Progress: func(int64) error { return nil },
	}
}

// put creates a file. Behind a redirector, each data server gets it.
func (s *suite) put(t *testing.T, name, content string) (copies []string) {
	t.Helper()
	if len(s.server.Disks) == 1 {
		require.NoError(t, s.file(t, name).Write(t.Context(), contentOf(content)))
		return []string{describe(content)}
	}
	for disk := range s.server.Disks {
		s.server.Put(t, disk, name, content)
		copies = append(copies, describe(content))
	}
	now := time.Now() // a rename by copy takes twins with different times for a file that has changed
	for _, file := range s.server.Paths(t)[name] {
		require.NoError(t, os.Chtimes(file, now, now))
	}
	return copies
}

// A rename moves a file with its twins into a new folder and back, and overwrites nothing.
func (s *suite) rename(t *testing.T) {
	const content = "to be renamed"
	ctx, copies, other := t.Context(), s.put(t, "rename/one", content), s.put(t, "rename/taken", "other")
	one, moved, odd := s.file(t, "rename/one"), s.file(t, "rename/new/folder/two"), s.file(t, "rename/a b%41#ü")
	info, err := one.Stat(ctx)
	require.NoError(t, err)
	require.EqualValues(t, len(content), info.Size)
	require.False(t, info.Modified.IsZero())
	require.Contains(t, []string{"", adler32Of(content)}, info.Adler32)
	require.Contains(t, []string{"", fmt.Sprintf("%x", md5.Sum([]byte(content)))}, info.MD5)
	require.Equal(t, s.kind == "Apache" || s.kind == "nginx", info.Adler32+info.MD5 == "", "XRootD and Swift know checksums")

	require.ErrorIs(t, one.Rename(ctx, s.file(t, "rename/taken")), storage.ErrExists)
	require.NoError(t, one.Rename(ctx, moved))
	disks := onDisks(t, s.server)
	require.Equal(t, [][]string{nil, copies, other}, [][]string{disks["rename/one"], disks["rename/new/folder/two"], disks["rename/taken"]})
	_, err = one.Stat(ctx)
	require.ErrorIs(t, err, storage.ErrMissing)
	require.ErrorIs(t, one.Rename(ctx, odd), storage.ErrMissing)
	_, err = s.file(t, "rename/new").Stat(ctx)
	require.Error(t, err, "a folder")

	require.NoError(t, moved.Rename(ctx, odd))
	require.Equal(t, copies[:1], onDisks(t, s.server)["rename/a b%41#ü"])
	require.NoError(t, odd.Rename(ctx, one))
	require.NoError(t, one.Delete(ctx))
	require.NoError(t, s.file(t, "rename/taken").Delete(ctx))
	requireOnly(t, s.server, s.stored)
}

// A deletion that expects one content leaves a twin with another one.
func (s *suite) twins(t *testing.T) {
	if len(s.server.Disks) == 1 {
		return
	}
	ctx, file := t.Context(), s.file(t, "twins/one")
	s.put(t, "twins/one", "content")
	info, err := file.Stat(ctx)
	require.NoError(t, err)
	s.server.Put(t, 1, "twins/one", "other content")
	require.ErrorContains(t, file.Delete(storage.OnlyLike(ctx, info)), "another file of this name")
	require.Contains(t, onDisks(t, s.server)["twins/one"], describe("other content"))
	require.NoError(t, file.Delete(ctx))

	file = s.file(t, "twins/two")
	s.put(t, "twins/two", "content")
	require.NoError(t, file.Delete(storage.OnlyLike(ctx, info)))
	requireOnly(t, s.server, s.stored)
}

// A write with Displace overwrites nothing, also not if it has to upload under the final name.
func (s *suite) displace(t *testing.T) {
	for i, name := range []string{"displace/plain", "displace/odd#name"} {
		ctx, old, file, aside := t.Context(), s.put(t, name, "old"), s.file(t, name), fmt.Sprint("displace/aside", i)
		content := contentOf("the new content")
		content.Displace = func(context.Context) error { return io.ErrClosedPipe }
		require.ErrorIs(t, file.Write(ctx, content), io.ErrClosedPipe)
		require.Equal(t, old, onDisks(t, s.server)[name])

		content.Displace = func(ctx context.Context) error { return file.Rename(ctx, s.file(t, aside)) }
		require.NoError(t, file.Write(ctx, content))
		disks := onDisks(t, s.server)
		require.Equal(t, [][]string{{describe("the new content")}, old}, [][]string{disks[name], disks[aside]})
		require.NoError(t, file.Delete(ctx))
		require.NoError(t, s.file(t, aside).Delete(ctx))
	}
	requireOnly(t, s.server, s.stored)
}

// XRootD takes a?x for a. Nothing that is asked for the one may touch the other.
func (s *suite) questionMark(t *testing.T) {
	ctx, file := t.Context(), s.file(t, s.pathOf("/odd/a")+"?x")
	_, err := file.Stat(ctx)
	require.Error(t, err)
	require.Error(t, file.Rename(ctx, s.file(t, "elsewhere")))
	err = file.Write(ctx, contentOf("question"))
	require.Equal(t, s.kind == "XRootD" || s.kind == "redirector", err != nil, "%v", err)
	require.Equal(t, err != nil, file.Delete(ctx) != nil)
	requireOnly(t, s.server, s.stored)
}

// An object in parts, which has no MD5, is written and renamed.
func (s *suite) largeObject(t *testing.T) {
	if s.kind != "Swift" {
		return
	}
	ctx, text, one, two := t.Context(), noise(17<<20), s.file(t, "large/one"), s.file(t, "large/two")
	content := contentOf(text)
	content.Displace = func(context.Context) error { return io.ErrClosedPipe }
	require.NoError(t, one.Write(ctx, content))
	info, err := one.Stat(ctx)
	require.NoError(t, err)
	require.Empty(t, info.MD5)
	require.NoError(t, one.Rename(ctx, two))
	require.Equal(t, []string{describe(text)}, onDisks(t, s.server)["large/two"])
	require.NoError(t, two.Delete(ctx))
	requireOnly(t, s.server, s.stored)
}

// A redirector keeps naming a data server that has lost a file, in turn with the one that has it. It prefers the server
// that it has named less often, so each case gets its own redirector.
func TestStaleLocations(t *testing.T) {
	withServers(t)
	for name, use := range map[string]func(*testing.T, *suite, storage.Stored){
		"read": func(t *testing.T, _ *suite, file storage.Stored) {
			for range 2 {
				body, err := file.Open(t.Context(), true)
				require.NoError(t, err)
				require.NoError(t, body.Close())
			}
		},
		"delete": func(t *testing.T, s *suite, file storage.Stored) {
			info, err := file.Stat(t.Context())
			require.NoError(t, err)
			require.NoError(t, file.Delete(storage.OnlyLike(t.Context(), info)))
			require.Empty(t, onDisks(t, s.server))
		},
		"rename": func(t *testing.T, s *suite, file storage.Stored) {
			require.NoError(t, file.Rename(t.Context(), s.file(t, "stale/new")))
			require.Equal(t, map[string][]string{"stale/new": {describe("content")}}, onDisks(t, s.server))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &suite{server: site.Redirector(t)}
			s.put(t, "stale/file", "content")
			file := s.file(t, "stale/file")
			for range 3 { // the redirector responds as soon as it knows of one twin
				_, err := file.Stat(t.Context())
				require.NoError(t, err)
			}
			require.NoError(t, os.Remove(s.server.Paths(t)["stale/file"][0]))
			use(t, s, file)
		})
	}
}
