package storage

import (
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// upload writes a text to a server as a copy does.
func upload(t *testing.T, server *teststorage.Server, text string, mine bool) error {
	t.Helper()
	return replicaAt(t, server, WebAccess{}).Write(t.Context(), contentOf(text, mine))
}

// uploadInPlace writes it as to a server that renames no files.
func uploadInPlace(t *testing.T, server *teststorage.Server, text string, mine bool) error {
	t.Helper()
	content := contentOf(text, mine)
	return replicaAt(t, server, WebAccess{}).writeInPlace(t.Context(), &content)
}

// A good copy counts as one at every storage, and nothing is deleted.
func TestUploads(t *testing.T) {
	require.Equal(t, byte('0'), fmt.Sprintf("%08x", adler32.Checksum([]byte(shortSum)))[0])
	for name, kind := range map[string]teststorage.Kind{
		"XRootD": teststorage.XRootD(), "XRootD without checksums": teststorage.XRootDWithoutChecksums(), "dCache": teststorage.DCache(),
		"StoRM": teststorage.StoRM(), "old StoRM": teststorage.OldStoRM(), "EOS": teststorage.EOS(), "Apache": teststorage.Apache(),
		"behind a redirector":   teststorage.Redirector(teststorage.Start(t, teststorage.XRootD())),
		"wrong checksum, told":  {Answer: tell("Digest", "adler32=00000001")},
		"computes the checksum": {Answer: accepted},
	} {
		t.Run(name, func(t *testing.T) {
			server := teststorage.Start(t, kind)
			if kind.Redirect != nil { // GET stays at the door, which then has the file too
				server.Put("/d/f", shortSum)
			}
			require.NoError(t, upload(t, server, shortSum, true))
			require.Empty(t, server.Requests(http.MethodDelete))
		})
	}
}

// A file that is in the way is replaced by a whole one, or stays.
func TestUploadsOverAnother(t *testing.T) {
	for name, c := range map[string]struct {
		there  string // its path
		mine   bool
		change func(*Content)
		want   string // the error
	}{
		"part":            {"/d/f", true, nil, ""},
		"another mover's": {"/d/f", false, nil, "another mover may have written it"},
		"folder":          {"/d/f/other", true, nil, "/d/f is a folder"},
		"source breaks off": {"/d/f", true, func(c *Content) {
			c.Open = func() (io.ReadCloser, error) { return io.NopCloser(brokenReader{strings.NewReader("con")}), nil }
		}, "unexpected EOF"},
	} {
		t.Run(name, func(t *testing.T) {
			server, content := teststorage.Start(t, teststorage.Apache()), contentOf("content", c.mine)
			server.Put(c.there, "there")
			if c.change != nil {
				c.change(&content)
			}
			err := replicaAt(t, server, WebAccess{}).Write(t.Context(), content)
			got, _ := server.Get(c.there)
			if c.want == "" {
				require.NoError(t, err)
				require.Equal(t, "content", got)
			} else {
				require.ErrorContains(t, err, c.want)
				require.Equal(t, "there", got)
			}
			require.Equal(t, []string{c.there}, server.Files())
		})
	}
}

// A server that renames no files gets them in place, and after a while without another attempt.
func TestUploadsWithoutRenames(t *testing.T) {
	for name, refuse := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"405": teststorage.Status(405, "MOVE"), "502": teststorage.Status(502, "MOVE"), "nothing happens": teststorage.Status(200, "MOVE"), "not over a file": func(w http.ResponseWriter, r *http.Request) bool {
			if r.Header.Get("Overwrite") == "T" {
				w.WriteHeader(http.StatusConflict)
			}
			return r.Header.Get("Overwrite") == "T"
		},
	} {
		t.Run(name, func(t *testing.T) {
			server := teststorage.Start(t, teststorage.Kind{Answer: refuse})
			replica := replicaAt(t, server, WebAccess{})
			server.Put("/d/f", "there")
			require.ErrorContains(t, replica.Write(t.Context(), contentOf("content", false)), "another mover may have")
			got, _ := server.Get("/d/f")
			require.Equal(t, "there", got)
			for range manyFailures + 1 {
				server.Put("/d/f", "there")
				require.NoError(t, replica.Write(t.Context(), contentOf("content", true)))
				got, _ := server.Get("/d/f")
				require.Equal(t, "content", got)
				require.Equal(t, []string{"/d/f"}, server.Files())
			}
			if name != "not over a file" {
				require.Len(t, server.Requests("MOVE"), manyFailures)
			}
		})
	}
}

// A server that refuses hidden names gets files in place.
func TestUploadsWithoutHiddenNames(t *testing.T) {
	for _, status := range []int{400, 403} {
		refuse := teststorage.Status(status, http.MethodPut)
		server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
			return strings.Contains(r.URL.Path, "/.") && refuse(w, r)
		}})
		for _, there := range []string{"", "there"} {
			if there != "" {
				server.Put("/d/f", there)
			}
			require.NoError(t, upload(t, server, "content", true))
			got, _ := server.Get("/d/f")
			require.Equal(t, "content", got)
			require.Equal(t, []string{"/d/f"}, server.Files())
		}
	}
}

// The server may compute a checksum before the rename and after it: each has the time for which a copy may stall.
func TestUploadTellsOfTheFirstChecksum(t *testing.T) {
	server, content, told := teststorage.Start(t, teststorage.XRootD()), contentOf("content", true), 0
	content.Progress = func(int64) error {
		told++
		require.NotEmpty(t, server.Requests(http.MethodHead))
		require.Empty(t, server.Requests("MOVE"))
		return nil
	}
	require.NoError(t, replicaAt(t, server, WebAccess{}).Write(t.Context(), content))
	require.Equal(t, 1, told)
}

func tell(key, value string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set(key, value)
		return false
	}
}

// accepted answers like DPM, which computes a checksum when it is asked for it.
func accepted(w http.ResponseWriter, r *http.Request) bool {
	if r.Header.Get("Want-Digest") == "" {
		return false
	}
	w.WriteHeader(http.StatusAccepted)
	return true
}

// A damaged upload is deleted once it was read, unless another mover has the copy by now: what is there may be its
// file.
func TestDamagedUploads(t *testing.T) {
	for _, mine := range []bool{false, true} {
		for name, kind := range map[string]teststorage.Kind{"size": teststorage.Apache(), "checksum": teststorage.StoRM()} {
			var server *teststorage.Server
			kind.Answer = func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodPut {
					_, _ = io.Copy(io.Discard, r.Body)
					server.Put("/d/f", map[string]string{"size": "c", "checksum": "CONTENT"}[name])
				}
				return r.Method == http.MethodPut
			}
			server = teststorage.Start(t, kind)
			require.ErrorIs(t, uploadInPlace(t, server, "content", mine), ErrDamaged)
			_, found := server.Get("/d/f")
			require.Equal(t, !mine, found, name)
		}
	}
}

// After an upload that broke off, a whole file stays, and one about which the server says nothing.
func TestBrokenUploads(t *testing.T) {
	testrun.Slow(t)
	for name, c := range map[string]struct {
		there  string
		answer func(http.ResponseWriter, *http.Request) bool
		stays  bool
	}{
		"whole":  {"content", nil, true},
		"part":   {"con", nil, false},
		"silent": {"con", teststorage.Silence(http.MethodHead, http.MethodGet), true},
		"login":  {"con", teststorage.Login(http.MethodHead), true},
		"500":    {"con", teststorage.Status(500, http.MethodHead, http.MethodGet), true},
		"202":    {"con", teststorage.Status(202, http.MethodGet), true},
		"page":   {"con", teststorage.Page(http.MethodGet), true},
	} {
		t.Run(name, func(t *testing.T) {
			broken := teststorage.Silence(http.MethodPut)
			server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
				return broken(w, r) || c.answer != nil && c.answer(w, r)
			}})
			server.Put("/d/f", c.there)
			require.Error(t, uploadInPlace(t, server, "content", true))
			_, found := server.Get("/d/f")
			require.Equal(t, c.stays, found)
		})
	}
}

// A DELETE without an answer may run later, and would hit the next copy.
func TestUnansweredDeletions(t *testing.T) {
	for method, late := range map[string]bool{http.MethodDelete: true, "PATCH": false} {
		broken, silent := teststorage.Silence(http.MethodPut), teststorage.Silence(method)
		server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
			return broken(w, r) || silent(w, r)
		}})
		server.Put("/d/f", "con")
		require.Equal(t, late, errors.Is(uploadInPlace(t, server, "content", true), ErrDeleting))
	}
}

// Another mover makes the same collections: the server refuses at first.
func TestUploadWhileOthersMakeTheCollection(t *testing.T) {
	refusals := 2
	server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && refusals > 0 {
			refusals--
			w.WriteHeader(http.StatusConflict)
			return true
		}
		return false
	}})
	require.NoError(t, upload(t, server, "text", true))
	got, _ := server.Get("/d/f")
	require.Equal(t, "text", got)
	refusals = 100
	require.ErrorContains(t, upload(t, server, "text", true), "409 Conflict")
}

// rclone locks the name of a collection while another request makes it.
func TestUploadWhileTheCollectionIsLocked(t *testing.T) {
	var locks atomic.Int32
	locks.Store(4)
	server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.Method == "MKCOL" && locks.Add(-1) >= 0:
			w.WriteHeader(http.StatusLocked)
		case r.Method == http.MethodPut && locks.Load() >= 0:
			w.WriteHeader(http.StatusNotFound)
		default:
			return false
		}
		return true
	}})
	require.NoError(t, upload(t, server, "text", true))
	got, _ := server.Get("/d/f")
	require.Equal(t, "text", got)
}

func TestRefusalOfTemporaryNamesIsRemembered(t *testing.T) {
	refusals, refuse := make(chan struct{}, 100), teststorage.Status(400, http.MethodPut)
	server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPut || !strings.HasSuffix(r.URL.Path, ".part") {
			return false
		}
		refusals <- struct{}{}
		return refuse(w, r)
	}})
	at := finder(t, server.URL, WebAccess{})
	for n := range 10 {
		require.Equal(t, "content", contentAt(t, put(t, at(fmt.Sprint("f", n)), "content")))
	}
	require.Len(t, refusals, manyFailures)
}
