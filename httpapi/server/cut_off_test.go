package server

import (
	"errors"
	"io"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// Over HTTP/1.0, which nginx speaks to nodes by default, the end of the connection is the end of a
// list. One that was cut off ends in another way.
func TestListThatIsCutOffOverHTTP10(t *testing.T) {
	ts := newRouteServer(t, nil)
	send := func(end error) func(*edge.Request) {
		return func(req *edge.Request) {
			st := req.Stream(edge.TypeLines)
			var err error
			for range 100 {
				if err = st.Line(append(st.Open(), strings.Repeat("x", 10_000)...)); err != nil {
					break
				}
			}
			st.Finish(errors.Join(err, end))
		}
	}
	ts.route(edge.Get("/whole", send(nil)).Public(), edge.Get("/cut", send(errors.New("the disk fails"))).Public())
	url := ts.Start()
	read := func(path string) (string, error) {
		b, err := io.ReadAll(apitest.RawRequest(t, url, "GET "+path+" HTTP/1.0\r\n\r\n"))
		return string(b), err
	}
	got, err := read("/whole")
	require.NoError(t, err)
	require.Equal(t, 100, strings.Count(got, "x\n"))
	_, err = read("/cut")
	require.ErrorIs(t, err, syscall.ECONNRESET)
}
