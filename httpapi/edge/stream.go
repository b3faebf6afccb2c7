package edge

import (
	"bytes"
	"cmp"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// streamBuffer is the number of response bytes that are buffered before they are sent.
const streamBuffer = 64 << 10

// streamBuffers keeps buffers for the next answer.
type streamBuffers struct{ pool sync.Pool }

func (p *streamBuffers) get() []byte {
	if held, ok := p.pool.Get().(*[]byte); ok {
		return *held
	}
	return make([]byte, 0, streamBuffer+4<<10)
}

// put takes a buffer back; one that a very long line has made large is left to the collector. That of
// a full chunk of the change feed is kept.
func (p *streamBuffers) put(b []byte) {
	if cap(b) > 0 && cap(b) <= 6*streamBuffer {
		b = b[:0]
		p.pool.Put(&b)
	}
}

// Stream is a long answer that is sent as it is made. Nothing is sent before the first 64 KiB are
// full or the stream ends, so that an error in the beginning is still answered as an error; one
// that comes later cuts the connection, and the client sees a transfer that broke off instead of a
// short list that looks whole.
//
//	st := req.Stream(TypeLines)
//	err := catalogue.Each(view, func(item Item) (bool, error) {
//		return true, st.Line(item.Append(st.Open()))
//	})
//	st.Finish(err)
type Stream struct {
	node   *Node
	req    *Request
	buffer []byte
	sent   bool
	// broken is set once the client takes no more.
	broken      error
	contentType string
	// gather is nil where the whole list is sent.
	gather *PageFilter
	// query is the view that the lines come from, nil if its time is not limited.
	query *QueryView
	// count is the number of lines written so far.
	count int
	// encoder compresses into packed what is sent, nil where the client does not want that.
	encoder compressor
	packed  bytes.Buffer
	// uncompressed is set where that would gain nothing.
	uncompressed bool
	// array is nil unless the lines are sent as one JSON array.
	array *jsonArray
}

// Stream begins an answer with status 200. The caller must call Finish at its end.
func (req *Request) Stream(contentType string) *Stream {
	return req.StreamQuery(contentType, nil, nil)
}

// Uncompressed returns the stream for bytes that are compressed already, or not worth compressing.
func (st *Stream) Uncompressed() *Stream {
	st.uncompressed = true
	return st
}

// StreamQuery is Stream for the lines of a query: v is what View returned, and gather what Paged
// returned for it.
func (req *Request) StreamQuery(contentType string, v *QueryView, gather *PageFilter) *Stream {
	st := &Stream{node: req.Node, req: req, contentType: contentType, query: v, gather: gather}
	if req.asArray && contentType == TypeLines {
		st.contentType, st.array = TypeJSON, &jsonArray{}
	}
	return st
}

// Lines returns how many lines have been put.
func (st *Stream) Lines() int { return st.count }

// IsPage reports whether the answer is a page of the list, which is sent as a whole.
func (st *Stream) IsPage() bool { return st.gather != nil && st.gather.page.size > 0 }

// PageIsDue reports whether the time is over that the client gives a page. Then EndPage sends what there is.
func (st *Stream) PageIsDue() bool {
	return st.IsPage() && !st.gather.view.byItem && !st.gather.page.until.IsZero() && time.Now().After(st.gather.page.until)
}

// NeedsIDs reports whether Item uses the id of a line.
func (st *Stream) NeedsIDs() bool { return st.gather != nil }

// EndPage ends a page although it has room for more lines, or has none. The next one goes on behind the records that
// the query has read last. Return the error from the query.
func (st *Stream) EndPage() error {
	if !st.gather.view.resumed { // the next page would go on behind lines that none has shown
		return errPlaceGone
	}
	_, st.gather.at = st.gather.view.shows(nil)
	return ErrPageFull
}

// Open returns the buffer to append to. Pass the result to Line, Item, Put or Push at once.
func (st *Stream) Open() []byte {
	if st.buffer == nil {
		st.buffer = st.node.buffers.get()
	}
	return st.buffer
}

// Line ends a line. An error means that the client takes no more: stop, and pass the error to
// Finish.
func (st *Stream) Line(b []byte) error {
	return st.Item(b[len(st.buffer):], append(b, '\n'))
}

// Item is Put for a line of a list that can be read in pages. id identifies the line in
// the list, even if the rest of the line changes.
func (st *Stream) Item(id, b []byte) error {
	if st.gather != nil {
		show, err := st.gather.take(id, len(st.buffer))
		if err != nil || !show {
			return err // what b appended is forgotten
		}
		if st.IsPage() {
			st.count++
			st.query.line()
			st.buffer = b // a page is sent as a whole, for its header tells where the next one begins
			return st.broken
		}
	}
	st.count++
	return st.Put(b)
}

// Put is Line without the end of the line.
func (st *Stream) Put(b []byte) error {
	st.query.line()
	st.buffer = b
	if len(b) < streamBuffer {
		return st.broken
	}
	if !st.sent { // a refusal is still an answer
		if err := st.query.takeTurn(); err != nil {
			return err
		}
	}
	return st.Flush()
}

// Push sends the buffer at once, unless it is empty. A client that takes nothing is cut off as
// usual; one that has nothing to take may wait for as long as it likes, and holds no buffer meanwhile.
func (st *Stream) Push(b []byte) error {
	st.buffer = b
	defer func() {
		st.node.buffers.put(st.buffer)
		st.buffer = nil
	}()
	if len(b) == 0 {
		return nil
	}
	if err := st.Flush(); err != nil {
		return err
	}
	_ = http.NewResponseController(st.req.Writer).SetWriteDeadline(time.Time{})
	return nil
}

// Flush sends what the buffer holds.
func (st *Stream) Flush() error {
	if st.broken != nil {
		return st.broken
	}
	if err := st.req.Context().Err(); err != nil {
		st.broken = err
		return err
	}
	if !st.sent {
		if st.broken = st.begin(); st.broken != nil {
			return st.broken
		}
	}
	packed, err := st.pack()
	st.query.rest()
	out := http.NewResponseController(st.req.Writer)
	started := time.Now()
	_ = out.SetWriteDeadline(started.Add(st.node.limits.Stall))
	if err == nil {
		_, err = st.req.Writer.Write(packed)
	}
	if err == nil {
		err = out.Flush()
	}
	took := time.Since(started)
	if keepsUp := st.query.sent(len(st.buffer), took); err == nil && !keepsUp {
		st.node.Refused(limitSlowRead)
		err = errSlowRead
	}
	st.buffer, st.broken = st.buffer[:0], err
	return err
}

var errSlowRead = errors.New("the client reads too slowly while others lack a place")

// begin sends the header.
func (st *Stream) begin() (err error) {
	st.sent = true
	st.resetIfCut()
	if encoding := st.req.encodingOf(); encoding != "" && !st.uncompressed {
		if st.encoder, err = st.node.compressors.get(encoding, &st.packed); err != nil {
			return err
		}
		st.req.Header("Content-Encoding", encoding)
	}
	st.req.Header("Content-Type", st.contentType)
	st.req.Status(http.StatusOK)
	return nil
}

// pack returns what the buffer holds as it is sent, so that the client can read all of it.
func (st *Stream) pack() ([]byte, error) {
	plain := st.array.of(st.buffer)
	if st.encoder == nil {
		return plain, nil
	}
	st.packed.Reset()
	_, err := st.encoder.Write(plain)
	if err == nil {
		err = st.encoder.Flush()
	}
	return st.packed.Bytes(), err
}

// end sends what is left and the end of the encoding.
func (st *Stream) end() error {
	if err := st.Flush(); err != nil {
		return err
	}
	if st.encoder != nil {
		st.packed.Reset()
		if st.broken = st.encoder.Close(); st.broken == nil {
			_, st.broken = st.req.Writer.Write(st.packed.Bytes())
		}
	}
	if st.broken == nil {
		st.broken = st.settle()
	}
	return st.broken
}

// Finish ends the stream; err is what ended it early, nil for a whole one. It does not return where
// the connection must be cut: what the caller has to release it releases with defer.
func (st *Stream) Finish(err error) {
	defer func() {
		st.node.buffers.put(st.buffer)
		st.buffer = nil
		if st.encoder != nil {
			st.node.compressors.put(st.encoder)
		}
	}()
	st.query.rest()
	if st.gather != nil {
		err = st.gather.end(st.req, err)
	}
	if left := st.req.Context().Err(); left != nil && st.broken == nil {
		st.broken = left // the query has ended for that
	}
	if st.array != nil {
		st.array.complete = err == nil
	}
	switch {
	case err == nil && st.broken == nil && !st.sent && !st.uncompressed:
		st.req.Write(http.StatusOK, st.contentType, st.array.of(st.buffer))
		return
	case err == nil && st.end() == nil:
		return
	case !st.sent:
		st.req.Fail(cmp.Or(err, st.broken))
		return
	}
	cause := "client"
	if st.broken == nil {
		cause = "server"
		st.node.log.Error("answer broken off", "method", st.req.Request.Method, "route", st.req.RoutePath(), "error", err)
	}
	st.node.Metrics.brokenStreams.WithLabelValues(cause).Inc()
	st.cut()
	panic(http.ErrAbortHandler)
}

// View opens a view for this request; the caller must close it. If that fails, View answers the
// error and ok is false.
func (req *Request) View() (v *QueryView, ok bool) {
	opened, err := req.Node.reader.View()
	if err != nil {
		req.Fail(err)
		return nil, false
	}
	req.SetIndex(opened.Index())
	v = newQueryView(req.Context(), opened, req.Limits().Query)
	if req.Route.MayBeLong {
		v.room, v.account = req.Node.longReads, req.Issuer()
	}
	return v, true
}

// Paged returns the view through which to query a list, and what picks the page that the request
// asks for: nil if it asks for the whole list.
func (req *Request) Paged(v state.View) (state.View, *PageFilter, error) {
	if req.wanted == nil {
		return v, nil, nil
	}
	return req.openPage(v)
}
