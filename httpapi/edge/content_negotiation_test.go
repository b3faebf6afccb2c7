package edge

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestBestOffer(t *testing.T) {
	offers := []string{TypeLines, TypeMetalink}
	for accept, want := range map[string]string{
		"":                                   TypeLines,
		" , ":                                TypeLines,
		"*/*":                                TypeLines,
		"application/*":                      TypeLines,
		"application/metalink4+xml":          TypeMetalink,
		"Application/Metalink4+XML":          TypeMetalink,
		"text/html":                          "",
		"text/html, */*;q=0.1":               TypeLines,
		"application/x-json-stream;q=0, */*": TypeMetalink,
		"application/x-json-stream;q=0.2, application/metalink4+xml;q=0.3": TypeMetalink,
		"*/*;q=0.9, application/metalink4+xml":                             TypeMetalink,
		"application/*;q=0.5, application/x-json-stream;q=0.4":             TypeMetalink,
		"application/metalink4+xml; charset=utf-8 ; q=1":                   TypeMetalink,
		"*/*;q=0":                    "",
		"*/*;q=2":                    "",
		"*/*;q=NaN":                  "",
		"*/*;q=":                     "",
		"nonsense":                   "",
		"nonsense, */*":              TypeLines,
		"application/json":           "",
		"application/metalink4+xml,": TypeMetalink,
	} {
		require.Equal(t, want, bestOffer(accept, offers), "Accept: %s", accept)
	}
}

func TestNegotiate(t *testing.T) {
	ts := newRouteServer(t, nil)
	ts.route(Get("/x", func(req *Request) {
		if chosen, ok := req.Negotiate(TypeLines, TypeMetalink); ok {
			req.Write(200, chosen, nil)
		}
	}).Public())

	got := ts.Do("GET", "/x", "", func(r *http.Request) {
		r.Header.Add("Accept", "text/html")
		r.Header.Add("Accept", TypeMetalink)
	}).Want(t, 200, "")
	require.Equal(t, TypeMetalink, got.Header().Get("Content-Type"))
	require.Equal(t, "Accept", got.Header().Get("Vary"))

	got = ts.Do("GET", "/x", "", apitest.Header("Accept", "text/html")).Want(t, 406, "UnsupportedRequestedContentType")
	require.Equal(t, "Accept", got.Header().Get("Vary"))
}
