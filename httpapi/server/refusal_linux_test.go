package server

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// If the server ends its side of a connection before it resets the connection, Linux reports EPIPE to a client that
// is still sending. Clients such as urllib3 then read the response. After ECONNRESET, they give up.
func TestRefusalReachesAClientThatStillSends(t *testing.T) {
	heads := map[int]string{
		http.StatusUnauthorized:                "POST /w HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000000\r\n\r\n",
		http.StatusRequestHeaderFieldsTooLarge: "POST /w HTTP/1.1\r\nHost: x\r\nX-Endless: ",
	}
	more := []byte(strings.Repeat("x", 64<<10))

	for _, netHTTP := range []bool{false, true} {
		for status, head := range heads {
			t.Run(fmt.Sprintf("%d with NetHTTP %t", status, netHTTP), func(t *testing.T) {
				ts := newRouteServer(t, nil, func(c *edge.Config) { c.NetHTTP = netHTTP })
				ts.route(edge.Post("/w", func(req *edge.Request) { req.DecodeObject() }))
				conn := apitest.RawRequest(t, ts.Start(), head)

				var err error
				for err == nil {
					_, err = conn.Write(more)
				}
				require.ErrorIs(t, err, syscall.EPIPE)

				answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
				require.NoError(t, err)
				defer answer.Body.Close()
				require.Equal(t, status, answer.StatusCode)
				_, err = io.ReadAll(answer.Body)
				require.NoError(t, err)
			})
		}
	}
}

// With TLS, net/http ends its side by an alert, which Close sends too. To tell the two apart, a handler takes
// the connection that net/http has, and keeps it open.
func TestServerCanEndItsSideOfTLS(t *testing.T) {
	files := testcert.Loopback(t)
	for _, netHTTP := range []bool{false, true} {
		t.Run(fmt.Sprintf("NetHTTP %t", netHTTP), func(t *testing.T) {
			ts := newRouteServer(t, nil, func(c *edge.Config) {
				c.NetHTTP, c.TLS = netHTTP, &edge.TLSFiles{Cert: files.Cert, Key: files.Key}
			})
			taken := make(chan net.Conn, 1)
			ts.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				conn, _, err := http.NewResponseController(w).Hijack()
				assert.NoError(t, err)
				taken <- conn
			})

			client, err := tls.Dial("tcp", strings.TrimPrefix(ts.Start(), "http://"), &tls.Config{RootCAs: files.Pool(t)})
			require.NoError(t, err)
			defer client.Close()
			require.NoError(t, client.SetDeadline(time.Now().Add(time.Minute)))
			_, err = io.WriteString(client, "POST /w HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
			require.NoError(t, err)

			server := <-taken
			defer server.Close()
			half, ok := server.(interface{ CloseWrite() error })
			require.True(t, ok, "%T hides CloseWrite", server)
			require.NoError(t, half.CloseWrite())
			_, err = client.Read(make([]byte, 1))
			require.ErrorIs(t, err, io.EOF)
		})
	}
}
