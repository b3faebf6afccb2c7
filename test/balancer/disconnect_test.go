package balancer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// A node stops a query when its connection closes. So a balancer must pass on that the client has left.
func TestClientThatLeaves(t *testing.T) {
	testbalancer.Need(t)
	files := testcert.Loopback(t)
	authority, err := os.ReadFile(files.CA)
	require.NoError(t, err)
	trusted := x509.NewCertPool()
	require.True(t, trusted.AppendCertsFromPEM(authority))
	for _, name := range testbalancer.Names {
		t.Run(name, func(t *testing.T) {
			asking, leave := context.WithCancel(t.Context())
			defer leave()
			noticed := make(chan bool, 1)
			nodes := startStubs(t, func(_ http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/search" {
					return
				}
				leave()
				select {
				case <-r.Context().Done():
					noticed <- true
				case <-time.After(30 * time.Second): // before the balancer's own timeout
					noticed <- false
				}
			})
			request, err := http.NewRequestWithContext(asking, http.MethodGet, testbalancer.Start(t, name, nodes, files, nil)+"/search", nil)
			require.NoError(t, err)
			answer, err := (&http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}).RoundTrip(request)
			if err == nil {
				defer answer.Body.Close()
			}
			require.ErrorIs(t, err, context.Canceled)
			require.True(t, <-noticed, "the node still works for the client")
		})
	}
}
