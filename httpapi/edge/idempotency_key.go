package edge

import (
	"crypto/hmac"
	"crypto/sha256"
	"io"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// A write with a key takes effect once: the key travels with its command, and the state machine
// answers a repeat as the first time.
const (
	headerKey       = "Idempotency-Key"
	HeaderRequestID = "X-Request-Id"
	HeaderRepeated  = "X-Dapple-Repeated"

	maxKeyLength = 255
	digestSize   = 16 // bytes of a key or a fingerprint in the log
)

// IdempotencyKey returns the idempotency key of the request, or "" if it has none. A malformed key
// is CodeInvalidValue. X-Request-Id is none: proxies set it, also to the same value for two requests.
func (req *Request) IdempotencyKey() (string, error) {
	key := req.GetHeader(headerKey)
	if key == "" && len(req.Request.Header.Values(headerKey)) == 0 {
		return "", nil
	}
	if len(key) == 0 || len(key) > maxKeyLength {
		return "", command.Errorf(command.CodeInvalidValue,
			"%s has %d characters; 1 to %d are allowed", headerKey, len(key), maxKeyLength)
	}
	if !visibleASCII(key) {
		return "", command.Errorf(command.CodeInvalidValue, "%s may hold visible ASCII characters alone", headerKey)
	}
	return key, nil
}

// withKey wraps the command of a request with a key. The fingerprint is of the request and not of
// the command, which may hold what was made at random for this attempt.
func (req *Request) withKey(t command.Type, payload []byte) (command.Type, []byte, error) {
	if t < command.TypeAddAccount {
		return t, payload, nil // the state machine's own commands change nothing that a client sees
	}
	key, err := req.IdempotencyKey()
	if err != nil || key == "" {
		return t, payload, err
	}
	// No client's key has a space.
	whole := sha256.Sum256(strconv.AppendInt(append([]byte(key), ' '), int64(req.proposals), 10))
	req.proposals++
	payload, err = proto.Marshal(&command.Once{
		Key: whole[:digestSize], Fingerprint: req.fingerprint(key), Type: uint32(t), Payload: payload, Window: req.Limits().IdempotencyWindow.Microseconds(),
	})
	return command.TypeOnce, payload, err
}

// fingerprint tells requests apart: method, path, query, body and what else a handler reads. A body
// may hold a password, so the fingerprint is keyed: without the client's key, which is kept as a hash
// too, it cannot be compared with guesses.
func (req *Request) fingerprint(key string) []byte {
	h := hmac.New(sha256.New, []byte(key))
	for _, part := range [...]string{
		req.Request.Method, req.Request.URL.EscapedPath(), req.Request.URL.RawQuery,
		req.GetHeader("X-Rucio-Username"), req.GetHeader("X-Rucio-Password"), req.GetHeader("X-Rucio-Email"),
	} {
		_, _ = io.WriteString(h, strconv.Itoa(len(part)))
		_, _ = io.WriteString(h, " "+part)
	}
	_, _ = h.Write(req.digest)
	return h.Sum(nil)[:digestSize]
}

// noteBody keeps what a fingerprint needs of a body.
func (req *Request) noteBody(body []byte) {
	if key, err := req.IdempotencyKey(); req.wanted == nil && (err != nil || key == "") {
		return
	}
	digest := sha256.Sum256(body)
	req.digest = digest[:]
}

// unknownOutcome says what a client can do that cannot know whether its write took effect.
func (req *Request) unknownOutcome(cause string) string {
	if key, err := req.IdempotencyKey(); err == nil && key != "" {
		return "outcome unknown: the request may or may not take effect. Repeat it unchanged with the same key, " + key +
			", on any node: it takes effect once, and the response reports the outcome (" + cause + ")"
	}
	return "outcome unknown: the request may or may not take effect. Look before repeating it; with the header " + headerKey +
		" a request can be repeated safely (" + cause + ")"
}
