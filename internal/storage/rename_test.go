package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// finder returns a function that finds the files below a prefix.
func finder(t *testing.T, prefix string, access WebAccess, folders ...string) func(name string) Stored {
	t.Helper()
	replicas, err := OpenReplicas(folders, access)
	require.NoError(t, err)
	t.Cleanup(replicas.Close)
	return func(name string) Stored {
		replica, err := replicas.Find([]string{prefix + "/" + name})
		require.NoError(t, err)
		return replica.(Stored)
	}
}

// storages returns an empty storage of each kind.
func storages(t *testing.T) map[string]func(name string) Stored {
	t.Helper()
	folder := t.TempDir()
	dav := httptest.NewServer(&webdav.Handler{FileSystem: webdav.Dir(t.TempDir()), LockSystem: webdav.NewMemLS()})
	t.Cleanup(dav.Close)
	return map[string]func(string) Stored{
		"folder":       finder(t, "file://"+folder, WebAccess{}, folder),
		"WebDAV":       finder(t, dav.URL, WebAccess{}),
		"without MOVE": finder(t, teststorage.Start(t, teststorage.Kind{Answer: teststorage.Status(405, "MOVE")}).URL, WebAccess{}),
		"S3":           finder(t, "s3"+strings.TrimPrefix(fakeBucket(t).Endpoint, "http")+"/disk", WebAccess{}),
	}
}

func put(t *testing.T, file Stored, content string) Stored {
	t.Helper()
	require.NoError(t, file.Write(t.Context(), contentOf(content, true)))
	return file
}

// contentAt returns the content of a file, or "missing".
func contentAt(t *testing.T, file Stored) string {
	t.Helper()
	body, err := file.Open(t.Context(), true)
	if errors.Is(err, ErrMissing) {
		return "missing"
	}
	require.NoError(t, err)
	defer body.Close()
	content, err := io.ReadAll(body)
	require.NoError(t, err)
	return string(content)
}

func TestStatAndRename(t *testing.T) {
	for kind, at := range storages(t) {
		t.Run(kind, func(t *testing.T) {
			ctx, taken := t.Context(), put(t, at("taken"), "other")
			for _, content := range []string{"content", ""} {
				file := put(t, at("d/f"), content)
				require.ErrorIs(t, file.Rename(ctx, taken), ErrExists)
				for _, name := range []string{TrashFolder + "/new/1", "odd/a b#?%41", "d/f"} {
					require.NoError(t, file.Rename(ctx, at(name)))
					_, err := file.Stat(ctx)
					require.ErrorIs(t, err, ErrMissing)
					require.ErrorIs(t, file.Rename(ctx, at("none")), ErrMissing)
					file = at(name)
					info, err := file.Stat(ctx)
					require.NoError(t, err)
					require.EqualValues(t, len(content), info.Size)
					require.Equal(t, content, contentAt(t, file))
				}
			}
			require.Equal(t, "other", contentAt(t, taken))
			_, err := at("d").Stat(ctx)
			require.Error(t, err)
			require.Error(t, at("d").Rename(ctx, at("e")))
			require.Error(t, taken.Rename(ctx, finder(t, "https://localhost:1", WebAccess{})("f")))
		})
	}
}

func TestWritesWithDisplace(t *testing.T) {
	for kind, at := range storages(t) {
		for i, name := range []string{"d/f", "d/odd#name"} {
			t.Run(kind+" "+name, func(t *testing.T) {
				ctx, file, aside, calls := t.Context(), at(name), at(fmt.Sprint("aside", i)), 0
				write := func(text string, broken bool, displace func(context.Context) error) error {
					content := contentOf(text, true)
					if broken {
						content.Open = func() (io.ReadCloser, error) { return io.NopCloser(brokenReader{strings.NewReader(text[1:])}), nil }
					}
					content.Displace = func(ctx context.Context) error { calls++; return displace(ctx) }
					return file.Write(ctx, content)
				}
				moveAside := func(ctx context.Context) error { return file.Rename(ctx, aside) }
				require.NoError(t, write("old", false, moveAside))
				require.Error(t, write("new", true, moveAside))
				require.Zero(t, calls, "the name was free, and then the content incomplete")
				require.ErrorIs(t, write("new", false, func(context.Context) error { return io.ErrClosedPipe }), io.ErrClosedPipe)
				require.ErrorIs(t, write("new", false, func(context.Context) error { return nil }), ErrExists)
				require.Equal(t, "old", contentAt(t, file))
				require.NoError(t, write("new", false, moveAside))
				require.Equal(t, []string{"new", "old"}, []string{contentAt(t, file), contentAt(t, aside)})
			})
		}
	}
}

func TestDirectCopyWithDisplace(t *testing.T) {
	from, to := teststorage.Start(t, teststorage.Apache()), teststorage.Start(t, pulls(nil))
	from.Put("/d/f", shortSum)
	to.Put("/d/f", "old")
	at, content := finder(t, to.URL, WebAccess{}), contentOf(shortSum, true)
	content.Displace = func(ctx context.Context) error { return at("d/f").Rename(ctx, at("aside")) }
	require.NoError(t, ThirdParties(replicaAt(t, from, WebAccess{}), at("d/f"))[0].Write(t.Context(), content))
	require.Equal(t, []string{shortSum, "old"}, []string{contentAt(t, at("d/f")), contentAt(t, at("aside"))})
}

// Of several files that get one name at the same moment, one does, and the others stay.
func TestRenamesInARace(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	for way, rename := range map[string]func(*os.Root, string, string) error{"new": RenameNew, "link": renameByLink} {
		for round := range 20 {
			target, errs := fmt.Sprint(way, round), make([]error, 4)
			var renames sync.WaitGroup
			for i := range errs {
				require.NoError(t, root.WriteFile(fmt.Sprint(target, "-", i), []byte{byte(i)}, 0o600))
			}
			for i := range errs {
				renames.Go(func() { errs[i] = rename(root, fmt.Sprint(target, "-", i), target) })
			}
			renames.Wait()
			for i, err := range errs {
				name := target
				if err != nil {
					require.ErrorIs(t, err, os.ErrExist)
					name = fmt.Sprint(target, "-", i)
				}
				got, err := root.ReadFile(name)
				require.NoError(t, err)
				require.Equal(t, []byte{byte(i)}, got)
			}
		}
	}
}

func TestRenamesOfLinks(t *testing.T) {
	folder, outside := t.TempDir(), t.TempDir()
	ctx, at := t.Context(), finder(t, "file://"+folder, WebAccess{}, folder)
	file := put(t, at("d/file"), "content")
	for link, target := range map[string]string{"d/link": "file", "d/broken": "none", "out": outside} {
		require.NoError(t, os.Symlink(target, folder+"/"+link))
	}
	require.NoError(t, at("d/link").Rename(ctx, at("deep/er/link")))
	require.Equal(t, []string{"missing", "content", "content"}, []string{contentAt(t, at("d/link")), contentAt(t, at("deep/er/link")), contentAt(t, file)})
	require.NoError(t, at("deep/er/link").Rename(ctx, at("d/link")))
	target, err := os.Readlink(folder + "/d/link")
	require.NoError(t, err)
	require.Equal(t, "file", target)

	_, err = at("d/broken").Stat(ctx)
	require.ErrorContains(t, err, "symbolic link")
	require.NotErrorIs(t, err, ErrMissing)
	require.ErrorIs(t, file.Rename(ctx, at("d/broken")), ErrExists)
	require.ErrorIs(t, at("d/link").Rename(ctx, file), ErrExists)
	require.Error(t, file.Rename(ctx, at("out/file")))
	require.NoFileExists(t, outside+"/file")
	require.Equal(t, "content", contentAt(t, file))
}

// Between two folders of a mover, as between two disks, the file is copied with its time.
func TestRenameToAnotherFolder(t *testing.T) {
	top := t.TempDir()
	require.NoError(t, errors.Join(os.Mkdir(top+"/a", 0o755), os.Mkdir(top+"/b", 0o755)))
	at := finder(t, "file://"+top, WebAccess{}, top+"/a", top+"/b")
	before, err := put(t, at("a/f"), "content").Stat(t.Context())
	require.NoError(t, err)
	require.NoError(t, at("a/f").Rename(t.Context(), at("b/d/f")))
	after, err := at("b/d/f").Stat(t.Context())
	require.NoError(t, err)
	require.Equal(t, before, after)
	require.Equal(t, []string{"missing", "content"}, []string{contentAt(t, at("a/f")), contentAt(t, at("b/d/f"))})
}

// A storage that cannot rename keeps the file unless its copy is right.
func TestRenameByABadCopy(t *testing.T) {
	var server *teststorage.Server
	server = teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut {
			_, _ = io.Copy(io.Discard, r.Body)
			server.Put(r.URL.Path, "CONTENT")
			return true
		}
		return teststorage.Status(405, "MOVE")(w, r)
	}})
	server.Put("/f", "content")
	at := finder(t, server.URL, WebAccess{})
	require.ErrorContains(t, at("f").Rename(t.Context(), at("g")), "its copy differs")
	require.Equal(t, []string{"/f"}, server.Files())
}
