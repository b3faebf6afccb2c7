package storage

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"
)

// inMemory is a transport that hands requests to a handler, whatever their host.
type inMemory http.HandlerFunc

func (h inMemory) RoundTrip(r *http.Request) (*http.Response, error) {
	served := r.Clone(r.Context())
	served.Header.Set("Content-Length", fmt.Sprint(r.ContentLength))
	if served.Body == nil {
		served.Body = http.NoBody
	}
	recorder := httptest.NewRecorder()
	h(recorder, served)
	return recorder.Result(), nil
}

// storeAt returns the objects of a store in memory. answer sees each request first, and returns whether it has answered.
func storeAt(t *testing.T, host string, answer func(http.ResponseWriter, *http.Request, http.Handler) bool) func(key string) *bucketReplica {
	t.Helper()
	objects := s3mem.New()
	require.NoError(t, objects.CreateBucket("disk"))
	server := gofakes3.New(objects).Server()
	client, err := minio.New(host, &minio.Options{
		Secure: true, Region: "eu", BucketLookup: minio.BucketLookupPath, Transport: inMemory(func(w http.ResponseWriter, r *http.Request) {
			if !answer(w, r, server) {
				server.ServeHTTP(w, r)
			}
		}),
	})
	require.NoError(t, err)
	store := &objectStore{client: client, wholeCopy: wholeCopy}
	return func(key string) *bucketReplica {
		return &bucketReplica{&bucket{client: client, name: "disk"}, key, store}
	}
}

func refuse(w http.ResponseWriter, status int, code string) bool {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
	return true
}

// The client's own upload would send a file to Google's store in one piece, from memory.
func TestUploadsToGoogleHaveParts(t *testing.T) {
	var sizes []int64
	at := storeAt(t, "storage.googleapis.com", func(_ http.ResponseWriter, r *http.Request, _ http.Handler) bool {
		if r.Method == http.MethodPut {
			sizes = append(sizes, r.ContentLength)
		}
		return false
	})
	put(t, at("f"), strings.Repeat("x", uploadPart+1))
	require.Equal(t, []int64{uploadPart, 1}, sizes)
	require.GreaterOrEqual(t, maxParts*partSize(5<<40, uploadPart), int64(5<<40))
}

func TestDeletionsThatAStoreAnswersWith404(t *testing.T) {
	for code, deleted := range map[string]bool{"NoSuchKey": true, "NoSuchBucket": false} {
		at := storeAt(t, "store.test", func(w http.ResponseWriter, _ *http.Request, _ http.Handler) bool { return refuse(w, 404, code) })
		require.Equal(t, deleted, at("f").Delete(t.Context()) == nil, code)
	}
}

// An object that appears between the look and the upload is not overwritten.
func TestObjectThatAppearsLate(t *testing.T) {
	for _, size := range []int{7, uploadPart + 1} {
		hidden := false
		at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, _ http.Handler) bool {
			return hidden && r.Method == http.MethodHead && refuse(w, 404, "NoSuchKey")
		})
		file, content := put(t, at("f"), "old"), contentOf(strings.Repeat("x", size), true)
		content.Displace = func(context.Context) error { return io.ErrClosedPipe }
		hidden = true
		require.ErrorIs(t, file.Write(t.Context(), content), io.ErrClosedPipe)
		hidden = false
		require.Equal(t, "old", contentAt(t, file))
	}
}

// S3 copies at most 5 GB in one request. The limit here is smaller.
func TestRenameOfALargeObject(t *testing.T) {
	const limit = 5 << 20
	content := strings.Repeat("content", 1<<20)
	var ranges []string
	at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, store http.Handler) bool {
		if r.Header.Get("X-Amz-Copy-Source") == "" {
			return false
		}
		var first, last int
		_, err := fmt.Sscanf(r.Header.Get("X-Amz-Copy-Source-Range"), "bytes=%d-%d", &first, &last)
		require.NoError(t, err)
		ranges = append(ranges, fmt.Sprint(first, "-", last))
		part, stored := httptest.NewRequest(http.MethodPut, r.URL.String(), strings.NewReader(content[first:last+1])), httptest.NewRecorder()
		part.Header.Set("Content-Length", fmt.Sprint(part.ContentLength))
		store.ServeHTTP(stored, part)
		fmt.Fprintf(w, "<CopyPartResult><ETag>%s</ETag></CopyPartResult>", stored.Header().Get("ETag"))
		return true
	})
	at("f").store.wholeCopy = limit
	require.NoError(t, put(t, at("f"), content).Rename(t.Context(), at("g")))
	require.Equal(t, []string{"0-5242879", "5242880-7340031"}, ranges)
	require.True(t, content == contentAt(t, at("g")))
	require.Equal(t, "missing", contentAt(t, at("f")))
}

func TestRenamesAtOddStores(t *testing.T) {
	for name, c := range map[string]struct {
		copy    func(http.ResponseWriter, *http.Request) bool
		renames bool
	}{
		"cannot copy":  {func(w http.ResponseWriter, _ *http.Request) bool { return refuse(w, 501, "NotImplemented") }, true},
		"error in 200": {func(w http.ResponseWriter, _ *http.Request) bool { return refuse(w, 200, "InternalError") }, false},
		"copies wrongly": {func(_ http.ResponseWriter, r *http.Request) bool {
			r.Header.Set("X-Amz-Copy-Source", "disk/other")
			return false
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, _ http.Handler) bool {
				return r.Header.Get("X-Amz-Copy-Source") != "" && c.copy(w, r)
			})
			put(t, at("other"), "CONTENT")
			err := put(t, at("f"), "content").Rename(t.Context(), at("g"))
			require.Equal(t, c.renames, err == nil, "%v", err)
			want := map[bool][]string{true: {"missing", "content"}, false: {"content", "missing"}}
			require.Equal(t, want[c.renames], []string{contentAt(t, at("f")), contentAt(t, at("g"))})
		})
	}
}

// Amazon's store answers 403 for a missing object if the login may not list the bucket.
func TestLoginThatMayNotListWritesAndRenames(t *testing.T) {
	at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, store http.Handler) bool {
		if r.Method != http.MethodHead {
			return false
		}
		found := httptest.NewRecorder()
		store.ServeHTTP(found, r)
		return found.Code == http.StatusNotFound && refuse(w, http.StatusForbidden, "AccessDenied")
	})
	content := contentOf("content", true)
	content.Displace = func(context.Context) error { return ErrExists }
	require.NoError(t, at("f").Write(t.Context(), content))
	require.ErrorIs(t, at("f").Write(t.Context(), content), ErrExists)
	require.NoError(t, at("f").Rename(t.Context(), at("g")))
	require.Equal(t, "content", contentAt(t, at("g")))
}

func TestRenameKeepsTheStorageClass(t *testing.T) {
	var classes []string
	at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, _ http.Handler) bool {
		if r.Method == http.MethodHead {
			w.Header().Set(storageClassHeader, "STANDARD_IA")
		}
		if r.Header.Get("X-Amz-Copy-Source") != "" {
			classes = append(classes, r.Header.Get(storageClassHeader))
		}
		return false
	})
	require.NoError(t, put(t, at("f"), "content").Rename(t.Context(), at("g")))
	require.Equal(t, []string{"STANDARD_IA"}, classes)
}

func TestArchivedObjectIsImmovable(t *testing.T) {
	at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, _ http.Handler) bool {
		return r.Header.Get("X-Amz-Copy-Source") != "" && refuse(w, http.StatusForbidden, "InvalidObjectState")
	})
	err := put(t, at("f"), "content").Rename(t.Context(), at("g"))
	require.True(t, IsImmovable(err), "%v", err)
	require.Equal(t, "content", contentAt(t, at("f")))
}

// Each object gets an ETag of 32 hexadecimal digits that depends on its name.
func TestRenameAtAStoreWhoseETagsAreNoMD5(t *testing.T) {
	at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, store http.Handler) bool {
		if r.Method != http.MethodHead {
			return false
		}
		found := httptest.NewRecorder()
		store.ServeHTTP(found, r)
		maps.Copy(w.Header(), found.Header())
		w.Header().Set("ETag", fmt.Sprintf(`"%032x"`, r.URL.Path))
		w.WriteHeader(found.Code)
		return true
	})
	info, err := put(t, at("f"), "content").Stat(t.Context())
	require.NoError(t, err)
	require.Equal(t, fmt.Sprintf("%032x", "/disk/f"), info.MD5)
	require.NoError(t, at("f").Rename(t.Context(), at("g")))
	require.Equal(t, []string{"missing", "content"}, []string{contentAt(t, at("f")), contentAt(t, at("g"))})
}

// Ceph, MinIO and Swift each report their quota in another way.
func TestObjectInABucketAtItsQuotaIsImmovable(t *testing.T) {
	for code, status := range map[string]int{"QuotaExceeded": 403, "XMinioAdminBucketQuotaExceeded": 400, "EntityTooLarge": 400} {
		at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, _ http.Handler) bool {
			return r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/g") && refuse(w, status, code)
		})
		err := put(t, at("f"), "content").Rename(t.Context(), at("g"))
		require.True(t, IsImmovable(err) && !IsRefused(err), "%s: %v", code, err)
		require.Equal(t, code != "EntityTooLarge", IsFull(err), code)
		require.Equal(t, "content", contentAt(t, at("f")))
	}
}

func TestSwiftNamesItsQuotaInTheMessage(t *testing.T) {
	require.True(t, IsFull(minio.ErrorResponse{Code: "EntityTooLarge", Message: "Upload exceeds quota."}))
}

func TestRenameUploadsAnObjectThatIsTooLargeToCopy(t *testing.T) {
	at := storeAt(t, "store.test", func(w http.ResponseWriter, r *http.Request, _ http.Handler) bool {
		return r.Header.Get("X-Amz-Copy-Source") != "" && refuse(w, http.StatusBadRequest, "EntityTooLarge")
	})
	require.NoError(t, put(t, at("f"), "content").Rename(t.Context(), at("g")))
	require.Equal(t, []string{"missing", "content"}, []string{contentAt(t, at("f")), contentAt(t, at("g"))})
}
