package storage

import (
	"context"
	"fmt"
	"hash/adler32"
	"io"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// replicaAt returns the file /d/f of a server.
func replicaAt(t *testing.T, server *teststorage.Server, access WebAccess) *webReplica {
	t.Helper()
	u, err := url.Parse(server.URL + "/d/f")
	require.NoError(t, err)
	return &webReplica{web: newWeb(access), url: u}
}

func contentOf(text string, mine bool) Content {
	return Content{
		Size: int64(len(text)), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(text))),
		Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil },
		Compare: func(r io.Reader) error {
			got, err := io.ReadAll(r)
			if err == nil && string(got) != text {
				err = ErrDamaged
			}
			return err
		},
		Mine:     func(context.Context) bool { return mine },
		Progress: func(int64) error { return nil },
	}
}

// Its Adler-32 begins with a zero, which old versions of StoRM leave out.
const shortSum = "\x00\x01\x02\x03\x04\x05\x06\x07\x08\x09\x0a\x0b\x0c\x0d\x0e\x0f\x10\x11\x12"

// Some storages delete a folder with all that is in it, whatever the request says.
func TestFoldersAreNotDeleted(t *testing.T) {
	server := teststorage.Start(t, teststorage.DCache())
	server.Put("/d/f/other", "content")
	require.ErrorContains(t, replicaAt(t, server, WebAccess{}).Delete(t.Context()), "/d/f is a folder")
	broken := contentOf("content", true)
	broken.Open = func() (io.ReadCloser, error) { return nil, io.ErrUnexpectedEOF }
	require.Error(t, replicaAt(t, server, WebAccess{}).Write(t.Context(), broken))
	require.Equal(t, []string{"/d/f/other"}, server.Files())
}
