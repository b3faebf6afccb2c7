package plainhttp

import (
	"io"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func liveHeap() int {
	runtime.GC()
	runtime.GC() // a pool keeps its items for one more collection
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// The limit includes the test's end of each connection. net/http's own buffers take 8 KiB of it.
func TestIdleConnectionsKeepLittleOfTheirLastRequest(t *testing.T) {
	const connections, limit = 200, 18 << 10
	var fields strings.Builder
	for i := range 250 {
		fields.WriteString(strconv.Itoa(i) + ":\r\n")
	}
	body := strings.Repeat("x", 10_000)

	for name, request := range map[string]string{
		"a long header":             "GET / HTTP/1.1\r\nHost: x\r\nPadding: " + body + body + "\r\n\r\n",
		"many fields":               "GET / HTTP/1.1\r\nHost: x\r\n" + fields.String() + "\r\n",
		"a large body":              "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 20000\r\n\r\n" + body + body,
		"a line break after a body": "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 10000\r\n\r\n" + body + "\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			s := serve(t, func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
			before := liveHeap()
			for range connections {
				_, responses := s.send(request)
				require.Empty(t, read(t, responses))
			}
			require.Less(t, (liveHeap()-before)/connections, limit)
		})
	}
}
