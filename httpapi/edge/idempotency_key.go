package edge

import (
	"crypto/hmac"
	"crypto/sha256"
	"io"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// A write with an idempotency key takes effect once. The key is part of its command, and the state
// machine returns the original result for a retry.
const (
	headerKey       = "Idempotency-Key"
	HeaderRequestID = "X-Request-Id"
	HeaderRepeated  = "X-Dapple-Repeated"

	maxKeyLength = 255
	digestSize   = 16 // bytes that the Raft log stores of the hash of an idempotency key or of a request
)

// IdempotencyKey returns the idempotency key of the request, or "" if it has none. A malformed key is
// CodeInvalidValue. X-Request-Id does not count as a key, because proxies may give two requests the
// same id.
func (req *Request) IdempotencyKey() (string, error) {
	key := req.GetHeader(headerKey)
	if key == "" && len(req.Request.Header.Values(headerKey)) == 0 {
		return "", nil
	}
	if len(key) == 0 || len(key) > maxKeyLength {
		return "", command.Errorf(command.CodeInvalidValue,
			"%s has %d characters; 1 to %d are allowed", headerKey, len(key), maxKeyLength)
	}
	if !isValidClientID(key) {
		return "", command.Errorf(command.CodeInvalidValue, "%s may hold visible ASCII characters alone", headerKey)
	}
	return key, nil
}

// wrapWithKey wraps a command in command.Once, so that it takes effect only once, if the request has an idempotency
// key. The wrapper has a hash (the fingerprint) by which a retry is recognized. That hash covers the HTTP request,
// not the command, which may contain random values that differ on a retry.
func (req *Request) wrapWithKey(t command.Type, payload []byte) (command.Type, []byte, error) {
	if t < command.TypeAddAccount {
		// Types below TypeAddAccount are the cluster's internal commands. They need no idempotency key, because
		// they change nothing that a client sees.
		return t, payload, nil
	}
	key, err := req.IdempotencyKey()
	if err != nil || key == "" {
		return t, payload, err
	}
	// One request may issue several commands, and each needs its own idempotency key. Append a space and a counter to
	// the client's key. Clients' keys contain no spaces, so this cannot collide with one of them.
	whole := sha256.Sum256(strconv.AppendInt(append([]byte(key), ' '), int64(req.proposals), 10))
	req.proposals++
	payload, err = proto.Marshal(&command.Once{
		Key: whole[:digestSize], Fingerprint: req.computeFingerprint(key), Type: uint32(t), Payload: payload, Window: req.Limits().IdempotencyWindow.Microseconds(),
	})
	return command.TypeOnce, payload, err
}

// computeFingerprint hashes the parts of a request that a handler reads: method, path, query, identity headers
// and body. These may contain a password, so the hash is an HMAC with the idempotency key. The log
// stores only a hash of that key, so a reader of the log cannot test password guesses.
func (req *Request) computeFingerprint(key string) []byte {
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

// hashBody stores the body's SHA-256 if the request has an idempotency key or asks for a page of a list. Both need a
// fingerprint of the request.
func (req *Request) hashBody(body []byte) {
	if key, err := req.IdempotencyKey(); req.wanted == nil && (err != nil || key == "") {
		return
	}
	digest := sha256.Sum256(body)
	req.digest = digest[:]
}

// unknownOutcomeMessage returns the advice for a client whose write may or may not have taken effect.
func (req *Request) unknownOutcomeMessage(cause string) string {
	if key, err := req.IdempotencyKey(); err == nil && key != "" {
		return "outcome unknown: the request may or may not take effect. Repeat it unchanged with the same key, " + key +
			", on any node: it takes effect once, and the response reports the outcome (" + cause + ")"
	}
	return "outcome unknown: the request may or may not take effect. Look before repeating it; with the header " + headerKey +
		" a request can be repeated safely (" + cause + ")"
}
