package edge

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// DecodeObject reads a body that must be a JSON object. If it is not, DecodeObject answers the
// error and ok is false.
func (req *Request) DecodeObject() (fields rucio.Object, ok bool) {
	body := req.Fields()
	if body.Err != nil {
		req.Fail(body.Err)
		return nil, false
	}
	return body.Object, true
}

// AllowKeys lets the body have more keys than others. It is for handlers that only admins get to, and that
// decode one object after the other.
func (req *Request) AllowKeys(most int) { req.maxKeys = most }

// Fields is DecodeObject for a handler that reads field by field. It answers nothing: an error of the
// body is kept like that of a field, and Propose answers it.
func (req *Request) Fields() *rucio.Fields {
	raw, err := req.ReadBody()
	if err == nil {
		req.fields.Object, err = rucio.ScanObject(raw)
	}
	req.fields.Err = err
	return &req.fields
}

// OptionalFields is Fields for requests that may have no body. They have no fields then.
func (req *Request) OptionalFields() *rucio.Fields {
	raw, err := req.ReadBody()
	req.fields = rucio.Fields{Object: rucio.Object{}, Err: err}
	if err == nil && len(bytes.TrimSpace(raw)) > 0 {
		req.fields.Object, req.fields.Err = rucio.ScanObject(raw)
	}
	return &req.fields
}

// DecodeList reads a body that must be a JSON array of at most limit objects; errors call them
// what. If it is not, DecodeList answers the error and ok is false.
func (req *Request) DecodeList(what string, limit int) (items []rucio.Object, ok bool) {
	raw, err := req.ReadBody()
	if err == nil {
		items, err = rucio.ObjectsOfBody(raw, "list", what, limit)
	}
	if err != nil {
		req.Fail(err)
		return nil, false
	}
	return items, true
}

// firstBuffer is the number of bytes reserved for a body before its first byte arrives: a client is
// charged for what it sends and not for what it announces. A body of unknown length is mostly a small one.
const firstBuffer, firstUnknown = 64 << 10, 4 << 10

// ReadBody reads the whole body within the limits on its size, its speed and the memory of all
// bodies. Call it at most once per request. The memory counts as in flight until the request ends.
func (req *Request) ReadBody() ([]byte, error) { return req.ReadBodyUpTo(req.Limits().Body) }

// ReadBodyUpTo is ReadBody with a lower limit on the size, in bytes.
func (req *Request) ReadBodyUpTo(limit int64) ([]byte, error) {
	limit = min(limit, req.Limits().Body)
	length := req.Request.ContentLength
	if length > limit {
		return nil, req.bodyTooLarge(limit)
	}
	if err := req.admitBody(); err != nil {
		return nil, err
	}
	// One byte more than announced, so that the end is seen without growing.
	expected, first := length+1, int64(firstBuffer)
	if length < 0 {
		expected, first = limit+1, firstUnknown
	}
	body, err := req.growBody(nil, min(expected, first))
	deadline := http.NewResponseController(req.Writer)
	progress := newBodyProgress(req.Node.limits)
	for err == nil {
		if len(body) == cap(body) {
			if int64(len(body)) >= expected {
				expected = limit + 1 // more came than was announced
			}
			if body, err = req.growBody(body, min(grown(int64(cap(body))), expected)); err != nil {
				break
			}
		}
		var until time.Time
		if until, err = progress.next(len(body)); err != nil {
			break
		}
		_ = deadline.SetReadDeadline(until)
		var n int
		n, err = req.Request.Body.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
		if int64(len(body)) > limit {
			err = req.bodyTooLarge(limit)
		}
	}
	_ = deadline.SetReadDeadline(time.Time{})
	if err = progress.judge(err); isSlow(err) {
		req.bodyEnded = true // the rest is not awaited
		req.Header("Connection", "close")
		return nil, err
	}
	var refusal *command.Error
	refused := errors.As(err, &refusal)
	req.bodyEnded = !refused
	if errors.Is(err, io.EOF) {
		req.noteBody(body)
		if err := req.awaitTurn(len(body)); err != nil {
			return nil, err
		}
		return body, rucio.CheckBody(body, cmp.Or(req.maxKeys, rucio.MaxKeys))
	}
	if !refused {
		// The rest of the body will not come; the connection is of no more use.
		req.Header("Connection", "close")
		err = command.Errorf(command.CodeInvalidJSON, "cannot decode json parameter: the body is cut off")
	}
	return nil, err
}

func (req *Request) bodyTooLarge(limit int64) error {
	setting := ""
	if limit == req.Limits().Body {
		setting = " (--max-body)"
	}
	return command.Errorf(command.CodeBodyTooLarge, "the body is over the limit of %d bytes%s", limit, setting)
}

// bodyRate is the minimum number of body bytes that must arrive per second, on average over each
// Limits.Stall. Slower links are rare; a client that sends a byte now and then holds memory for nothing.
const bodyRate = 16 << 10

// bodyProgress watches how fast a body arrives.
type bodyProgress struct {
	stall, most time.Duration
	begin       time.Time
	window      time.Time // since when the rate is measured
	had         int       // bytes then
}

func newBodyProgress(limits Limits) bodyProgress {
	now := time.Now()
	return bodyProgress{stall: limits.Stall, most: limits.BodyTime, begin: now, window: now}
}

// next returns until when the next bytes must arrive, or a LimitError if those until now were too
// slow; have is how many there are.
func (p *bodyProgress) next(have int) (until time.Time, err error) {
	now := time.Now()
	if elapsed := now.Sub(p.window); elapsed >= p.stall {
		if float64(have-p.had) < bodyRate*elapsed.Seconds() {
			return now, p.tooSlow()
		}
		p.window, p.had = now, have
	}
	until, end := now.Add(p.stall), p.begin.Add(p.most)
	if end.Before(until) {
		until = end
	}
	return until, nil
}

// judge turns the end of the whole time into a LimitError. A body that stalls before that stays one
// that is cut off.
func (p *bodyProgress) judge(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) && time.Since(p.begin) >= p.most {
		return p.tooSlow()
	}
	return err
}

func (p *bodyProgress) tooSlow() error {
	return OverLimit(limitSlowBody, 0,
		"the body came too slowly: send at least %d bytes per second and all of it within %s (--body-timeout)", bodyRate, p.most)
}

func isSlow(err error) bool {
	var over *LimitError
	return errors.As(err, &over) && over.limit == limitSlowBody
}

// BodyEnded reports whether nothing more of the body will be read.
func (req *Request) BodyEnded() bool { return req.bodyEnded }
