package storage

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// redirecting starts a server that redirects each request to the address that a function makes of its path.
func redirecting(t *testing.T, to func(path string) string) *teststorage.Server {
	t.Helper()
	return teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		w.Header().Set("Location", to(r.URL.Path))
		w.WriteHeader(http.StatusTemporaryRedirect)
		return true
	}})
}

func TestRedirectsWithoutEscapes(t *testing.T) {
	testrun.Slow(t)
	disk := teststorage.Start(t, teststorage.XRootD())
	at := finder(t, redirecting(t, func(path string) string { return disk.URL + path + "?authz=x" }).URL, WebAccess{})
	disk.Put("/a", "neighbour")
	disk.Put("/aA", "neighbour")
	for _, name := range []string{"a#1", "a?1", "a%41", "a%zz", "a b"} {
		file := put(t, at(name), "content")
		got, _ := disk.Get("/" + name)
		require.Equal(t, "content", got, name)
		require.NoError(t, file.Delete(t.Context()))
		require.Equal(t, []string{"neighbour", "neighbour"}, []string{contentAt(t, at("a")), contentAt(t, at("aA"))})
		require.Len(t, disk.Files(), 2)
	}
}

// XRootD puts another slash before the path when it redirects a COPY.
func TestRedirectWithAnotherSlash(t *testing.T) {
	asked := &url.URL{Host: "door", Path: "/d//a#1"}
	for _, location := range []string{"https://disk//d//a#1?x=/", "https://disk/d/a%231?x=/"} {
		corrected, _ := redirectTarget(asked, location, true)
		require.Equal(t, "https://disk/d//a%231?x=/", corrected)
		corrected, _ = redirectTarget(asked, location, false)
		require.Equal(t, location, corrected)
	}
}

func TestDeleteAfterStatAsksOnce(t *testing.T) {
	server := teststorage.Start(t, teststorage.DCache())
	server.Put("/d/f", "content")
	file := replicaAt(t, server, WebAccess{})
	_, err := file.Stat(t.Context())
	require.NoError(t, err)
	require.NoError(t, file.Delete(t.Context()))
	require.Len(t, server.Requests("PROPFIND"), 1)
	server.Put("/d/f/other", "content")
	require.ErrorContains(t, file.Delete(t.Context()), "is a folder")
}

func TestChangesFollowNoRedirectToAnotherName(t *testing.T) {
	disk := teststorage.Start(t, teststorage.XRootD())
	for _, other := range []string{"/other", "/f/"} {
		door := redirecting(t, func(string) string { return disk.URL + other })
		u, err := url.Parse(door.URL + "/f")
		require.NoError(t, err)
		for _, method := range []string{http.MethodPut, http.MethodDelete, http.MethodPost, "MOVE", "COPY"} {
			require.ErrorContains(t, drainResponse(newWeb(WebAccess{}).sendWithoutBody(t.Context(), method, u, nil)), "another name", method)
			require.Empty(t, disk.Requests(method))
		}
	}
	disk.Put("/other", "content")
	_, err := finder(t, redirecting(t, func(string) string { return disk.URL + "/other" }).URL, WebAccess{})("f").Stat(t.Context())
	require.ErrorContains(t, err, "another file")
}

// A server that does not say what it is may still end names at a question mark.
func TestNamesThatEndAtAQuestionMark(t *testing.T) {
	server := teststorage.Start(t, teststorage.Kind{Answer: func(_ http.ResponseWriter, r *http.Request) bool {
		r.URL.Path, _, _ = strings.Cut(r.URL.Path, "?")
		return false
	}})
	server.Put("/a", "content")
	ctx, at := t.Context(), finder(t, server.URL, WebAccess{})
	_, err := at("a?x").Stat(ctx)
	_, unread := at("a?x").Open(ctx, true)
	for _, err := range []error{err, unread, at("a?x").Delete(ctx), at("a?x").Rename(ctx, at("b")), at("a?x").Write(ctx, contentOf("other", true))} {
		require.ErrorContains(t, err, "question mark")
	}
	require.Equal(t, "content", contentAt(t, at("a")))
}

func TestEmptyUploadsExpectNothing(t *testing.T) {
	server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		return r.Header.Get("Expect") != "" && teststorage.Status(417)(w, r)
	}})
	require.NoError(t, upload(t, server, "", true))
}

// A full XRootD keeps a short file, which is no fault of the source.
func TestShortUploadsBlameTheDestination(t *testing.T) {
	var server *teststorage.Server
	server = teststorage.Start(t, teststorage.Kind{Answer: func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut {
			_, _ = io.Copy(io.Discard, r.Body)
			server.Put(r.URL.Path, "con")
		}
		return r.Method == http.MethodPut
	}})
	err := upload(t, server, "content", true)
	require.ErrorContains(t, err, "at the destination, whose disk may be full")
	require.True(t, IsFull(err))
	require.Empty(t, server.Files())
}

// A source that takes a push for a copy on its own disk does not keep that copy.
func TestPushThatStaysAtTheSource(t *testing.T) {
	var from *teststorage.Server
	from = teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		if to, err := url.Parse(r.Header.Get("Destination")); err == nil && r.Method == "COPY" {
			from.Put(to.Path, shortSum)
		}
		return teststorage.Status(201, "COPY")(w, r)
	}})
	from.Put("/d/f", shortSum)
	require.ErrorIs(t, direct(t, "push", from, teststorage.Start(t, teststorage.Apache()), WebAccess{}), errNoResult)
	require.Equal(t, []string{"/d/f"}, from.Files())
}

// A password goes to its server only: not to another port after a redirect, and not to the other side of a direct copy.
func TestWhoSeesAPassword(t *testing.T) {
	var leaked atomic.Bool
	other := teststorage.Start(t, pulls(func(k *teststorage.Kind) {
		k.Answer = func(_ http.ResponseWriter, r *http.Request) bool {
			if r.Header.Get("Authorization")+r.Header.Get(transferAuthorization) != "" {
				leaked.Store(true)
			}
			return false
		}
	}))
	other.Put("/away", "elsewhere")
	nas := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		if user, password, _ := r.BasicAuth(); user != "lab" || password != "p:w" {
			w.Header().Set("WWW-Authenticate", `Basic realm="nas"`)
			w.WriteHeader(http.StatusUnauthorized)
			return true
		}
		if r.URL.Path == "/away" {
			http.Redirect(w, r, other.URL+"/away", http.StatusTemporaryRedirect)
		}
		return r.URL.Path == "/away"
	}})
	name := strings.TrimPrefix(nas.URL, "http://")
	access := func(logins map[string]string) WebAccess {
		return WebAccess{TokenHosts: []string{"127.0.0.1"}, Password: func(server string) (string, error) { return logins[server], nil }}
	}
	right := access(map[string]string{name: "lab:p:w"})
	at := finder(t, nas.URL, right)
	put(t, at("d/f"), shortSum)
	require.Equal(t, "elsewhere", contentAt(t, at("away")))
	require.Error(t, direct(t, "pull", nas, other, right))
	require.NotEmpty(t, other.Requests("COPY"))
	require.False(t, leaked.Load())

	for hint, logins := range map[string]map[string]string{"write USER:PASSWORD into the file " + name: {"127.0.0.1": "lab:p:w"}, "does not accept": {name: "lab:wrong"}} {
		_, err := finder(t, nas.URL, access(logins))("d/f").Stat(t.Context())
		require.ErrorContains(t, err, hint)
	}
	remote := newWeb(access(map[string]string{"nas.example.org": "lab:p:w"}))
	login, withheld := remote.findPassword(&url.URL{Scheme: "http", Host: "nas.example.org:80"})
	require.Empty(t, login)
	require.Contains(t, withheld, "over http")
	login, _ = remote.findPassword(&url.URL{Scheme: "https", Host: "NAS.example.org:443"})
	require.Equal(t, "lab:p:w", login)
}
