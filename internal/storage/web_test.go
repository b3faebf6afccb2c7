package storage

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

func at(t *testing.T, server, name string) *url.URL {
	t.Helper()
	u, err := url.Parse(server)
	require.NoError(t, err)
	u.Path = name
	return u
}

// Every storage says clearly which files it has.
func TestExists(t *testing.T) {
	for name, kind := range map[string]teststorage.Kind{
		"XRootD": teststorage.XRootD(), "XRootD without checksums": teststorage.XRootDWithoutChecksums(), "dCache": teststorage.DCache("/d"),
		"StoRM": teststorage.StoRM(), "EOS": teststorage.EOS(), "Apache": teststorage.Apache(),
		"HEAD refused": {Answer: teststorage.Status(http.StatusMethodNotAllowed, http.MethodHead)},
	} {
		t.Run(name, func(t *testing.T) {
			server, c := teststorage.Start(t, kind), newWeb(WebAccess{})
			server.Put("/d/a#1 %20?b", "content")
			for file, want := range map[string]bool{"/d/a#1 %20?b": true, "/d": true, "/d/": true, "/d/a": false, "/d/a#1": false} {
				got, err := c.exists(t.Context(), at(t, server.URL, file))
				require.NoError(t, err)
				require.Equal(t, want, got, file)
			}
		})
	}
}

// An unclear answer is an error. It never means that the file is missing.
func TestExistsOnlyByAClearAnswer(t *testing.T) {
	other := teststorage.Start(t, teststorage.XRootD())
	for name, answer := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"401": teststorage.Status(401), "403": teststorage.Status(403), "405": teststorage.Status(405), "429": teststorage.Status(429),
		"500": teststorage.Status(500), "503": teststorage.Status(503), "login": teststorage.Login(http.MethodHead), "loop": teststorage.Loop(),
		"silence":                           teststorage.Silence(),
		"403, then 404 to PROPFIND, as EOS": teststorage.Status(403, http.MethodHead), "200 to PROPFIND": func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodHead {
				w.WriteHeader(http.StatusForbidden)
			}
			return true
		},
		"another server lacks it": func(w http.ResponseWriter, r *http.Request) bool {
			http.Redirect(w, r, other.URL+r.URL.Path, http.StatusTemporaryRedirect)
			return true
		},
	} {
		t.Run(name, func(t *testing.T) {
			server := teststorage.Start(t, teststorage.Kind{Answer: answer})
			_, err := newWeb(WebAccess{}).exists(t.Context(), at(t, server.URL, "/d/f"))
			require.Error(t, err)
			t.Log(err)
		})
	}
	other.Put("/d/f", "")
	door := teststorage.Start(t, teststorage.Redirector(other))
	there, err := newWeb(WebAccess{}).exists(t.Context(), at(t, door.URL, "/d/f"))
	require.NoError(t, err)
	require.True(t, there)
}

// Names come out of a listing as they are, whether the server escapes them or not.
func TestListedNames(t *testing.T) {
	for name, kind := range map[string]teststorage.Kind{"XRootD": teststorage.XRootD(), "dCache": teststorage.DCache()} {
		for _, files := range [][]string{{"/d/a#1", "/d/b%20c"}, {"/d/b%20c"}, {"/d/b c", "/d/é%zz"}, {"/d/a?b%41"}} {
			server := teststorage.Start(t, kind)
			for _, file := range files {
				server.Put(file, "")
			}
			l := webListing{server: newWeb(WebAccess{}), url: at(t, server.URL, "")}
			entries, err := l.listEntries(t.Context(), "/d/")
			require.NoError(t, err)
			var got []string
			for _, e := range entries {
				if !e.isFolder() {
					got = append(got, e.Href)
				}
			}
			require.ElementsMatch(t, files, got, name)
		}
	}
}

// One server of a cluster lists its own files only.
func TestListingOfAnotherServer(t *testing.T) {
	data := teststorage.Start(t, teststorage.XRootD())
	data.Put("/d/f", "")
	door := teststorage.Start(t, teststorage.Redirector(data))
	l := webListing{server: newWeb(WebAccess{}), url: at(t, door.URL, "")}
	_, err := l.listEntries(t.Context(), "/d/")
	require.ErrorContains(t, err, "may list only its own files")
}

// forAll is a token for hosts that have none of their own.
func forAll(token string) func(string) (string, error) {
	return func(host string) (string, error) { return map[string]string{"": token}[host], nil }
}

// Each storage gets its own token, also after a redirect, and the others get the common one.
func TestTokensOfHosts(t *testing.T) {
	tokens := func(host string) (string, error) {
		if host == "unread.example.org" {
			return "", errors.New("cannot be read")
		}
		return map[string]string{"": "common", "127.0.0.1": "own"}[host], nil
	}
	own, common := teststorage.Start(t, teststorage.Kind{Token: "own"}), teststorage.Start(t, teststorage.Kind{Token: "common"})
	door := teststorage.Start(t, teststorage.Kind{Token: "common", Redirect: own})
	own.Put("/d/f", "")
	common.Put("/d/f", "")
	for name, address := range map[string]string{
		"own": own.URL, "common": strings.Replace(common.URL, "127.0.0.1", "localhost", 1), "redirected": strings.Replace(door.URL, "127.0.0.1", "localhost", 1),
	} {
		there, err := newWeb(WebAccess{Token: tokens}).exists(t.Context(), at(t, address, "/d/f"))
		require.NoError(t, err, name)
		require.True(t, there)
	}
	unread := at(t, "https://unread.example.org", "/d/f")
	token, withheld := newWeb(WebAccess{Token: tokens}).findToken(unread, unread)
	require.Empty(t, token, "not the common one")
	require.Contains(t, withheld, "cannot be read")
}

// The token goes where it may, and an answer without it says why.
func TestWhoSeesTheToken(t *testing.T) {
	disk := teststorage.Start(t, teststorage.Kind{Token: "secret"})
	disk.Put("/d/f", "")
	door := teststorage.Start(t, teststorage.Kind{Token: "secret", Answer: func(w http.ResponseWriter, r *http.Request) bool {
		if r.Host == "door.example.org" {
			http.Redirect(w, r, "http://disk1.example.net"+r.URL.Path, http.StatusTemporaryRedirect)
		}
		return r.Host == "door.example.org"
	}})
	servers := map[string]string{"door.example.org:80": door.URL, "disk1.example.net:80": disk.URL}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) { // no name leads out of this host
		return (&net.Dialer{}).DialContext(ctx, network, strings.TrimPrefix(servers[address], "http://"))
	}
	transport := &http.Transport{DialContext: dial}
	t.Cleanup(transport.CloseIdleConnections)
	for _, c := range []struct {
		access WebAccess
		want   string
	}{
		{WebAccess{PlainToken: true}, "the token is not sent to disk1.example.net, to which door.example.org redirects: allow it with --storage-token-hosts"},
		{WebAccess{TokenHosts: []string{"example.net"}}, "over http, where others can read it"},
		{WebAccess{TokenHosts: []string{"ample.net"}, PlainToken: true}, "--storage-token-hosts"},
		{WebAccess{TokenHosts: []string{".example.net"}, PlainToken: true}, ""},
		{WebAccess{TokenHosts: []string{"disk1.example.net"}, PlainToken: true}, ""},
	} {
		c.access.Token, c.access.HTTP = forAll("secret"), &http.Client{Transport: transport}
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://door.example.org/d/f", strings.NewReader("x"))
		require.NoError(t, err)
		response, err := newWeb(c.access).sendRequest(request)
		if c.want != "" {
			require.ErrorContains(t, err, c.want)
			continue
		}
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	}
	there, err := newWeb(WebAccess{Token: forAll("secret")}).exists(t.Context(), at(t, disk.URL, "/d/f"))
	require.NoError(t, err, "this host may see it")
	require.True(t, there)
}

// A DELETE that a redirect would turn into a GET has not deleted anything.
func TestRedirectedDeleteFails(t *testing.T) {
	server := teststorage.Start(t, teststorage.Kind{Answer: teststorage.Login(http.MethodDelete)})
	request, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, server.URL+"/d/f", nil)
	require.NoError(t, err)
	_, err = newWeb(WebAccess{}).sendRequest(request)
	require.ErrorContains(t, err, "redirected to")
}

// A file that is stored compressed stays compressed.
func TestPackedFiles(t *testing.T) {
	server := teststorage.Start(t, teststorage.Apache())
	server.Put("/t.gz", "\x1f\x8b not really")
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"/t.gz", nil)
	require.NoError(t, err)
	response, err := newWeb(WebAccess{}).sendRequest(request)
	require.NoError(t, err)
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, "\x1f\x8b not really", string(content))
}

// Only an answer with the status 200 is the file, and only if the server also says which files are missing.
func TestAnswersThatAreNotTheFile(t *testing.T) {
	for name, c := range map[string]struct {
		answer       func(http.ResponseWriter, *http.Request) bool
		whole, pages bool
	}{
		"a file": {nil, true, true}, "202": {teststorage.Status(202), false, false}, "204": {teststorage.Status(204), false, false},
		"a page": {teststorage.Page(), true, false},
	} {
		t.Run(name, func(t *testing.T) {
			server, client := teststorage.Start(t, teststorage.Kind{Answer: c.answer}), newWeb(WebAccess{})
			server.Put("/d/f", "content")
			u := at(t, server.URL, "/d/f")
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, u.String(), nil)
			require.NoError(t, err)
			response, err := client.sendRequest(request)
			require.NoError(t, err)
			defer response.Body.Close()
			require.Equal(t, c.whole, checkWhole(response, u) == nil)
			require.Equal(t, c.pages, (&webReplica{web: client, url: u}).checkPages(t.Context()) == nil)
		})
	}
}

// Redirects have tokens in their query, which no message repeats.
func TestMessagesHaveNoQueries(t *testing.T) {
	other := teststorage.Start(t, teststorage.Kind{Answer: teststorage.Status(500)})
	silent := teststorage.Start(t, teststorage.Kind{Answer: teststorage.Silence()})
	for name, to := range map[string]string{
		"another server": other.URL + "/d/f", "silence": silent.URL + "/d/f", "no URL": "http://[broken/", "a loop": "",
	} {
		t.Run(name, func(t *testing.T) {
			server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, _ *http.Request) bool {
				w.Header().Set("Location", to+"?authz=secret#secret")
				w.WriteHeader(http.StatusTemporaryRedirect)
				return true
			}})
			u := at(t, server.URL, "/d/f")
			u.RawQuery = "authz=secret"
			_, err := newWeb(WebAccess{}).exists(t.Context(), u)
			require.Error(t, err)
			require.NotContains(t, err.Error(), "secret")
			t.Log(err)
		})
	}
}
