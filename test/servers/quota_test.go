//go:build linux

package servers

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

// Swift names its quota only in the message of its error.
func TestSwiftAtItsQuotaIsFull(t *testing.T) {
	withServers(t)
	swift, err := url.Parse(site.Swift(t).URL)
	require.NoError(t, err)
	user := http.Header{"X-Auth-User": {testservers.AccessKey}, "X-Auth-Key": {testservers.SecretKey}}
	login := send(t, "GET", "https://"+swift.Host+"/auth/v1.0", "", user)
	quota := http.Header{"X-Auth-Token": login.Header["X-Auth-Token"], "X-Container-Meta-Quota-Bytes": {"1"}}
	status, text := fetch(t, "POST", "https://"+swift.Host+"/v1/AUTH_test/data", "", quota)
	require.Equal(t, http.StatusNoContent, status, text)

	s3, err := minio.New(swift.Host, &minio.Options{
		Secure: true, Transport: site.HTTP.Transport, Region: "us-east-1",
		Creds: credentials.NewStaticV4(testservers.AccessKey, testservers.SecretKey, ""),
	})
	require.NoError(t, err)
	_, err = s3.PutObject(t.Context(), "data", "f", strings.NewReader("content"), 7, minio.PutObjectOptions{})
	require.True(t, storage.IsFull(err), err)
}
