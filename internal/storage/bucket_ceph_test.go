package storage

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAmbiguousNameIsNeverCopiedInParts(t *testing.T) {
	at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, _ http.Handler) bool {
		return r.Header.Get("X-Amz-Copy-Source") != "" && refuse(w, http.StatusNotFound, "NoSuchKey")
	})
	at("f").store.wholeCopy = 3
	for _, name := range []string{"run%201.dat", "dose 50%.dat", "a?b+c"} {
		require.NoError(t, put(t, at(name), "content").Rename(t.Context(), at("trash/"+name)))
		require.Equal(t, []string{"missing", "content"}, []string{contentAt(t, at(name)), contentAt(t, at("trash/"+name))})
	}
}

// The objects have the ETags of multipart uploads, so only their contents show which one the store has copied.
func TestCopyOfAnAmbiguousNameIsCompared(t *testing.T) {
	for _, copiesTwin := range []bool{true, false} {
		at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, store http.Handler) bool {
			if copiesTwin && r.Header.Get("X-Amz-Copy-Source") != "" {
				r.Header.Set("X-Amz-Copy-Source", "disk/run%201")
			}
			if r.Method != http.MethodHead {
				return false
			}
			found := httptest.NewRecorder()
			store.ServeHTTP(found, r)
			maps.Copy(w.Header(), found.Header())
			w.Header().Set("ETag", `"`+strings.Repeat("0", 32)+`-2"`)
			w.WriteHeader(found.Code)
			return true
		})
		put(t, at("run 1"), "CONTENT")
		err, want := put(t, at("run%201"), "content").Rename(t.Context(), at("g")), []string{"missing", "content"}
		if copiesTwin {
			require.ErrorContains(t, err, "its copy differs")
			want = []string{"content", "missing"}
		}
		require.Equal(t, want, []string{contentAt(t, at("run%201")), contentAt(t, at("g"))})
	}
}

func TestUploadsOverPlainHTTPAreNotSignedInChunks(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	uploads := make(chan http.Header, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			uploads <- r.Header
		}
		refuse(w, http.StatusForbidden, "AccessDenied")
	}))
	defer server.Close()
	require.Error(t, objectAt(t, S3{Endpoint: server.URL}, "/disk/empty").Write(t.Context(), contentOf("", true)))
	require.Len(t, uploads, 1)
	header := <-uploads
	require.Equal(t, "UNSIGNED-PAYLOAD", header.Get("X-Amz-Content-Sha256"))
	require.Contains(t, header.Get("Authorization"), "content-md5")
}
