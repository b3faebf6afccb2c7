package storage

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"syscall"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"
)

func TestKindsOfFailures(t *testing.T) {
	web := func(code int) error { return &statusError{"PUT", &url.URL{}, &url.URL{}, "", code, ""} }
	for _, c := range []struct {
		err           error
		refused, full bool
	}{
		{web(403), true, false},
		{web(507), false, true},
		{web(404), false, false},
		{minio.ErrorResponse{StatusCode: 403}, true, false},
		{minio.ErrorResponse{StatusCode: 507}, false, true},
		{&fs.PathError{Err: syscall.EACCES}, true, false},
		{&fs.PathError{Err: syscall.ENOSPC}, false, true},
		{os.ErrNotExist, false, false},
		{nil, false, false},
	} {
		err := c.err
		if err != nil {
			err = fmt.Errorf("from A: %w", err)
		}
		require.Equal(t, c.refused, IsRefused(err), "%v", err)
		require.Equal(t, c.full, IsFull(err), "%v", err)
	}
}
