package shadow

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// lateTransport reads a part of a request's body, and the rest only when the client has the response's header.
// Go's transport does so on a busy machine, and ends the response if that read fails.
type lateTransport struct {
	early  int64
	header chan struct{}
}

func (l lateTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if _, err := io.CopyN(io.Discard, r.Body, l.early); err != nil {
		return nil, err
	}
	body, to := io.Pipe()
	go func() {
		<-l.header
		late, err := io.Copy(io.Discard, r.Body)
		fmt.Fprint(to, l.early+late)
		to.CloseWithError(err)
	}()
	return &http.Response{StatusCode: http.StatusCreated, Header: http.Header{}, ContentLength: -1, Body: body}, nil
}

func TestResponseOvertakesTheRequestBody(t *testing.T) {
	for name, c := range map[string]struct{ size, early int64 }{
		"small and unread": {100, 0}, "small and read": {100, 100}, "large and unread": {200 << 10, 0}, "large and read": {1 << 20, 1 << 20},
	} {
		t.Run(name, func(t *testing.T) {
			dapple := answering(t, func(w http.ResponseWriter, r *http.Request) {
				size, _ := io.Copy(io.Discard, r.Body)
				w.WriteHeader(http.StatusCreated)
				fmt.Fprint(w, size)
			})
			s := newSite(t, Config{Upstream: dapple, Targets: []string{dapple}})
			rucio := lateTransport{c.early, make(chan struct{})}
			s.shadow.proxy.Transport = rucio
			response, err := http.Post(s.url+"/replicas", "text/plain", strings.NewReader(strings.Repeat("x", int(c.size))))
			close(rucio.header)
			require.NoError(t, err)
			defer response.Body.Close()
			got, err := io.ReadAll(response.Body)
			require.NoError(t, err)
			require.Equal(t, fmt.Sprint(c.size), string(got))
			require.Equal(t, map[Outcome]int64{Same: 1}, s.end().Requests)
		})
	}
}
