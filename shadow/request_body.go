package shadow

import (
	"bytes"
	"io"
	"net/http"
)

// readAheadBytes is the part of a request's body that is read before the request is passed on.
const readAheadBytes = 64 << 10

// readAhead returns a request's body for the transport, and has read its beginning.
//
// net/http closes the body when the response begins. The transport may still be reading then, if only to see the end,
// and cuts the response off if that fails. So the result never reads the body again after its end.
func readAhead(body io.Reader, header http.Header) io.ReadCloser {
	rest := &endedOnce{from: body}
	if header.Get("Expect") != "" { // Rucio decides whether the client sends the body
		return io.NopCloser(rest)
	}
	start, _ := io.ReadAll(io.LimitReader(rest, readAheadBytes)) // rest repeats the error
	return io.NopCloser(io.MultiReader(bytes.NewReader(start), rest))
}

// endedOnce repeats the first error of a reader.
type endedOnce struct {
	from io.Reader
	err  error
}

func (r *endedOnce) Read(p []byte) (n int, err error) {
	if r.err == nil {
		n, r.err = r.from.Read(p)
	}
	return n, r.err
}
