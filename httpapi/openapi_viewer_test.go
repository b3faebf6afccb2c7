package httpapi

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testmemory"
)

// Anybody may ask for the large files of the description, so a request must not unpack, pack or copy them.
func TestDescriptionIsEncodedOnce(t *testing.T) {
	ts := newTestServer(t)
	for _, path := range []string{"/docs/swagger-ui-bundle.js", "/docs/swagger-ui.css", "/openapi.json"} {
		get := func(encoding string, body *bytes.Buffer) http.Header {
			r, w := httptest.NewRequest(http.MethodGet, path, nil), httptest.NewRecorder()
			r.Header.Set("Accept-Encoding", encoding)
			w.Body = body
			ts.Handler().ServeHTTP(w, r)
			require.Equal(t, http.StatusOK, w.Code, path)
			return w.Header()
		}
		var plain, packed bytes.Buffer
		require.Empty(t, get("", &plain).Get("Content-Encoding"))
		require.Equal(t, "gzip", get("gzip, zstd", &packed).Get("Content-Encoding"))
		for _, encoding := range []string{"", "gzip", "zstd"} {
			testmemory.AtMost(t, 20<<20, func() {
				for range 400 { // so many that the allocations of other goroutines do not matter
					get(encoding, nil)
				}
			})
		}
		unpacker, err := gzip.NewReader(&packed)
		require.NoError(t, err)
		unpacked, err := io.ReadAll(unpacker)
		require.NoError(t, err)
		require.Greater(t, len(unpacked), 100_000)
		require.True(t, bytes.Equal(plain.Bytes(), unpacked), path)
	}
}
