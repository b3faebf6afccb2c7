package edge

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// The content types of answers. TypeLines has one JSON value a line.
const (
	typeHTML     = "text/html; charset=utf-8"
	TypeJSON     = "application/json"
	TypeLines    = "application/x-json-stream"
	TypeMetalink = "application/metalink4+xml"
	TypeReplicas = "application/vnd.dapple.replicas+protobuf"
	TypeBytes    = "application/octet-stream"
)

// WriteCreated answers 201 with the text "Created".
func (req *Request) WriteCreated() { req.Write(http.StatusCreated, typeHTML, []byte("Created")) }

// WriteDeleted answers 200 with the text "Deleted".
func (req *Request) WriteDeleted() { req.Write(http.StatusOK, typeHTML, []byte("Deleted")) }

// WriteEmpty answers 200 without a body.
func (req *Request) WriteEmpty() { req.Write(http.StatusOK, typeHTML, nil) }

// WriteText answers with a short text as text/html, as Rucio does.
func (req *Request) WriteText(status int, text string) {
	req.Write(status, typeHTML, []byte(text))
}

// WriteJSON answers with one JSON value. It is for small answers: stream long lists.
func (req *Request) WriteJSON(status int, value any) {
	body, err := json.Marshal(value)
	if err != nil {
		req.Fail(err)
		return
	}
	req.Write(status, TypeJSON, rucio.AppendSpaced(make([]byte, 0, len(body)+len(body)/4), body))
}

// WritePage answers 200 with an HTML page, as WritePageAs does.
func (req *Request) WritePage(body []byte) { req.WritePageAs(http.StatusOK, body) }

// WritePageAs answers with an HTML page, which may run no scripts, load nothing and be shown in no
// frame.
func (req *Request) WritePageAs(status int, body []byte) {
	req.WritePageWith("default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'", status, body)
}

// WritePageWith answers with an HTML page that has a content security policy of its own.
func (req *Request) WritePageWith(policy string, status int, body []byte) {
	req.Header("Content-Security-Policy", policy)
	req.Header("X-Frame-Options", "DENY")
	req.Header("Referrer-Policy", "no-referrer")
	req.Write(status, typeHTML, body)
}

// heldBack is the size up to which net/http sends nothing before the handler is done.
const heldBack = 2 << 10

// Write sends a whole answer, compressed if it is long and the client accepts that.
func (req *Request) Write(status int, contentType string, body []byte) {
	req.writeEncoded(status, contentType, req.compress(body))
}

func (req *Request) writeEncoded(status int, contentType string, body []byte) {
	req.endTurn()
	if len(body) > heldBack {
		req.ExtendWrite()
	}
	req.Tell("Content-Type", contentType)
	req.Tell("Content-Length", strconv.Itoa(len(body)))
	req.Status(status)
	req.Writer.WriteHeaderNow()
	// A client that has gone away is no error of ours.
	_, _ = req.Writer.Write(body)
}

// ExtendWrite gives the client another Limits.Stall to read what is sent next.
func (req *Request) ExtendWrite() {
	_ = http.NewResponseController(req.Writer).SetWriteDeadline(time.Now().Add(req.Limits().Stall))
}

// Values of Vary. They are shared and must not be changed.
var varyAccept, varyEncoding = []string{"Accept"}, []string{"Accept-Encoding"}

// dependsOn tells caches which header of the request the answer depends on.
func (req *Request) dependsOn(name []string) {
	header := req.Writer.Header()
	if before := header["Vary"]; before != nil {
		name = append(before[:len(before):len(before)], name...)
	}
	header["Vary"] = name
}

// encodingOf returns how the client wants an answer compressed, "" for not at all. The answer tells
// caches that it depends on that.
func (req *Request) encodingOf() string {
	req.dependsOn(varyEncoding)
	return bestEncoding(strings.Join(req.Request.Header.Values("Accept-Encoding"), ","))
}

// compress returns a long answer in the encoding that the client wants, otherwise as it is.
func (req *Request) compress(body []byte) []byte {
	if len(body) < minCompressed {
		return body
	}
	encoding := req.encodingOf()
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

// Negotiate picks the content type that the client prefers among offers, the first of equal ones.
// If the client accepts none, it answers 406 and ok is false. A client that accepts JSON but no
// offer is given TypeLines, and the Stream sends the lines as one array.
func (req *Request) Negotiate(offers ...string) (chosen string, ok bool) {
	req.dependsOn(varyAccept)
	accept := strings.Join(req.Request.Header.Values("Accept"), ",")
	if chosen = bestOffer(accept, offers); chosen != "" {
		return chosen, true
	}
	if slices.Contains(offers, TypeLines) && bestOffer(accept, []string{TypeJSON}) != "" {
		req.asArray = true
		return TypeLines, true
	}
	req.Fail(command.Errorf(command.CodeNotAcceptable, "the requested content type %s is not supported; use %s",
		accept, strings.Join(offers, " or ")))
	return "", false
}

// bestOffer returns the offer of the highest quality, of equal ones the first, and "" where none is
// accepted. For each offer the most specific range counts. Without any range everything is
// accepted.
func bestOffer(accept string, offers []string) string {
	if strings.Trim(accept, ", \t") == "" {
		return offers[0]
	}
	best, bestQuality := "", 0.0
	for _, offer := range offers {
		quality, specific := 0.0, 0
		for part := range strings.SplitSeq(accept, ",") {
			media, q, valid := parseRange(part)
			if !valid {
				continue
			}
			if n := fits(media, offer); n > specific || (n > 0 && n == specific && q > quality) {
				quality, specific = q, n
			}
		}
		if quality > bestQuality {
			best, bestQuality = offer, quality
		}
	}
	return best
}

// fits says how specifically a range names an offer: 3 exactly, 2 by its type, 1 as anything, 0 not
// at all.
func fits(media, offer string) int {
	kind, _, _ := strings.Cut(offer, "/")
	switch {
	case strings.EqualFold(media, offer):
		return 3
	case strings.EqualFold(media, kind+"/*"):
		return 2
	case media == "*/*":
		return 1
	default:
		return 0
	}
}

// parseRange splits a media range from its quality. Other parameters are ignored; a quality that is
// no number from 0 to 1 makes the range invalid.
func parseRange(part string) (media string, quality float64, valid bool) {
	media, params, _ := strings.Cut(part, ";")
	quality = 1
	for param := range strings.SplitSeq(params, ";") {
		key, value, _ := strings.Cut(param, "=")
		if !strings.EqualFold(strings.TrimSpace(key), "q") {
			continue
		}
		q, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		if err != nil || !(q >= 0 && q <= 1) {
			return "", 0, false
		}
		quality = q
	}
	media = strings.TrimSpace(media)
	return media, quality, strings.Contains(media, "/")
}
