package edge

import (
	"errors"
	"math/rand/v2"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// detailed is an error whose answer has more fields than class and message.
type detailed interface {
	error
	// AppendFields appends the fields to the body, each after a comma.
	AppendFields(b []byte) []byte
}

// answering is an error that may have an answer of its own.
type answering interface {
	error
	// Answer answers the request and returns true, or returns false where the error is to be
	// answered as any other.
	Answer(req *Request) bool
}

// Fail answers the request with an error; the handler must return after it. The code of the error
// decides status and class (error_status.go). An error without a code is internal: it is logged,
// and the client does not see its text. A write that is refused because of overload is held for a
// moment first, so that its client does not retry at once.
func (req *Request) Fail(err error) {
	row, message := req.answerOf(CodeOf(err)), err.Error()+req.limitOf(err)
	if errors.Is(err, state.ErrStopped) {
		row = rowOf(command.CodeFailed)
		if req.committed { // 503 would say that nothing was done
			row, message = rowOf(command.CodeUnknownOutcome), state.ErrStopped.Error()
		}
	}
	over := (*LimitError)(nil)
	if errors.As(err, &over) && over.tooOften {
		row.status = http.StatusTooManyRequests
	}
	if row.code == command.CodeQueueFull {
		req.hold()
	}
	if own := answering(nil); errors.As(err, &own) && own.Answer(req) {
		return
	}
	switch {
	case row.hidden:
		req.Node.log.Error("request failed", "request", req.ID(), "method", req.Request.Method, "route", req.RoutePath(), "error", message)
		message = "internal error; the node's log has more"
	case row.code == command.CodeUnknownOutcome:
		message = req.unknownOutcome(WithoutAddresses(message))
	case row.status == http.StatusServiceUnavailable, row.status == http.StatusTooManyRequests:
		req.Node.log.Debug("request refused", "method", req.Request.Method, "route", req.RoutePath(), "error", message)
		message = WithoutAddresses(message)
	}
	if over != nil {
		req.Node.Metrics.refused(over.limit)
		req.Header("Retry-After", over.retryAfter())
	}
	if row.retry && req.Writer.Header().Get("Retry-After") == "" {
		req.Header("Retry-After", row.pause())
	}
	req.Node.Metrics.failed(req, row)
	req.Abort()
	message = strings.ToValidUTF8(message, "\uFFFD")
	// Set would write Exceptionclass, which clients that compare the name as it is do not find.
	header := req.Writer.Header()
	header[HeaderClass], header[HeaderMessage] = []string{row.class}, []string{headerText(message)}
	body := append([]byte(`{"ExceptionClass": `), rucio.AppendJSONString(nil, row.class)...)
	body = append(body, `, "ExceptionMessage": `...)
	body = rucio.AppendJSONString(body, message)
	var more detailed
	if errors.As(err, &more) {
		body = more.AppendFields(body)
	}
	body = append(body, '}')
	req.Write(row.status, TypeBytes, body)
}

// hold lets a request wait that an overload refuses, so that its client comes again later. Its body
// is let go before. A quarter of the connections may wait so: the others must find one.
func (req *Request) hold() {
	req.ReleaseBody()
	defer req.Node.held.Add(-1)
	if req.Node.held.Add(1) > int64(req.Limits().Connections/4) {
		return
	}
	pause := time.NewTimer(req.Limits().Refusal/2 + rand.N(req.Limits().Refusal))
	defer pause.Stop()
	select {
	case <-pause.C:
	case <-req.Context().Done():
	}
}

// The headers of an error in Rucio's spelling, which is not the canonical one of net/http: they are
// written to the map of headers and not by Set.
const (
	HeaderClass   = "ExceptionClass"
	HeaderMessage = "ExceptionMessage"
)

// headerLimit bounds the message in a header, in bytes.
const headerLimit = 256

// headerText makes a message fit for a header: one line of visible characters, not too long.
func headerText(message string) string {
	var b strings.Builder
	for _, r := range message {
		if b.Len() >= headerLimit {
			b.WriteString("...")
			break
		}
		switch {
		case unicode.IsSpace(r):
			b.WriteByte(' ')
		case r > 0x20 && r < 0x7f:
			b.WriteRune(r)
		case r >= 0x7f && r != utf8.RuneError && unicode.IsPrint(r):
			// Headers are read as Latin-1 by some clients; the body has the message as it is.
			b.WriteByte('?')
		}
	}
	return strings.TrimSpace(b.String())
}

// addresses finds host:port and IPv4 addresses in the messages of failures.
var addresses = regexp.MustCompile(`\[[0-9a-fA-F:.%\w]+\](:\d+)?|\b\d{1,3}(\.\d{1,3}){3}(:\d+)?\b|\b[A-Za-z][\w.-]*:\d{2,5}\b`)

// WithoutAddresses replaces host:port pairs and IP addresses in an error message, so that clients
// do not learn how the nodes reach each other.
func WithoutAddresses(message string) string { return addresses.ReplaceAllString(message, "(address)") }

// refusalOf makes the error of a command that was refused.
func refusalOf(result command.Result) error {
	refusal := &command.Error{Code: result.Code, Message: result.Message}
	if result.Code != command.CodeVersionMismatch {
		return refusal
	}
	e := &mismatchError{refusal: refusal}
	if err := proto.Unmarshal(result.Payload, &e.other); err != nil {
		return refusal
	}
	return e
}

// mismatchError names the replicas that have other versions than those that a request named.
type mismatchError struct {
	refusal *command.Error
	other   command.VersionMismatch
}

func (e *mismatchError) Error() string { return e.refusal.Message }

// Unwrap returns the refusal, which has the code.
func (e *mismatchError) Unwrap() error { return e.refusal }

func (e *mismatchError) AppendFields(b []byte) []byte {
	b = strconv.AppendUint(append(b, `, "count": `...), uint64(e.other.Count), 10)
	b = append(b, `, "items": [`...)
	for i, item := range e.other.Items {
		b = rucio.AppendJSONString(append(rucio.AppendComma(b, i), `{"scope": `...), item.Scope)
		b = rucio.AppendJSONString(append(b, `, "name": `...), item.Name)
		b = strconv.AppendUint(append(b, `, "if_version": `...), item.Wanted, 10)
		b = append(b, `, "version": `...)
		if item.Found == 0 {
			b = append(b, "null}"...)
			continue
		}
		b = append(strconv.AppendUint(b, item.Found, 10), '}')
	}
	return append(b, ']')
}
