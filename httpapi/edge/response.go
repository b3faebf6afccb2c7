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

// The content types of responses. TypeLines has one JSON value per line.
const (
	typeHTML     = "text/html; charset=utf-8"
	TypeJSON     = "application/json"
	TypeLines    = "application/x-json-stream"
	TypeMetalink = "application/metalink4+xml"
	TypeReplicas = "application/vnd.dapple.replicas+protobuf"
	TypeBytes    = "application/octet-stream"
)

// WriteCreated responds with 201 and the text "Created".
func (req *Request) WriteCreated() { req.Write(http.StatusCreated, typeHTML, []byte("Created")) }

// WriteDeleted responds with 200 and the text "Deleted".
func (req *Request) WriteDeleted() { req.Write(http.StatusOK, typeHTML, []byte("Deleted")) }

// WriteEmpty responds with 200 and no body.
func (req *Request) WriteEmpty() { req.Write(http.StatusOK, typeHTML, nil) }

// WriteText responds with a short text as text/html, as Rucio does.
func (req *Request) WriteText(status int, text string) {
	req.Write(status, typeHTML, []byte(text))
}

// WriteJSON responds with one JSON value. Use it for small responses, and stream long lists.
func (req *Request) WriteJSON(status int, value any) {
	body, err := json.Marshal(value)
	if err != nil {
		req.Fail(err)
		return
	}
	req.Write(status, TypeJSON, rucio.AppendSpaced(make([]byte, 0, len(body)+len(body)/4), body))
}

// WritePage responds with status 200 and an HTML page that may not run scripts, load resources or be framed.
func (req *Request) WritePage(body []byte) { req.WritePageAs(http.StatusOK, body) }

// WritePageAs responds with an HTML page that may not run scripts, load resources or be framed.
func (req *Request) WritePageAs(status int, body []byte) {
	req.WritePageWith("default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'", status, body)
}

// WritePageWith responds with an HTML page and the given content security policy.
func (req *Request) WritePageWith(policy string, status int, body []byte) {
	req.Header("Content-Security-Policy", policy)
	req.Header("X-Frame-Options", "DENY")
	req.Header("Referrer-Policy", "no-referrer")
	req.Write(status, typeHTML, body)
}

// serverBufferSize is the number of body bytes that net/http buffers until the handler returns.
const serverBufferSize = 2 << 10

// Write sends a complete response. It compresses a long body if the client accepts an encoding.
func (req *Request) Write(status int, contentType string, body []byte) {
	req.writeEncoded(status, contentType, req.compressBody(body))
}

func (req *Request) writeEncoded(status int, contentType string, body []byte) {
	req.endTurn()
	if len(body) > serverBufferSize {
		req.ExtendWrite()
	}
	req.Tell("Content-Type", contentType)
	req.Tell("Content-Length", strconv.Itoa(len(body)))
	req.Status(status)
	req.Writer.WriteHeaderNow()
	// A client that has disconnected is not a server error.
	_, _ = req.Writer.Write(body)
}

// ExtendWrite moves the connection's write deadline to Limits.Stall from now.
func (req *Request) ExtendWrite() {
	_ = http.NewResponseController(req.Writer).SetWriteDeadline(time.Now().Add(req.Limits().Stall))
}

// The values of the response header Vary. All responses share these slices, so they must not be modified.
var varyAccept, varyEncoding = []string{"Accept"}, []string{"Accept-Encoding"}

// addVary adds the name of a request header to the Vary header of the response.
func (req *Request) addVary(name []string) {
	header := req.Writer.Header()
	if before := header["Vary"]; before != nil {
		name = append(before[:len(before):len(before)], name...)
	}
	header["Vary"] = name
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

// Negotiate returns the content type that the client prefers among offers; the first offer wins a tie.
// If the client accepts none, Negotiate responds with 406 and ok is false. If the client accepts JSON
// but no offer, it gets TypeLines, and the Stream sends the lines as one array.
func (req *Request) Negotiate(offers ...string) (chosen string, ok bool) {
	req.addVary(varyAccept)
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

// bestOffer returns the offer with the highest quality in an Accept header, or "" if none is accepted.
// The first offer wins a tie. The most specific media range decides an offer's quality. An empty header
// accepts everything.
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
			if n := matchSpecificity(media, offer); n > specific || (n > 0 && n == specific && q > quality) {
				quality, specific = q, n
			}
		}
		if quality > bestQuality {
			best, bestQuality = offer, quality
		}
	}
	return best
}

// matchSpecificity returns how closely a media range matches an offer: 3 for an exact match, 2 for
// type/*, 1 for */*, and 0 for no match.
func matchSpecificity(media, offer string) int {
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
