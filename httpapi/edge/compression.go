package edge

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// minCompressed is the minimum length in bytes of a response that is worth compressing. A shorter
// response fits into one packet anyway.
const minCompressed = 1400

// compressor is a reusable gzip or zstd writer.
type compressor interface {
	io.WriteCloser
	Flush() error
	Reset(w io.Writer)
}

// compressors pools writers by encoding, because each writer takes about a megabyte.
type compressors struct{ gzip, zstd sync.Pool }

// get returns a writer that compresses into w, with zstd if encoding is "zstd" and otherwise with gzip.
func (p *compressors) get(encoding string, w io.Writer) (compressor, error) {
	if encoding == "zstd" {
		if held, ok := p.zstd.Get().(*zstd.Encoder); ok {
			held.Reset(w)
			return held, nil
		}
		return zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(256<<10))
	}
	if held, ok := p.gzip.Get().(*gzip.Writer); ok {
		held.Reset(w)
		return held, nil
	}
	return gzip.NewWriterLevel(w, gzip.BestSpeed)
}

// put returns a writer to its pool. The writer need not be closed.
func (p *compressors) put(c compressor) {
	switch c := c.(type) {
	case *zstd.Encoder:
		c.Reset(nil)
		p.zstd.Put(c)
	case *gzip.Writer:
		c.Reset(io.Discard)
		p.gzip.Put(c)
	}
}

// bestEncoding returns the encoding with the highest quality in an Accept-Encoding header, or "" for no
// compression. zstd wins a tie with gzip. See RFC 9110, section 12.5.3.
func bestEncoding(accept string) string {
	qualities := map[string]float64{}
	for part := range strings.SplitSeq(accept, ",") {
		name, params, _ := strings.Cut(part, ";")
		quality := 1.0
		if key, value, found := strings.Cut(params, "="); found && strings.EqualFold(strings.TrimSpace(key), "q") {
			q, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
			if err != nil || !(q >= 0 && q <= 1) {
				continue
			}
			quality = q
		}
		qualities[strings.ToLower(strings.TrimSpace(name))] = quality
	}
	best, bestQuality := "", 0.0
	for _, encoding := range [...]string{"zstd", "gzip"} {
		quality, named := qualities[encoding]
		if !named {
			quality = qualities["*"]
		}
		if quality > bestQuality {
			best, bestQuality = encoding, quality
		}
	}
	if plain, named := qualities["identity"]; named && plain > bestQuality {
		return ""
	}
	return best
}

// negotiateEncoding returns the compression that the client prefers, or "" for none. It adds
// Accept-Encoding to the Vary header.
func (req *Request) negotiateEncoding() string {
	req.addVary(varyEncoding)
	return bestEncoding(strings.Join(req.Request.Header.Values("Accept-Encoding"), ","))
}

// compressBody compresses a body of at least minCompressed bytes if the client accepts an encoding, and
// sets Content-Encoding. Otherwise it returns the body unchanged.
func (req *Request) compressBody(body []byte) []byte {
	if len(body) < minCompressed {
		return body
	}
	encoding := req.negotiateEncoding()
	if encoding == "" {
		return body
	}
	var small bytes.Buffer
	encoder, err := req.Node.compressors.get(encoding, &small)
	if err != nil {
		return body
	}
	defer req.Node.compressors.put(encoder)
	if _, err = encoder.Write(body); err == nil {
		err = encoder.Close()
	}
	if err != nil {
		return body
	}
	req.Header("Content-Encoding", encoding)
	return small.Bytes()
}
