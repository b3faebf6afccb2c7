package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"time"
)

// errStalled is the cause with which the client cancels an upload or a response that has stopped.
var errStalled = fmt.Errorf("the transfer makes no progress: %w", os.ErrDeadlineExceeded)

// smallUpload is the size up to which a body fits into the buffer of a socket, so that its upload cannot stall.
const smallUpload = 16 << 10

// sendUnlessStalled sends an HTTP request to a node, and cancels it if the upload or the response's body makes no
// progress for Config.Timeout. The default transport limits the other phases. The caller closes the body.
func (c *Client) sendUnlessStalled(node string, out *http.Request) (*http.Response, error) {
	if !c.hasDefaultTransport {
		return c.http.Do(out)
	}
	ctx, cancel := context.WithCancelCause(out.Context())
	out = out.WithContext(ctx)
	giveUp := func() { cancel(fmt.Errorf("%s: %w", node, errStalled)) }
	upload := newStoppedTimer(giveUp)
	defer upload.Stop()
	reportUpload(out, func() { upload.Reset(c.cfg.Timeout) })
	response, err := c.http.Do(out)
	if err != nil {
		cancel(nil)
		return nil, explainCancel(ctx, err)
	}
	// A search can be silent for long between two lines, so only a node that answers nothing else has stalled.
	body := watchBody(ctx, response.Body, c.cfg.Timeout, func() {
		if !c.isAlive(ctx, node, min(c.cfg.Timeout, handshakeTimeout)) {
			giveUp()
		}
	})
	response.Body = cancelingBody{body, func() { cancel(nil) }}
	return response, nil
}

// explainCancel replaces err if the client itself has cancelled ctx. HTTP/2 would report a cancellation by the caller.
func explainCancel(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); errors.Is(cause, errStalled) || errors.Is(cause, errFrozen) {
		return cause
	}
	return err
}

func newStoppedTimer(expired func()) *time.Timer {
	timer := time.AfterFunc(time.Hour, expired)
	timer.Stop()
	return timer
}

// reportUpload makes a request call progress whenever the transport takes a part of its body. It leaves a small body
// alone, which net/http then sends in one packet with the header.
func reportUpload(out *http.Request, progress func()) {
	if out.ContentLength <= smallUpload {
		return
	}
	getBody := out.GetBody
	out.Body = reportingBody{out.Body, progress}
	out.GetBody = func() (io.ReadCloser, error) {
		body, err := getBody()
		return reportingBody{body, progress}, err
	}
}

// reportingBody calls progress after each read.
type reportingBody struct {
	io.ReadCloser
	progress func()
}

// Read implements io.Reader.
func (b reportingBody) Read(p []byte) (int, error) {
	defer b.progress()
	return b.ReadCloser.Read(p)
}

// watchedBody is the body of a response whose reads are timed. The time between two reads does not count, so the
// caller may be slow.
type watchedBody struct {
	io.ReadCloser
	ctx     context.Context
	limit   time.Duration
	timer   *time.Timer
	reading atomic.Bool
}

// watchBody returns a body that calls silent each time that a read has waited for limit. ctx is the context of the
// request, which silent may cancel.
func watchBody(ctx context.Context, body io.ReadCloser, limit time.Duration, silent func()) io.ReadCloser {
	b := &watchedBody{ReadCloser: body, ctx: ctx, limit: limit}
	b.timer = newStoppedTimer(func() {
		if b.reading.Load() {
			b.timer.Reset(limit)
			silent()
		}
	})
	return b
}

// Read implements io.Reader.
func (b *watchedBody) Read(p []byte) (int, error) {
	b.reading.Store(true)
	b.timer.Reset(b.limit)
	n, err := b.ReadCloser.Read(p)
	b.reading.Store(false)
	b.timer.Stop()
	if errors.Is(err, context.Canceled) {
		err = explainCancel(b.ctx, err)
	}
	return n, err
}

// cancelingBody releases the context of a request when its response is closed.
type cancelingBody struct {
	io.ReadCloser
	cancel context.CancelFunc
}

// Close closes the body, and cancels the context.
func (b cancelingBody) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}
