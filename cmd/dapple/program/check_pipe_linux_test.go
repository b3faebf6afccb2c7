package program

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// pipeOf returns the name of a pipe with a small file's content, as a shell does for <(cat FILE).
func pipeOf(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	require.NoError(t, err)
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, reader.Close()) })

	_, err = writer.Write(content)
	require.NoError(t, err)
	require.NoError(t, writer.Close())
	return fmt.Sprint("/dev/fd/", reader.Fd())
}

// A pipe is empty at a second read, as a file can be during a renewal.
func TestStorageChecksLoadTheirCertificatesOnce(t *testing.T) {
	testrun.Slow(t)
	url, files := testcluster.Start(t, 1).URLs()[0], testcert.Loopback(t)
	t.Chdir(t.TempDir())
	c, err := client.New(client.Config{URLs: []string{url}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.AddScope(t.Context(), "root", "s"))

	for rse, command := range map[string]string{
		"BY_HAND":  "check --rse BY_HAND --declare-lost",
		"BY_MOVER": "mover --rses BY_MOVER --once --no-copy --check-every 1h",
	} {
		t.Run(rse, func(t *testing.T) {
			server := teststorage.Start(t, teststorage.Kind{Deleted: http.StatusNoContent})
			server.Put("/disk/s/file", "content")
			addWebRSE(t, c, rse, server.URL+"/disk")
			file := client.NewFile{Scope: "s", Name: rse, Bytes: 7, Adler32: "0bcb02fc", PFN: server.URL + "/disk/s/file"}
			require.NoError(t, c.AddReplicas(t.Context(), rse, []client.NewFile{file}))

			var out bytes.Buffer
			code := run(t.Context(), slices.Concat(strings.Fields(command), []string{
				"--url", url, "--user", testcluster.User, "--password", testcluster.Password,
				"--storage-ca", pipeOf(t, files.CA), "--storage-cert", pipeOf(t, files.Cert), "--storage-key", pipeOf(t, files.Key),
			}), &out, &out)

			require.Zero(t, code, out.String())
			require.Contains(t, out.String(), "0 declared bad")
		})
	}
}
