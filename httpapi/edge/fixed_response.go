package edge

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
)

// FixedAnswer is a large response body that never changes. It is built on first use and shared by all
// requests, so a request neither allocates nor compresses it. It is safe for concurrent use.
type FixedAnswer struct {
	contentType   string
	plain, packed func() ([]byte, error)
}

// NewFixedAnswer returns a FixedAnswer that calls body once, on first use.
func NewFixedAnswer(contentType string, body func() ([]byte, error)) *FixedAnswer {
	plain := sync.OnceValues(body)
	return &FixedAnswer{contentType, plain, sync.OnceValues(func() ([]byte, error) {
		text, err := plain()
		if err != nil {
			return nil, err
		}
		var packed bytes.Buffer
		packer := gzip.NewWriter(&packed)
		_, err = packer.Write(text)
		err = errors.Join(err, packer.Close())
		return packed.Bytes(), err
	})}
}

// NewGzippedAnswer is NewFixedAnswer for a body that is stored compressed.
func NewGzippedAnswer(contentType string, body func() ([]byte, error)) *FixedAnswer {
	packed := sync.OnceValues(body)
	return &FixedAnswer{contentType, sync.OnceValues(func() ([]byte, error) {
		stored, err := packed()
		if err != nil {
			return nil, err
		}
		unpacker, err := gzip.NewReader(bytes.NewReader(stored))
		if err != nil {
			return nil, err
		}
		return io.ReadAll(unpacker)
	}), packed}
}

// Show responds with 200 and the body, compressed if the client accepts gzip.
func (a *FixedAnswer) Show(req *Request) {
	req.addVary(varyEncoding)
	form, packed := a.plain, bestEncoding(strings.Join(req.Request.Header.Values("Accept-Encoding"), ",")+",zstd;q=0") == "gzip"
	if packed {
		form = a.packed
	}
	body, err := form()
	if err != nil {
		req.Fail(err)
		return
	}
	if packed {
		req.Header("Content-Encoding", "gzip")
	}
	req.writeEncoded(http.StatusOK, a.contentType, body)
}
