package storage

import (
	"crypto/rand"
	"io"
	"io/fs"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// The store is in memory. It refuses data without a checksum, as a bucket with Object Lock does.
func TestBackupsOfEverySizeReachEachStore(t *testing.T) {
	const part = 5 << 20 // the least that stores accept
	for _, host := range []string{"store.test", "storage.googleapis.com"} {
		b := storeAt(t, host, func(w http.ResponseWriter, r *http.Request, _ http.Handler) bool {
			lacksChecksum := r.Method == http.MethodPut && r.Header.Get("Content-MD5") == ""
			if lacksChecksum || r.ContentLength > part {
				return refuse(w, http.StatusBadRequest, "InvalidRequest")
			}
			return false
		})("").bucket
		b.part = part

		for _, size := range []int{1, 256 << 10, part, part + 1} {
			content := make([]byte, size)
			rand.Read(content)
			require.NoError(t, b.Put(t.Context(), "a.backup", text(string(content))), "%d bytes to %s", size, host)
			require.True(t, string(content) == read(t, b, "a.backup"), "%d bytes to %s", size, host)

			for _, failure := range []error{io.EOF, io.ErrUnexpectedEOF} {
				require.ErrorIs(t, b.Put(t.Context(), "cut.backup", func(w io.Writer) error {
					w.Write(content)
					return failure
				}), failure)
				_, err := b.Open(t.Context(), "cut.backup")
				require.ErrorIs(t, err, fs.ErrNotExist)
			}
		}
	}
}
