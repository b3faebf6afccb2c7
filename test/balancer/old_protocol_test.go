package balancer

import (
	"bufio"
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// In HTTP/1.0, a list ends with its connection, and a balancer closes that normally even if the node has cut the list.
func TestHTTP10IsRefused(t *testing.T) {
	testbalancer.Need(t)
	files := testcert.Loopback(t)
	nodes := startStubs(t, func(http.ResponseWriter, *http.Request) {})

	for _, name := range testbalancer.Names {
		t.Run(name, func(t *testing.T) {
			url := testbalancer.Start(t, name, nodes, files, nil)
			for protocol, want := range map[string]int{"HTTP/1.0": http.StatusHTTPVersionNotSupported, "HTTP/1.1": http.StatusOK} {
				conn, err := tls.Dial("tcp", strings.TrimPrefix(url, "https://"), &tls.Config{RootCAs: files.Pool(t)})
				require.NoError(t, err)
				defer conn.Close()
				_, err = io.WriteString(conn, "GET /rses/ "+protocol+"\r\nHost: localhost\r\n\r\n")
				require.NoError(t, err)

				response, err := http.ReadResponse(bufio.NewReader(conn), nil)
				require.NoError(t, err)
				require.NoError(t, response.Body.Close())
				require.Equal(t, want, response.StatusCode, protocol)
			}
		})
	}
}
