package storage

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"
)

// rotating starts a redirector that sends requests to its data servers in turn, beginning after
// the server first. Only one of them still has the file "f", in the returned folder. None has checksums.
func rotating(t *testing.T, servers, first int) (at func(string) Stored, disk string) {
	t.Helper()
	var urls []string
	for range servers {
		disk = t.TempDir()
		dav := &webdav.Handler{FileSystem: webdav.Dir(disk), LockSystem: webdav.NewMemLS()}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, err := dav.FileSystem.Stat(r.Context(), r.URL.Path); err != nil {
				w.WriteHeader(http.StatusNotFound)
			} else if r.Header.Get("Want-Digest") != "" {
				w.WriteHeader(http.StatusForbidden)
			} else {
				to := r.Header.Get("Destination")
				r.Header.Set("Destination", "/"+to[strings.LastIndex(to, "/")+1:])
				dav.ServeHTTP(w, r)
			}
		}))
		t.Cleanup(server.Close)
		urls = append(urls, server.URL)
	}
	require.NoError(t, os.WriteFile(filepath.Join(disk, "f"), []byte("content"), 0o600))
	var turn atomic.Int32
	redirector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := os.Stat(filepath.Join(disk, r.URL.Path)); err != nil {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		http.Redirect(w, r, urls[(first+int(turn.Add(1)))%servers]+r.URL.Path, http.StatusTemporaryRedirect)
	}))
	t.Cleanup(redirector.Close)
	return finder(t, redirector.URL, WebAccess{}), disk
}

// A retry of several requests can send one of them to the wrong data server each time.
func TestRedirectorWithStaleLocations(t *testing.T) {
	for name, check := range map[string]func(*testing.T, func(string) Stored, string){
		"stat": func(t *testing.T, at func(string) Stored, _ string) {
			info, err := at("f").Stat(t.Context())
			require.NoError(t, err)
			require.EqualValues(t, len("content"), info.Size)
		},
		"read": func(t *testing.T, at func(string) Stored, _ string) {
			require.Equal(t, "content", contentAt(t, at("f")))
		},
		"delete": func(t *testing.T, at func(string) Stored, disk string) {
			require.NoError(t, at("f").Delete(t.Context()))
			require.NoFileExists(t, filepath.Join(disk, "f"))
		},
		"rename": func(t *testing.T, at func(string) Stored, disk string) {
			require.NoError(t, at("f").Rename(t.Context(), at("g")))
			require.NoFileExists(t, filepath.Join(disk, "f"))
			require.FileExists(t, filepath.Join(disk, "g"))
		},
	} {
		for servers := 2; servers <= 3; servers++ {
			for first := range servers {
				t.Run(fmt.Sprint(name, " ", first, " of ", servers), func(t *testing.T) {
					t.Parallel()
					at, disk := rotating(t, servers, first)
					check(t, at, disk)
				})
			}
		}
	}
}
