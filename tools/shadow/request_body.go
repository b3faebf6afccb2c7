package shadow

import (
	"bytes"
	"io"
	"net/http"
)

// readAheadBytes is the part of a request's body that is read before the request is passed on.
const readAheadBytes = 64 << 10

// readAhead reads the start of a request's body, and returns the whole body for the transport.
//
// net/http closes the body when the response begins. The transport may still be reading then, if only to see EOF, and
// aborts the response if that read fails. So the result never reads the underlying body again after its end.
func readAhead(body io.Reader, header http.Header) io.ReadCloser {
	rest := &endedOnce{from: body}
	// A client that sends "Expect: 100-continue" waits for permission to send the body. Do not read ahead then:
	// reading would give that permission before Rucio, to which the request is proxied, has given it.
	if header.Get("Expect") != "" {
		return io.NopCloser(rest)
	}
	start, _ := io.ReadAll(io.LimitReader(rest, readAheadBytes)) // a read error is not lost: rest returns it again
	return io.NopCloser(io.MultiReader(bytes.NewReader(start), rest))
}

// endedOnce is a reader that repeats the first error, including io.EOF, without reading again.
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
