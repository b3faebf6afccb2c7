package storage

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// cannedServer answers requests in memory.
type cannedServer func(*http.Request) (*http.Response, error)

func (s cannedServer) RoundTrip(request *http.Request) (*http.Response, error) {
	if err := request.Context().Err(); err != nil {
		return nil, err
	}
	response, err := s(request)
	if err == nil {
		response.Request = request
	}
	return response, err
}

func (s cannedServer) web() *web { return newWeb(WebAccess{HTTP: &http.Client{Transport: s}}) }

var cannedFolder = &url.URL{Scheme: "http", Host: "storage.invalid", Path: "/d"}

// multistatus returns an answer to PROPFIND. Names that end in a slash are folders.
func multistatus(names ...string) string {
	text := `<?xml version="1.0"?><multistatus xmlns="DAV:">`
	for _, name := range names {
		prop := "<getlastmodified>Thu, 01 Jan 2026 10:00:00 GMT</getlastmodified>"
		if strings.HasSuffix(name, "/") {
			prop = "<resourcetype><collection/></resourcetype>"
		}
		text += "<response><href>" + name + "</href><propstat><prop>" + prop + "</prop></propstat></response>"
	}
	return text + "</multistatus>"
}

// listAnswer lists a server that gives one answer for every folder. It fails the test if that does not end.
func listAnswer(t *testing.T, answer string) (files []File, err error) {
	var asked atomic.Int64
	limit := int64(100 + len(answer))
	server := cannedServer(func(request *http.Request) (*http.Response, error) {
		if request.Method == http.MethodHead {
			return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
		}
		if asked.Add(1) > limit {
			return nil, errors.New("too many requests")
		}
		return &http.Response{StatusCode: http.StatusMultiStatus, Body: io.NopCloser(strings.NewReader(answer))}, nil
	})
	err = server.web().openTree(cannedFolder).List(t.Context(), func(file File) error {
		files = append(files, file)
		return nil
	})
	require.LessOrEqual(t, asked.Load(), limit, "the listing does not end")
	return files, err
}

// FuzzWebListing checks that every listing ends, and that an answer that is cut off is never a shorter one.
func FuzzWebListing(f *testing.F) {
	f.Add(multistatus("/d/", "/d/a", "http://storage.invalid/d/b%20c", "/d/50%#"), uint16(200))
	f.Add(multistatus("/d/sub/", "/d/sub/a"), uint16(140))
	f.Add(`<multistatus xmlns="DAV:"><response><href>/d/a</href><status>403</status></response></multistatus>`, uint16(26))
	f.Fuzz(func(t *testing.T, answer string, cut uint16) {
		whole, failed := listAnswer(t, answer)
		if some, err := listAnswer(t, answer[:int(cut)%(len(answer)+1)]); err == nil {
			require.NoError(t, failed)
			require.ElementsMatch(t, whole, some)
		}
	})
}

// FuzzMarkers checks that a direct copy succeeds only if the storage says so, that its progress stays
// within the file, and that no error repeats the query of a URL.
func FuzzMarkers(f *testing.F) {
	const marker = "Perf Marker\n\tStripe Bytes Transferred: 600\nEnd\n"
	for _, result := range []string{"", "success: Created\n", "failure: GET https://storage.invalid/a?token=secret\n"} {
		f.Add(marker + marker + result)
	}
	f.Fuzz(func(t *testing.T, answer string) {
		left := int64(1000)
		err := readMarkers(strings.NewReader(answer), &Content{Size: left, Progress: func(bytes int64) error {
			require.True(t, bytes > 0 && bytes <= left, "%d more bytes, with %d left", bytes, left)
			left -= bytes
			return nil
		}})
		if err == nil {
			require.Contains(t, strings.ToLower(answer), "success")
		} else {
			require.NotContains(t, err.Error(), "?")
		}
	})
}

// FuzzDigestHeader checks that a Digest header proves a file only if it has the file's checksum, and
// never if it also has another one.
func FuzzDigestHeader(f *testing.F) {
	for _, header := range []string{"", "adler32=0cc737eb", "md5=1B2M2Y8AsgTpgAmY7PhCfg==, ADLER32=CC737EB", "adler32=1"} {
		f.Add(header)
	}
	f.Fuzz(func(t *testing.T, header string) {
		proves := func(digest string) bool {
			server := cannedServer(func(*http.Request) (*http.Response, error) {
				return &http.Response{StatusCode: http.StatusOK, ContentLength: 7, Header: http.Header{"Digest": {digest}}, Body: http.NoBody}, nil
			})
			_, proven, err := (&webReplica{web: server.web(), url: cannedFolder}).compareHeaders(t.Context(), &Content{Size: 7, Adler32: "0cc737eb"})
			require.NoError(t, err)
			return proven
		}
		if proves(header) {
			require.Contains(t, strings.ToLower(header), "cc737eb")
		}
		require.False(t, proves(header+",adler32=1"))
	})
}
