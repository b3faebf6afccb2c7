package plainhttp

import (
	"io"
	"net"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// BenchmarkServe compares this package with net/http. There are 64 clients, which allocate nothing.
func BenchmarkServe(b *testing.B) {
	for _, plain := range []bool{false, true} {
		b.Run(map[bool]string{false: "net-http", true: "plain"}[plain], func(b *testing.B) {
			server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "hello") })}
			on, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(b, err)
			address, listener := on.Addr().String(), on
			if plain {
				listener = Listen(server, on)
			}
			served := make(chan error, 1)
			go func() { served <- server.Serve(listener) }()
			b.ReportAllocs()
			b.SetParallelism(32)
			b.RunParallel(func(pb *testing.PB) {
				conn, err := net.Dial("tcp", address)
				require.NoError(b, err)
				defer conn.Close()
				request, answer := []byte(get), make([]byte, 4096)
				for pb.Next() {
					if _, err = conn.Write(request); err == nil {
						_, err = conn.Read(answer)
					}
					if err != nil {
						b.Error(err)
					}
				}
			})
			require.NoError(b, server.Close())
			<-served
		})
	}
}
